/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The coordinator's dates for backup jobs, by the real host-control and systemd-analyze. */
#include "tests/unit/backup_world.h"

#include "clusterd/background/backup_dates.h"

#include <time.h>
#include <unistd.h>

static struct backup_dates dates;
static struct backup_dates_ops ops;
static unsigned proposals;

static uint64_t propose(void *user, const Hv__Event *ev)
{
	Hv__Event copy = *ev;

	step(w, &copy, 1);
	return ++proposals;
}

static bool pending(void *user, uint64_t mark)
{
	return false;
}

static void wake(void *user)
{
	qb_loop_stop(ops.loop);
}

static void setup(void)
{
	with_target();
	host_control_locate(HOST_CONTROL);
	ops = (struct backup_dates_ops){qb_loop_create(), propose, pending, wake, NULL};
}

static void teardown(void)
{
	backup_dates_done(&dates);
	qb_loop_destroy(ops.loop);
	world_free(w);
}

TestSuite(backup_dates, .init = setup, .fini = teardown);

static uint64_t seconds(const char *utc)
{
	struct tm tm = {0};

	cr_assert(strptime(utc, "%F %R", &tm));
	return (uint64_t)timegm(&tm);
}

static uint64_t look(uint64_t now_us)
{
	uint64_t again_us = backup_dates_look(&dates, w->c, &ops, now_us);

	if (!dates.call)
		return again_us;
	qb_loop_run(ops.loop);
	return backup_dates_look(&dates, w->c, &ops, now_us);
}

static void go_to(const char *utc)
{
	if (access("/usr/bin/systemd-analyze", X_OK) != 0 ||
	    access("/usr/share/zoneinfo/Europe/Berlin", R_OK) != 0)
		cr_skip_test("systemd-analyze or the time zones are not installed");
	tick(w, seconds(utc) * 1000 - world_wall_ms(w, 0));
}

/* Lets the job's next date pass. */
static uint64_t next_date(void)
{
	uint64_t due_s;

	look(1);
	due_s = cluster_backup_job_at(w->c, 0)->due_s;
	cr_assert(due_s, "%s", cluster_backup_job_at(w->c, 0)->problem);
	tick(w, due_s * 1000 - world_wall_ms(w, 0));
	return due_s;
}

Test(backup_dates, a_time_that_summer_time_skips_comes_an_hour_later)
{
	go_to("2027-03-27 00:00");
	job_add("nightly", NULL, "02:30", "Europe/Berlin", 0);
	cr_expect_eq(next_date(), seconds("2027-03-27 01:30"));
	cr_expect_eq(next_date(), seconds("2027-03-28 01:30"));
	cr_expect_eq(next_date(), seconds("2027-03-29 00:30"));
}

Test(backup_dates, a_time_that_the_end_of_summer_time_repeats_comes_once)
{
	go_to("2027-10-30 12:00");
	job_add("nightly", NULL, "02:30 Europe/Berlin", "", 0);
	cr_expect_eq(next_date() / 86400, seconds("2027-10-31 00:00") / 86400);
	cr_expect_eq(next_date(), seconds("2027-11-01 01:30"));
}

Test(backup_dates, a_bad_schedule_is_reported_once_and_holds_up_no_other)
{
	uint64_t again_us;

	go_to("2027-01-01 12:00");
	job_add("bad", NULL, "--help", "", 0);
	job_add("nightly", NULL, "daily", "", 0);
	look(1);
	qb_loop_run(ops.loop);
	again_us = look(1);
	cr_assert(strstr(cluster_backup_job(w->c, "bad")->problem, "Failed to parse"));
	cr_assert_eq(cluster_backup_job(w->c, "nightly")->due_s, seconds("2027-01-02 00:00"));
	cr_assert_gt(look(again_us), again_us);
	cr_assert_eq(proposals, 2);
}
