/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All lanes at once against a server that is away or overloaded. */
#include "backup/target/s3_pace.h"

#include <criterion/criterion.h>
#include <gcrypt.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#define ANSWER_US 2000

static struct target target;
static struct s3_pace *pace;
static atomic_uint tries, at_server, answered;
static unsigned capacity, away_for_tries, requests_a_lane = 1;
static pthread_barrier_t start;

static void set_up(void)
{
	gcry_check_version(NULL);
	s3_first_pause_ms = 2;
	pace = s3_pace_new(&target);
}

static void tear_down(void)
{
	s3_pace_free(pace);
}

TestSuite(s3_pace, .init = set_up, .fini = tear_down, .timeout = 120);

static bool request(void)
{
	struct s3_tries t = {.pace = pace};
	_cleanup_free_ char *why = NULL;

	while (s3_pace_begin(&t, &why)) {
		bool has_room = ++at_server <= capacity, is_back = ++tries > away_for_tries;

		usleep(ANSWER_US);
		at_server--;
		if (has_room && is_back) {
			s3_pace_answered(&t);
			return true;
		}
		s3_pace_failed(&t, (struct s3_failure){.why = "away"});
	}
	hv_assert(strstr(why, "away"));
	return false;
}

static void *lane(void *unused)
{
	pthread_barrier_wait(&start);
	for (unsigned i = 0; i < requests_a_lane; i++)
		answered += request();
	return NULL;
}

static void run_lanes(uint32_t outage_s)
{
	pthread_t threads[S3_LANES];

	target.outage_s = outage_s;
	pthread_barrier_init(&start, NULL, S3_LANES);
	for (size_t i = 0; i < S3_LANES; i++)
		cr_assert_eq(pthread_create(&threads[i], NULL, lane, NULL), 0);
	for (size_t i = 0; i < S3_LANES; i++)
		pthread_join(threads[i], NULL);
}

/* By itself each lane would try 40 times. */
Test(s3_pace, one_request_probes_an_outage_and_all_give_up_together)
{
	run_lanes(2);
	cr_assert_eq(answered, 0);
	cr_assert_lt(tries, 3 * S3_LANES);
}

Test(s3_pace, all_go_on_after_an_outage)
{
	capacity = S3_LANES;
	away_for_tries = S3_LANES + 20;
	run_lanes(100);
	cr_assert_eq(answered, S3_LANES);
}

Test(s3_pace, an_overloaded_server_gets_about_what_it_takes)
{
	capacity = 8;
	requests_a_lane = 10;
	run_lanes(100);
	cr_assert_eq(answered, 10 * S3_LANES);
	cr_assert_lt(tries, 2 * answered);
}

Test(s3_pace, a_file_that_fails_among_answers_is_given_up)
{
	struct s3_tries t = {.pace = pace};
	_cleanup_free_ char *why = NULL;

	capacity = 1;
	while (s3_pace_begin(&t, &why)) {
		s3_pace_failed(&t, (struct s3_failure){.why = "broken", .by_server = true});
		cr_assert(request());
	}
	cr_assert(t.count >= 5 && t.count < 20);
}
