/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The archive's file: the rings of load, the expiry of actions, and faults of its disk. */
#include "base/duration.h"
#include "base/file.h"
#include "base/put_aside.h"
#include "hypervisor/archive/load_table.h"
#include "tests/unit/archive_box.h"
#include "tests/unit/archive_format_1.h"

#include <signal.h>
#include <sys/resource.h>

#define DAY UINT64_C(1440)  /* in minutes */
#define START (20000 * DAY) /* a midnight */

TestSuite(archive, .init = open_box, .fini = close_box);

static struct archive_outcome write_cpu(const char *subject, uint64_t minute, uint64_t cpu)
{
	Hv__LoadSample sample = HV__LOAD_SAMPLE__INIT, *samples = &sample;
	Hv__LoadMinute m = HV__LOAD_MINUTE__INIT, *minutes = &m;
	uint64_t mean = cpu + 1;

	sample.subject = (char *)subject;
	sample.means = &mean;
	sample.n_means = 1;
	m.minute = minute;
	m.samples = &samples;
	m.n_samples = 1;
	return archive_write(writer, &(struct archive_batch){.minutes = &minutes, .n_minutes = 1},
			     false);
}

static void cpu(uint64_t minute, uint64_t value)
{
	const char *problem = write_cpu("vm a", minute, value).problem;

	cr_assert_null(problem, "%s", problem);
}

struct seen {
	uint64_t samples, mean, peak;
};

/* The point `ago` steps before the present one. */
static struct seen point(enum load_range range, uint64_t now, size_t ago)
{
	_cleanup_message_ Hv__LoadPoints *points = MESSAGE_NEW(load_points);
	Hv__LoadQuery query = HV__LOAD_QUERY__INIT;
	const Hv__LoadPoint *p;
	struct archive_db db;

	query.subject = (char *)"vm a";
	query.range = range;
	query.now_s = now * 60;
	archive_db_open(&db, folder, false);
	load_table_read(&db, &query, points);
	cr_assert_null(db.error, "%s", db.error);
	archive_db_close(&db);
	cr_assert_eq(points->n_points, range_info(range)->steps);
	p = points->points[points->n_points - 1 - ago];
	return p->n_samples ? (struct seen){p->samples[0], p->means[0], p->means[0] + p->above[0]}
			    : (struct seen){0};
}

static void expect(struct seen s, uint64_t samples, uint64_t mean, uint64_t peak)
{
	cr_assert(s.samples == samples && s.mean == mean && s.peak == peak,
		  "%lu samples, mean %lu, peak %lu; not %lu, %lu, %lu", s.samples, s.mean, s.peak,
		  samples, mean, peak);
}

static uint64_t count_of(const char *sql)
{
	struct archive_db db;
	sqlite3_stmt *s;
	uint64_t count;

	archive_db_open(&db, folder, false);
	s = archive_db_bind(&db, sql, "");
	cr_assert(archive_db_step(&db, s), "%s", db.error);
	count = column_number(s, 0);
	archive_db_close(&db);
	return count;
}

static void run_sql(const char *sql)
{
	struct archive_db db;

	archive_db_open(&db, folder, true);
	archive_db_run(&db, sql);
	cr_assert_null(db.error, "%s", db.error);
	archive_db_close(&db);
}

/* ---- load */

Test(archive, nothing_is_known_before_the_first_minute)
{
	expect(point(RANGE_DAY, START, 0), 0, 0, 0);
	cr_assert_neq(access(folder, F_OK), 0, "a reader makes no file");
}

Test(archive, every_range_has_each_minute_once_and_at_once)
{
	for (uint64_t i = 0; i < DAY + 150; i++) {
		cpu(START + i, 100);
		if (i % 61 == 0 || i < 40)
			for (enum load_range r = 0; r < RANGE_COUNT; r++)
				expect(point(r, START + i, 0), i % (range_info(r)->step_s / 60) + 1,
				       100, 100);
	}
	expect(point(RANGE_YEAR, START + DAY + 149, 1), DAY, 100, 100);
	expect(point(RANGE_MONTH, START + DAY + 149, 1), 120, 100, 100);
}

Test(archive, the_busiest_minute_survives_the_mean)
{
	for (uint64_t i = 0; i < 31; i++)
		cpu(START + i, i == 7 ? 3000 : 0);
	expect(point(RANGE_WEEK, START + 30, 1), 30, 100, 3000);
	expect(point(RANGE_WEEK, START + 30, 0), 1, 0, 0);
}

Test(archive, both_hosts_of_a_migration_count_also_if_one_is_late)
{
	cpu(START + 4, 100);
	cpu(START + 5, 700);
	cpu(START + 6, 700);
	cpu(START + 4, 300);
	cr_assert_null(write_cpu("vm b", START + 4, 9000).problem);
	expect(point(RANGE_HOUR, START + 6, 2), 2, 200, 300);
	expect(point(RANGE_DAY, START + 6, 1), 2, 200, 300);
	expect(point(RANGE_YEAR, START + 6, 0), 4, 450, 700);
}

Test(archive, a_pause_is_a_gap_and_old_slots_are_not_shown_again)
{
	cpu(START, 100);
	expect(point(RANGE_HOUR, START + 60, 0), 0, 0, 0);
	cpu(START + 3 * DAY, 500);
	expect(point(RANGE_DAY, START + 3 * DAY, 0), 1, 500, 500);
	expect(point(RANGE_YEAR, START + 3 * DAY, 3), 1, 100, 100);
	expect(point(RANGE_YEAR, START + 3 * DAY, 2), 0, 0, 0);
}

Test(archive, five_years_of_passing_vms_take_no_more_than_one)
{
	uint64_t slots = 0;

	for (uint64_t day = 0; day < UINT64_C(5) * 365; day++) {
		_cleanup_free_ char *subject = hv_xasprintf("vm %lu", day);

		cr_assert_null(write_cpu(subject, START + day * (DAY + 7), 1).problem);
	}
	for (enum load_range r = 0; r < RANGE_COUNT; r++)
		slots += range_info(r)->steps;
	cr_assert_leq(count_of("SELECT count(*) FROM points"), slots);
}

Test(archive, a_date_that_is_wrong_by_years_costs_only_its_own_slots)
{
	uint64_t known = 0;

	for (uint64_t day = 0; day < 100; day++)
		cpu(START + day * DAY, 100);
	for (uint64_t i = 0; i < 600; i++)
		cpu(START + 3700 * DAY + i, 5);
	cpu(START + 100 * DAY, 100);
	for (size_t ago = 0; ago <= 100; ago++)
		known += point(RANGE_YEAR, START + 100 * DAY, ago).mean == 100;
	cr_assert_geq(known, 100);
}

/* ---- actions */

static void action(const char *user, const char *what, uint64_t wall_ms)
{
	Hv__ActionLines *lines = MESSAGE_NEW(action_lines);
	Hv__ActionLine *l = MESSAGE_NEW(action_line);

	l->wall_ms = wall_ms;
	message_set(&l->user, user);
	message_set(&l->action, what);
	message_set(&l->result, "done");
	MESSAGE_APPEND(lines, lines, l);
	write_lines(lines);
}

Test(archive, actions_stay_a_year_and_a_wrong_date_takes_few)
{
	for (uint64_t day = 0; day < 500; day++)
		action("root@host1", "vm start", (20000 + day) * DAY_MS);
	cr_assert_eq(count_of("SELECT count(*) FROM actions"), ACTIONS_KEPT_DAYS + 1);
	action("root@host1", "vm start", 30000 * DAY_MS);
	cr_assert_eq(count_of("SELECT count(*) FROM actions"), ACTIONS_KEPT_DAYS);
}

Test(archive, scheduled_backups_push_out_only_their_like)
{
	action("alice@host1", "vm backup", 1);
	action(ACTOR_CLUSTER, "vm backup", 2);
	action(ACTOR_CLUSTER, "vm backup", 3);
	run_sql("UPDATE actions SET line = 500000 WHERE wall_ms = 3");
	action(ACTOR_CLUSTER, "vm backup", 4);
	cr_assert_eq(count_of("SELECT sum(wall_ms) FROM actions"), 1 + 3 + 4);
	action("alice@host1", "vm stop", 10);
	run_sql("UPDATE actions SET line = -500000 WHERE wall_ms = 10");
	action("alice@host1", "vm stop", 20);
	cr_assert_eq(count_of("SELECT sum(wall_ms) FROM actions"), 3 + 4 + 10 + 20);
}

/* ---- faults */

static char *path_of(const char *suffix)
{
	return hv_xasprintf("%s%s/" ARCHIVE_FILE, folder, suffix);
}

static void reopen(void)
{
	archive_writer_free(writer);
	writer = archive_writer_new(folder);
}

static void overwrite_from(off_t offset)
{
	_cleanup_free_ char *path = path_of("");
	_cleanup_close_ int fd = -1;
	char garbage[65536];

	reopen();
	memset(garbage, 0x5a, sizeof(garbage));
	fd = open(path, O_WRONLY);
	cr_assert_eq(pwrite(fd, garbage, sizeof(garbage), offset), (ssize_t)sizeof(garbage));
}

Test(archive, a_damaged_file_is_put_aside_and_the_minute_is_written)
{
	_cleanup_free_ char *aside = path_of(ARCHIVE_DAMAGED);

	cpu(START, 1);
	for (uint64_t i = 0; i < 3; i++) {
		struct archive_outcome outcome;

		overwrite_from((off_t)i * 4096);
		outcome = write_cpu("vm a", START + 1 + i, 7);
		cr_assert(outcome.put_aside && !outcome.problem, "%lu: %s", i, outcome.problem);
		cr_assert_eq(access(aside, F_OK), 0);
		expect(point(RANGE_DAY, START + 4, 0), 1, 7, 7);
	}
}

Test(archive, a_removed_folder_is_made_again)
{
	cpu(START, 1);
	cr_assert(folder_put_aside(folder, ".former"));
	cpu(START + 1, 9);
	expect(point(RANGE_DAY, START + 1, 0), 1, 9, 9);
}

Test(archive, a_write_that_fails_costs_only_its_minute)
{
	struct rlimit former, none;
	struct archive_outcome outcome;

	cpu(START, 10);
	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &former);
	none = (struct rlimit){0, former.rlim_max};
	setrlimit(RLIMIT_FSIZE, &none);
	outcome = write_cpu("vm a", START + 1, 500);
	setrlimit(RLIMIT_FSIZE, &former);
	cr_assert(outcome.problem && !outcome.put_aside);
	free(outcome.problem);
	cpu(START + 2, 20);
	expect(point(RANGE_DAY, START + 2, 0), 2, 15, 20);
}

Test(archive, a_later_format_is_left_alone)
{
	struct archive_outcome outcome;

	cpu(START, 10);
	run_sql("PRAGMA user_version = 2");
	reopen();
	outcome = write_cpu("vm a", START + 1, 1);
	cr_assert(outcome.problem && strstr(outcome.problem, "later release") &&
		  !outcome.put_aside);
	free(outcome.problem);
}

Test(archive, format_1_opens)
{
	_cleanup_free_ char *path = path_of("");
	Hv__ActionQuery query = all_lines();
	_cleanup_message_ Hv__ActionLines *lines = NULL;
	sqlite3 *sql;

	cr_assert_eq(mkdir(folder, 0700), 0);
	cr_assert_eq(sqlite3_open(path, &sql), SQLITE_OK);
	cr_assert_eq(sqlite3_exec(sql, archive_format_1, NULL, NULL, NULL), SQLITE_OK);
	sqlite3_close(sql);
	cpu(START + 6, 700);
	expect(point(RANGE_DAY, START + 6, 1), 2, 200, 300);
	expect(point(RANGE_YEAR, START + 6, 0), 4, 450, 700);
	query.uuid = (char *)"11111111-2222-3333-4444-555555555555";
	lines = read_lines(&query);
	cr_assert_eq(lines->n_lines, 1);
	cr_assert_str_eq(lines->lines[0]->user, "alice@host1");
	cr_assert_str_eq(lines->lines[0]->target, "host2");
	cr_assert_eq(lines->lines[0]->took_ms, 4200);
}
