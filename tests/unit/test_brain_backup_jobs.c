/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Backup jobs, their dates and their queue: BEFORE / EVENT / AFTER. */
#include "tests/unit/backup_world.h"

#include "base/duration.h"

#include <stdio.h>

TestSuite(brain_backup_jobs, .fini = free_world);

static const struct backup_job *nightly(void)
{
	return cluster_backup_job(w->c, "nightly");
}

static void propose_date(uint64_t after_s, uint64_t due_s)
{
	Hv__BackupDue due = HV__BACKUP_DUE__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	due.job = "nightly";
	due.schedule = "daily";
	due.time_zone = "UTC";
	due.after_s = after_s;
	due.due_s = due_s;
	ev.body_case = HV__EVENT__BODY_BACKUP_DUE;
	ev.backup_due = &due;
	step(w, &ev, 1);
}

static void propose_midnight(void)
{
	propose_date(nightly()->after_s, (nightly()->after_s / DAY_S + 1) * DAY_S);
}

static void next_night(void)
{
	propose_midnight();
	tick(w, nightly()->due_s * 1000 - world_wall_ms(w, 0));
	store_configurations();
}

static void with_job(char *vm_name, uint32_t verify_days)
{
	with_target();
	set(w, "fence_test_interval_s", "0");
	cr_assert_eq(w->rc, HV_OK);
	job_add("nightly", vm_name, "daily", "", verify_days);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

/* Answers all steps, and returns how many of them had this verb. */
static unsigned work_off(uint32_t verb)
{
	const struct backups *b = cluster_backups(w->c);
	unsigned count = 0;

	while (b->n_runs) {
		count += b->runs->verb == verb;
		answer_step(op(w, b->runs->step_op), UNKNOWN, 0);
	}
	return count;
}

static void set_clocks(int64_t ahead_ms)
{
	for (hv_node_id id = 0; id <= 3; id++)
		w->clock_ahead_ms[id] = ahead_ms;
	for (hv_node_id id = 1; id <= 3; id++)
		health(w, id, true);
}

Test(brain_backup_jobs, nothing_is_due_before_the_date)
{
	with_job(NULL, 0);
	cr_assert_eq(brain_next_deadline_us(w->c), 0);
	propose_date(nightly()->after_s - 1, now_s() + 5);
	cr_assert_eq(nightly()->due_s, 0, "the answer was for another question");
	propose_midnight();
	tick_due(w);
	cr_assert_eq(now_s() % DAY_S, 0);
	assert_step("web1", READ, 2);
}

Test(brain_backup_jobs, a_schedule_without_a_date_is_an_error)
{
	with_job(NULL, 0);
	propose_date(nightly()->after_s, 0);
	cr_assert(nightly()->dateless && journal_has(w, "backup job nightly", "", "no next date"));
	propose_midnight();
	cr_assert(!nightly()->dateless && nightly()->due_s);
}

Test(brain_backup_jobs, missed_dates_are_made_up_once)
{
	with_job(NULL, 0);
	propose_midnight();
	tick(w, 5 * DAY_MS);
	cr_assert_eq(work_off(VERB(READ)), 1);
	propose_midnight();
	cr_assert(nightly()->due_s > now_s() && !run_of("web1") && !vm(w, "web1")->backup.overdue);
}

Test(brain_backup_jobs, a_date_that_goes_back_repeats_no_backup)
{
	with_job(NULL, 0);
	next_night();
	work_off(VERB(READ));
	set_clocks(-3600000);
	propose_midnight();
	tick(w, 7200000);
	cr_assert_null(run_of("web1"));
}

Test(brain_backup_jobs, a_date_far_ahead_does_not_end_the_backups)
{
	with_job(NULL, 0);
	propose_midnight();
	set_clocks(1000 * (int64_t)DAY_MS);
	cr_assert_eq(work_off(VERB(READ)), 1);
	propose_midnight();
	set_clocks(0);
	propose_midnight();
	cr_assert_leq(nightly()->due_s, now_s() + DAY_S);
}

Test(brain_backup_jobs, a_job_covers_new_vms_or_only_its_own)
{
	with_job("web1", 0);
	vm_add(w, "db1", 64, 0, false);
	next_night();
	cr_assert_eq(work_off(VERB(READ)), 1);
	job_add("nightly", NULL, "daily", "", 0);
	vm_add(w, "db2", 64, 0, false);
	next_night();
	cr_assert_eq(work_off(VERB(READ)), 3);
	job_add("nightly", "nobody", "daily", "", 0);
	cr_assert_eq(w->rc, HV_NOT_FOUND);
	job_add("nightly", NULL, "daily", "../../etc/passwd", 0);
	cr_assert_eq(w->rc, HV_BAD_INPUT);
}

Test(brain_backup_jobs, a_vm_of_the_same_name_is_not_the_one_that_was_named)
{
	_cleanup_message_ Hv__BackupJobAdd *again = NULL;

	with_job("web1", 0);
	vm_remove(w, "web1", true);
	all_succeed(w);
	vm_add(w, "web1", 64, 0, false);
	again = backup_job_command(w->c, nightly());
	cr_assert(!again->all && !again->n_vms && again->keep->daily == 7);
}

Test(brain_backup_jobs, many_vms_queue_within_the_limits)
{
	with_job(NULL, 0);
	target_add("nas", "/srv/backup", "", 4);
	set(w, "backup_parallel", "1");
	for (int i = 0; i < 20; i++) {
		char name[16];

		snprintf(name, sizeof(name), "vm%d", i);
		vm_add(w, name, 64, 0, false);
	}
	next_night();
	cr_assert_eq(running_count(w, OP_BACKUP), 3, "one for each host");
	set(w, "backup_parallel", "8");
	cr_assert_eq(running_count(w, OP_BACKUP), 4, "the target's limit");
	cr_assert_eq(work_off(VERB(COMMIT)), 21);
	cr_assert_eq(cluster_backups(w->c)->queue.count, 0);
}

Test(brain_backup_jobs, a_busy_vm_gets_its_turn_when_it_is_free)
{
	with_job(NULL, 0);
	vm_migrate(w, "web1", "host3");
	job_run("nightly");
	cr_assert_null(run_of("web1"));
	all_succeed(w);
	assert_step("web1", READ, 3);
}

Test(brain_backup_jobs, a_vm_that_is_due_twice_is_overdue_until_a_good_backup)
{
	with_job(NULL, 0);
	vm_lock(w, "web1", "a job outside");
	next_night();
	cr_assert(!run_of("web1") && !vm(w, "web1")->backup.overdue);
	next_night();
	cr_assert(vm(w, "web1")->backup.overdue &&
		  journal_has(w, "backup job nightly", "", "overdue"));
	vm_lock(w, "web1", "");
	cr_assert_eq(work_off(VERB(READ)), 1);
	cr_assert_eq(vm(w, "web1")->backup.overdue, 0);
}

Test(brain_backup_jobs, a_removed_job_leaves_nothing_due)
{
	Hv__BackupJobRemove remove = HV__BACKUP_JOB_REMOVE__INIT;

	with_job("web1", 0);
	vm_lock(w, "web1", "a job outside");
	next_night();
	remove.name = "nightly";
	SEND(BACKUP_JOB_REMOVE, backup_job_remove, remove);
	vm_lock(w, "web1", "");
	cr_assert(!nightly() && !run_of("web1") && !vm(w, "web1")->backup.named);
}

Test(brain_backup_jobs, a_failing_step_is_tried_three_times)
{
	with_job(NULL, 0);
	next_night();
	for (int i = 0; i < 2; i++) {
		step_ends("web1", HV_IO);
		tick_due(w);
	}
	step_ends("web1", HV_IO);
	cr_assert(!run_of("web1") && record_of("web1")->outcome == BACKUP_FAILED);
}

Test(brain_backup_jobs, a_run_outlasts_a_quarter_of_an_hour_without_its_bucket)
{
	uint64_t began_s;

	with_job(NULL, 0);
	next_night();
	began_s = now_s();
	for (step_ends("web1", HV_HELD); run_of("web1"); step_ends("web1", HV_HELD))
		tick_due(w);
	cr_assert(now_s() - began_s > 15 * 60 && now_s() - began_s < 20 * 60);
	cr_assert_eq(record_of("web1")->outcome, BACKUP_FAILED);
}

Test(brain_backup_jobs, sixty_nights_with_a_weekly_verification_and_lost_hosts)
{
	unsigned verified = 0;

	with_job(NULL, 7);
	for (int night = 0; night < 60; night++) {
		next_night();
		if (night % 10 == 5 && vm(w, "web1")->node != 1) {
			hv_node_id lost = vm(w, "web1")->node;

			fenced_and_back(w, lost, lost == 2 ? "13" : "12", "123");
			all_succeed(w);
			tick(w, 5000);
		}
		verified += work_off(VERB(VERIFY));
		cr_assert_eq(record_of("web1")->good_s / DAY_S, now_s() / DAY_S);
		vm_migrate(w, "web1", night % 2 ? "host2" : "host3");
		all_succeed(w);
	}
	cr_assert_eq(verified, 9);
}
