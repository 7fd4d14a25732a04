/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/clock.h"
#include "clusterd/process/chores.h"
#include "clusterd/process/loop_watch.h"

#include <criterion/criterion.h>
#include <qb/qbloop.h>
#include <unistd.h>

static qb_loop_t *loop;

static void nothing(void *user)
{
}

static void hold(void *user)
{
	usleep(2 * LOOP_TURN_MAX_US);
}

static void end(void *user)
{
	qb_loop_stop(loop);
}

/* One timer after the other: each is a turn of its own. */
static void run(qb_loop_timer_dispatch_fn first)
{
	const uint64_t ms = 1000000;

	loop = qb_loop_create();
	qb_loop_timer_add(loop, QB_LOOP_HIGH, 5 * ms, NULL, first, NULL);
	qb_loop_timer_add(loop, QB_LOOP_HIGH, 200 * ms, NULL, end, NULL);
	loop_watch_start();
	qb_loop_run(loop);
	qb_loop_destroy(loop);
}

Test(loop_watch, a_turn_that_holds_the_loop_is_noted)
{
	run(hold);
	cr_assert_geq(loop_watch_turns()->longest_us, 2 * LOOP_TURN_MAX_US);
	cr_assert_lt(loop_watch_turns()->longest_cpu_us, loop_watch_turns()->longest_us);
	cr_assert_geq(loop_watch_turns()->too_long, 1);
}

Test(loop_watch, a_loop_that_is_not_watched_is_not_measured)
{
	loop = qb_loop_create();
	qb_loop_timer_add(loop, QB_LOOP_HIGH, 1000000, NULL, nothing, NULL);
	qb_loop_timer_add(loop, QB_LOOP_HIGH, 2000000, NULL, end, NULL);
	qb_loop_run(loop);
	qb_loop_destroy(loop);
	cr_assert_eq(loop_watch_turns()->longest_us, 0);
}

Test(loop_watch, a_turn_is_spent_by_work_and_not_by_waiting)
{
	uint64_t began_us;

	loop_watch_start();
	began_us = clock_us(CLOCK_THREAD_CPUTIME_ID);
	usleep(LOOP_TURN_MAX_US);
	cr_assert(!loop_watch_is_spent());
	while (clock_us(CLOCK_THREAD_CPUTIME_ID) - began_us < LOOP_TURN_MAX_US / 2)
		continue;
	cr_assert(loop_watch_is_spent());
}

/* ---- chores */

static struct chores chores;
static char done[16];
static size_t room; /* how many chores the turn takes */

static uint64_t note(char name, uint64_t due_us)
{
	done[strlen(done)] = name;
	room -= room > 0;
	return due_us;
}

static uint64_t chore_a(void *user _unused_)
{
	return note('a', 0);
}

static uint64_t chore_b(void *user _unused_)
{
	return note('b', HV_US_PER_S);
}

static bool is_full(void)
{
	return !room;
}

static uint64_t turn_with(size_t count, uint64_t now_us)
{
	static const chore_fn all[] = {chore_b, chore_a, chore_a};

	room = count;
	return chores_do(&chores, &(struct chore_list){all, ARRAY_SIZE(all), is_full}, NULL,
			 now_us);
}

Test(chores, the_next_turns_do_only_the_rest_and_no_time_is_forgotten)
{
	cr_expect_eq(turn_with(2, 1), 1);
	chores_time_has_come(&chores);
	cr_expect_eq(turn_with(2, 2), HV_US_PER_S);
	cr_expect_str_eq(done, "baa");
	chores_time_has_come(&chores);
	cr_expect_eq(turn_with(3, HV_US_PER_S), HV_US_PER_S);
	cr_expect_str_eq(done, "baabaa");
}

Test(chores, after_another_change_all_are_done_and_those_that_waited_first)
{
	turn_with(1, 1);
	cr_expect_eq(turn_with(9, 2), HV_US_PER_S);
	cr_expect_str_eq(done, "baab");
}

Test(chores, a_host_whose_turns_are_all_spent_still_does_each)
{
	for (uint64_t now_us = 1; now_us < 4 * CHORES_PATIENCE_US; now_us += HV_US_PER_MS)
		turn_with(0, now_us);
	cr_expect_str_eq(done, "baa");
}
