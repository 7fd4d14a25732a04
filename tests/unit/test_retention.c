/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A point is written "+2024-03-31 01:30 WORDS", in UTC: '+' if it must stay and '-' if it must go.
 * The words are pinned, damaged, empty (no disks), manual (no job), weekend (another job) and
 * foreign (another writer).
 */
#include "backup/retention.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define POINTS_MAX 1200
#define NOW "2030-01-01 00:00"

static Hv__BackupPoint points[POINTS_MAX];
static Hv__BackupPoint *order[POINTS_MAX];
static bool stays[POINTS_MAX];

static uint64_t date_s(const char *text)
{
	struct tm tm = {0};

	cr_assert_not_null(strptime(text, "%Y-%m-%d %H:%M", &tm), "%s", text);
	return (uint64_t)timegm(&tm);
}

static void make_point(size_t i, const char *line)
{
	Hv__BackupPoint *p = &points[i];

	hv__backup_point__init(p);
	p->time_s = date_s(line + 1);
	p->job = strstr(line, "manual") ? "" : strstr(line, "weekend") ? "weekend" : "nightly";
	p->writer = strstr(line, "foreign") ? "other" : "own";
	p->pin = strstr(line, "pinned") ? "a note" : "";
	p->damaged = strstr(line, "damaged") != NULL;
	p->bytes = strstr(line, "empty") ? 0 : 512;
	order[i] = p;
}

/* Also in each other rotation of the points, forwards and backwards. */
static void check(Hv__BackupKeep keep, const char *const *lines)
{
	size_t count = 0;

	keep.time_zone = keep.time_zone ? keep.time_zone : "UTC";
	for (; lines[count]; count++)
		make_point(count, lines[count]);
	for (size_t turn = 0; turn < 2 * count; turn++) {
		for (size_t i = 0; i < count; i++)
			order[i] = &points[(turn < count ? turn + i : turn - i) % count];
		retention_choose(&keep, "nightly", "own", date_s(NOW), order, count, stays);
		for (size_t i = 0; i < count; i++) {
			const char *line = lines[order[i] - points];
			cr_assert_eq(stays[i], line[0] == '+', "%s %s", line,
				     stays[i] ? "stays" : "goes");
		}
	}
}

#define KEEP(...) ((Hv__BackupKeep){__VA_ARGS__})
#define POINTS(...) ((const char *const[]){__VA_ARGS__, NULL})

Test(retention, without_rules_all_stay)
{
	check(KEEP(.last = 0),
	      POINTS("+2024-01-01 10:00 damaged", "+2024-01-02 10:00", "+2024-01-03 10:00"));
	retention_choose(NULL, "nightly", "own", date_s(NOW), order, 3, stays);
	cr_assert(stays[0] && stays[1] && stays[2]);
}

Test(retention, points_without_disks_displace_none_that_has_one)
{
	check(KEEP(.last = 2), POINTS("-2024-01-01 10:00", "+2024-01-02 10:00", "+2024-01-03 10:00",
				      "-2024-01-04 10:00 empty", "+2024-01-05 10:00 empty",
				      "+2024-01-06 10:00 empty"));
}

Test(retention, the_last_ones_stay)
{
	check(KEEP(.last = 2),
	      POINTS("-2024-01-01 10:00", "+2024-01-01 10:01", "+2024-01-01 10:02"));
	check(KEEP(.last = UINT32_MAX), POINTS("+2024-01-01 10:00", "+2024-01-02 10:00"));
}

Test(retention, hours_are_those_of_the_time_zone)
{
	check(KEEP(.hourly = 2),
	      POINTS("-2024-01-01 07:00", "-2024-01-01 08:10", "+2024-01-01 08:50",
		     "-2024-01-01 11:00", "+2024-01-01 11:59"));
	check(KEEP(.hourly = 2, .time_zone = "Asia/Kolkata"),
	      POINTS("-2024-01-01 07:20", "+2024-01-01 08:20", "+2024-01-01 08:40"));
	/* 02:30 comes twice. */
	check(KEEP(.hourly = 2, .time_zone = "Europe/Berlin"),
	      POINTS("-2024-10-26 23:30", "+2024-10-27 00:30", "+2024-10-27 01:30"));
}

Test(retention, days_without_a_point_do_not_count)
{
	check(KEEP(.daily = 3),
	      POINTS("-2023-01-09 10:00", "+2023-01-10 10:00", "-2024-01-10 00:00",
		     "+2024-01-10 23:59", "+2024-01-11 00:00"));
}

Test(retention, rules_overlap)
{
	check(KEEP(.last = 2, .daily = 2, .monthly = 2),
	      POINTS("-2023-12-31 10:00", "+2024-01-31 10:00", "-2024-02-27 10:00",
		     "+2024-02-28 10:00", "-2024-02-29 08:00", "+2024-02-29 09:00",
		     "+2024-02-29 10:00"));
}

Test(retention, week_53_reaches_into_the_next_year)
{
	check(KEEP(.weekly = 3),
	      POINTS("-2020-12-20 23:59", "+2020-12-27 23:59", "-2020-12-28 00:00",
		     "-2020-12-31 12:00", "+2021-01-03 23:59", "+2021-01-04 00:00"));
}

Test(retention, week_1_begins_in_the_former_year)
{
	check(KEEP(.weekly = 9), POINTS("+2024-01-02 12:00", "+2024-12-29 12:00",
					"-2024-12-30 12:00", "+2025-01-05 12:00"));
}

Test(retention, months_and_years_end_at_local_midnight)
{
	check(KEEP(.yearly = 2, .time_zone = "Pacific/Auckland"),
	      POINTS("-2022-06-01 00:00", "+2023-12-31 10:59", "-2023-12-31 11:00",
		     "+2024-01-01 00:00"));
	check(KEEP(.monthly = 9, .time_zone = "America/New_York"),
	      POINTS("+2022-12-15 00:00", "-2023-12-31 23:59", "+2024-01-01 04:59",
		     "+2024-01-01 05:00"));
}

Test(retention, the_days_of_summer_time_have_23_and_25_hours)
{
	check(KEEP(.daily = 9, .time_zone = "Europe/Berlin"),
	      POINTS("+2024-03-30 22:59", "-2024-03-30 23:00", "+2024-03-31 21:59",
		     "+2024-03-31 22:00"));
	check(KEEP(.daily = 9, .time_zone = "Europe/Berlin"),
	      POINTS("+2024-10-26 21:59", "-2024-10-26 22:00", "-2024-10-27 00:30",
		     "-2024-10-27 01:30", "+2024-10-27 22:59", "+2024-10-27 23:00"));
}

Test(retention, an_empty_zone_is_the_hosts_and_tz_is_restored)
{
	cr_assert_eq(setenv("TZ", "Asia/Tokyo", 1), 0);
	check(KEEP(.daily = 9), POINTS("-2024-01-01 14:59", "+2024-01-01 15:00"));
	check(KEEP(.daily = 9, .time_zone = ""), POINTS("+2024-01-01 14:59", "+2024-01-01 15:00"));
}

Test(retention, points_of_others_stay_and_do_not_count)
{
	check(KEEP(.last = 1),
	      POINTS("+2024-01-01 10:00 foreign damaged", "+2024-01-01 11:00 manual",
		     "-2024-01-02 10:00", "+2024-01-03 10:00", "+2024-01-04 10:00 weekend",
		     "+2024-01-05 10:00 manual", "+2024-01-06 10:00 foreign"));
}

Test(retention, a_backup_by_hand_removes_nothing)
{
	make_point(0, "+2024-01-01 10:00 manual");
	make_point(1, "+2024-01-02 10:00 manual");
	retention_choose(&KEEP(.last = 1, .time_zone = ""), "", "own", date_s(NOW), order, 2,
			 stays);
	cr_assert(stays[0] && stays[1]);
}

Test(retention, pinned_points_stay_and_do_not_count)
{
	check(KEEP(.daily = 1),
	      POINTS("+2024-01-01 10:00 pinned damaged", "-2024-01-02 10:00", "+2024-01-03 10:00",
		     "+2024-01-03 11:00 pinned", "+2024-01-04 10:00 pinned"));
}

Test(retention, damaged_points_do_not_count_and_age_out)
{
	check(KEEP(.last = 2), POINTS("-2024-01-01 10:00", "-2024-01-02 10:00 damaged",
				      "+2024-01-03 10:00", "+2024-01-04 10:00 damaged",
				      "+2024-01-05 10:00", "+2024-01-06 10:00 damaged"));
	check(KEEP(.last = 1), POINTS("+2024-01-01 10:00 damaged", "+2024-01-02 10:00 damaged"));
}

Test(retention, points_of_the_newest_second_all_stay)
{
	check(KEEP(.last = 1),
	      POINTS("-2024-01-01 10:00", "+2024-01-02 10:00", "+2024-01-02 10:00"));
}

Test(retention, points_from_the_future_displace_only_each_other)
{
	check(KEEP(.daily = 2),
	      POINTS("-2029-12-29 10:00", "+2029-12-30 10:00", "+2029-12-31 10:00",
		     "-2099-01-01 10:00", "+2099-01-02 10:00", "+2099-01-03 10:00"));
	check(KEEP(.last = 1), POINTS("+" NOW, "+2030-01-01 00:01"));
}

Test(retention, a_date_beyond_the_calendar_does_no_harm)
{
	make_point(0, "+2024-01-01 10:00");
	make_point(1, "+2024-01-02 10:00");
	points[1].time_s = UINT64_MAX;
	retention_choose(&KEEP(.yearly = 1, .time_zone = "UTC"), "nightly", "own", date_s(NOW),
			 order, 2, stays);
	cr_assert(stays[0] && stays[1]);
}

Test(retention, pruning_each_night_leaves_what_pruning_once_would)
{
	const Hv__BackupKeep keep = {
	    .daily = 7, .weekly = 4, .monthly = 6, .yearly = 3, .time_zone = "Europe/Berlin"};
	Hv__BackupPoint *left[POINTS_MAX];
	size_t count = 0, once = 0;

	for (size_t night = 0; night < POINTS_MAX; night++) {
		make_point(night, "+2019-11-01 22:30");
		points[night].time_s += night * 86400;
		left[count] = &points[night];
		retention_choose(&keep, "nightly", "own", points[night].time_s, left, count + 1,
				 stays);
		size_t before = count + 1;
		count = 0;
		for (size_t i = 0; i < before; i++)
			if (stays[i])
				left[count++] = left[i];
	}
	retention_choose(&keep, "nightly", "own", date_s(NOW), order, POINTS_MAX, stays);
	for (size_t i = 0; i < POINTS_MAX; i++)
		if (stays[i])
			cr_assert(once < count && left[once++] == &points[i], "night %zu", i);
	/* The last night is a Sunday, 12 February 2023: 7 days, 3 more weeks, 5 months and 1 year. */
	cr_assert(once == count && count == 16, "%zu and %zu", once, count);
}
