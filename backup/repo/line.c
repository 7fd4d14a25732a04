/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/line.h"

#include "base/fail.h"

#define BYTES_UNDER_WAY (112U << 20)
/* A connection costs a handshake, so beyond the first ones each must have several requests to make. */
#define FIRST_LANES 16
#define REQUESTS_A_LANE 16

struct run {
	const struct line_job *job;
	atomic_size_t next;
	pthread_mutex_t lock; /* of `taken` */
	pthread_cond_t left;
	unsigned taken; /* a bit for each seat */
};

void errand_start(struct errand *e, void *(*work)(void *user), void *user)
{
	e->running = true;
	if (pthread_create(&e->thread, NULL, work, user) != 0)
		fail(HV_LIMIT, "no thread could be made");
}

void errand_await(struct errand *e)
{
	if (e->running)
		pthread_join(e->thread, NULL);
	e->running = false;
}

bool line_is_long(const struct store *s)
{
	return s->target->kind->lanes > LINE_SEATS;
}

static size_t take_seat(struct run *r)
{
	size_t seat;

	pthread_mutex_lock(&r->lock);
	while (r->taken == (1U << LINE_SEATS) - 1)
		pthread_cond_wait(&r->left, &r->lock);
	seat = (size_t)__builtin_ctz(~r->taken);
	r->taken |= 1U << seat;
	pthread_mutex_unlock(&r->lock);
	return seat;
}

static void leave_seat(struct run *r, size_t seat)
{
	pthread_mutex_lock(&r->lock);
	r->taken &= ~(1U << seat);
	pthread_cond_signal(&r->left);
	pthread_mutex_unlock(&r->lock);
}

static void *run_lane(void *user)
{
	struct run *r = user;
	const struct line_job *job = r->job;

	for (size_t i; (i = r->next++) < job->count;) {
		_cleanup_bytes_ struct bytes answer = job->ask(job->user, i);
		size_t seat;

		if (!job->use)
			continue;
		seat = take_seat(r);
		job->use(job->user, i, answer, seat);
		leave_seat(r, seat);
	}
	return NULL;
}

static size_t lanes_for(const struct store *s, const struct line_job *job)
{
	const uint64_t limits[] = {s->target->kind->lanes, BYTES_UNDER_WAY / (job->largest + 1),
				   FIRST_LANES + job->count / REQUESTS_A_LANE};
	size_t lanes = job->count;

	for (size_t i = 0; i < ARRAY_SIZE(limits); i++)
		lanes = limits[i] < lanes ? (size_t)limits[i] : lanes;
	return lanes;
}

void line_run(const struct store *s, const struct line_job *job)
{
	struct run r = {
	    .job = job, .lock = PTHREAD_MUTEX_INITIALIZER, .left = PTHREAD_COND_INITIALIZER};
	size_t lanes = lanes_for(s, job);
	_cleanup_free_ struct errand *others = hv_xcalloc(lanes + 1, sizeof(*others));

	for (size_t i = 1; i < lanes; i++)
		errand_start(&others[i], run_lane, &r);
	run_lane(&r);
	for (size_t i = 1; i < lanes; i++)
		errand_await(&others[i]);
}
