/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The summary of a job's run, pauses, and what else level 18 adds to jobs: BEFORE / EVENT / AFTER. */
#include "clusterd/jobs/backup_work.h"
#include "clusterd/requests/backup_gates.h"
#include "clusterd/views/view_backup_runs.h"
#include "resource/state/alert.h"
#include "resource/state/job_index.h"
#include "tests/unit/backup_world.h"

#define SUMMARY(name) HV__BACKUP_JOB_ADD__SUMMARY__##name
#define HOUR_MS 3600000

TestSuite(brain_backup_summary, .fini = free_world);

static uint64_t alerts_before;

static const struct backup_job *nightly(void)
{
	return cluster_backup_job(w->c, "nightly");
}

static Hv__BackupJobAdd job_of_all(void)
{
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;

	job.name = "nightly";
	job.target = "nas";
	job.schedule = "daily";
	job.all = true;
	return job;
}

static void with_job(Hv__BackupJobAdd__Summary summary, char *copy_to)
{
	Hv__AlertPrograms programs = HV__ALERT_PROGRAMS__INIT;
	Hv__BackupJobAdd job = job_of_all();
	Hv__Event ev = HV__EVENT__INIT;

	with_target();
	set(w, "fence_test_interval_s", "0");
	target_add("cloud", "/srv/cloud", PASSWORD, 0);
	running_vm(w, "web2", 3);
	running_vm(w, "db1", 1);
	job.summary = summary;
	job.copy_to = copy_to;
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	programs.names = (char *[]){"mail"};
	programs.n_names = 1;
	ev.body_case = HV__EVENT__BODY_ALERT_PROGRAMS;
	ev.alert_programs = &programs;
	step(w, &ev, 1);
	alerts_before = cluster_alerts(w->c)->last_id;
}

static void set_paused(bool paused)
{
	Hv__BackupJobSet change = HV__BACKUP_JOB_SET__INIT;
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;

	job.name = "nightly";
	job.paused = paused;
	change.job = &job;
	change.fields = (char *[]){"paused"};
	change.n_fields = 1;
	SEND(BACKUP_JOB_SET, backup_job_set, change);
}

static void next_date(void)
{
	Hv__BackupDue due = HV__BACKUP_DUE__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	due.job = "nightly";
	due.schedule = "daily";
	due.time_zone = "UTC";
	due.after_s = nightly()->after_s;
	due.due_s = now_s() + 60;
	ev.body_case = HV__EVENT__BODY_BACKUP_DUE;
	ev.backup_due = &due;
	step(w, &ev, 1);
	tick(w, 61000);
}

/* Steps with `verb` fail for the VMs in `failing`. The run of `slow` gets no answer. */
static void work_off(uint32_t verb, const char *failing, const char *slow)
{
	const struct backups *b = cluster_backups(w->c);

	for (size_t i = 0; i < b->n_runs + b->n_waiting;) {
		const struct backup_run *run =
		    i < b->n_runs ? &b->runs[i] : &b->waiting[i - b->n_runs];

		if (strcmp(run->name, slow) == 0 || (!run->step_op && !run->retry_us)) {
			i++;
			continue;
		}
		if (!run->step_op)
			tick(w, 61000);
		else if (run->verb == verb && strstr(failing, run->name))
			result_of(w, op(w, run->step_op), HV_IO, UNKNOWN, "bad sector");
		else
			answer_step(op(w, run->step_op), UNKNOWN, 0);
		i = 0;
	}
}

/* The alerts about backups since the last look. *ret is the latest. */
static unsigned new_alerts(const struct alert **ret)
{
	unsigned count = 0;

	while (alerts_before < cluster_alerts(w->c)->last_id) {
		const struct alert *a = cluster_alert(w->c, ++alerts_before);

		if (!strstr(a->object, "backup") && !strstr(a->from, "backup"))
			continue;
		*ret = a;
		count++;
	}
	return count;
}

static void assert_one_alert(const char *to, const char *text)
{
	const struct alert *a = NULL;

	cr_assert_eq(new_alerts(&a), 1);
	cr_assert_str_eq(a->to, to);
	cr_assert(strstr(a->cause, text), "%s", a->cause);
}

static void assert_alerts(unsigned count)
{
	cr_assert_eq(new_alerts(&(const struct alert *){NULL}), count);
}

Test(brain_backup_summary, without_it_each_failure_is_an_alert)
{
	with_job(SUMMARY(OFF), "");
	job_run("nightly");
	work_off(VERB(READ), "web1 web2", "");
	assert_alerts(2);
}

Test(brain_backup_summary, a_run_is_one_alert)
{
	with_job(SUMMARY(ALWAYS), "");
	next_date();
	work_off(VERB(READ), "", "");
	assert_one_alert("all backed up", "3 of 3 VMs backed up to nas");
	job_run("nightly");
	work_off(VERB(READ), "web1 web2", "");
	assert_one_alert("incomplete", "1 of 3 VMs backed up to nas. Failed: web1, web2. web1: on "
				       "host2: bad sector");
	cr_assert(journal_has(w, "vm web2", "backup", "failed"));
	freeze_fails = true;
	job_run("nightly");
	work_off(VERB(READ), "", "");
	assert_one_alert("warnings", "3 of 3 VMs backed up to nas. Warnings: db1, web1, web2");
	cr_assert(!nightly()->summary_owed && !nightly()->summary_us);
}

Test(brain_backup_summary, a_good_run_may_be_silent_and_copies_count)
{
	with_job(SUMMARY(PROBLEMS), "cloud");
	job_run("nightly");
	work_off(VERB(COPY), "", "");
	assert_alerts(0);
	tick(w, 5000);
	job_run("nightly");
	work_off(VERB(COPY), "db1", "");
	assert_one_alert("incomplete", "3 of 3 VMs backed up to nas. Not copied: db1");
}

Test(brain_backup_summary, a_slow_vm_hides_a_failure_for_an_hour_at_most)
{
	with_job(SUMMARY(ALWAYS), "");
	job_run("nightly");
	work_off(VERB(READ), "web1", "db1");
	assert_alerts(0);
	cr_assert_leq(brain_next_deadline_us(w->c), w->now_us + HOUR_MS * 1000ULL);
	tick(w, HOUR_MS);
	assert_one_alert("incomplete", "and 1 more still at work. Failed: web1");
	work_off(VERB(READ), "", "");
	assert_one_alert("all backed up", "1 of 1 VM");
}

Test(brain_backup_summary, a_vm_that_cannot_be_read_is_named)
{
	with_job(SUMMARY(PROBLEMS), "");
	vm_lock(w, "db1", "another tool");
	job_run("nightly");
	work_off(VERB(READ), "", "");
	assert_alerts(0);
	tick(w, HOUR_MS);
	assert_one_alert("incomplete", "Not done: db1. db1: the VM is locked");
	vm_lock(w, "db1", "");
	work_off(VERB(READ), "db1", "");
	assert_one_alert("failed", "bad sector");
}

Test(brain_backup_summary, the_removal_of_its_job_loses_no_failure)
{
	Hv__BackupJobRemove remove = HV__BACKUP_JOB_REMOVE__INIT;

	with_job(SUMMARY(PROBLEMS), "");
	job_run("nightly");
	work_off(VERB(READ), "web1", "db1");
	remove.name = "nightly";
	SEND(BACKUP_JOB_REMOVE, backup_job_remove, remove);
	assert_one_alert("incomplete", "Failed: web1. Not done: db1");
}

Test(brain_backup_summary, a_vm_that_a_tag_takes_out_is_not_counted_by_its_former_backup)
{
	Hv__BackupJobAdd job = job_of_all();

	with_job(SUMMARY(ALWAYS), "");
	job.summary = SUMMARY(ALWAYS);
	job.excluded_tags = "scratch";
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	job_run("nightly");
	work_off(VERB(READ), "", "");
	assert_one_alert("all backed up", "3 of 3");
	vm_lock(w, "db1", "another tool");
	job_run("nightly");
	work_off(VERB(READ), "", "web1");
	vm_set(w, "db1", "tags", "scratch");
	assert_one_alert("no job", "its new tags");
	work_off(VERB(READ), "", "");
	assert_one_alert("all backed up", "2 of 2");
}

Test(brain_backup_summary, a_later_backup_hides_no_failed_verification)
{
	Hv__BackupJobAdd job = job_of_all();

	with_job(SUMMARY(PROBLEMS), "");
	job.summary = SUMMARY(PROBLEMS);
	job.verify_days = 30;
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	job = job_of_all();
	job.name = "hourly";
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	job_run("nightly");
	work_off(VERB(VERIFY), "web1", "db1");
	job_run("hourly");
	work_off(VERB(VERIFY), "", "db1");
	work_off(VERB(VERIFY), "", "");
	assert_one_alert("failed", "bad sector");
}

Test(brain_backup_summary, a_run_without_vms_is_no_success)
{
	Hv__BackupJobAdd job = job_of_all();

	with_job(SUMMARY(OFF), "");
	job.all = false;
	job.tags = "misspelt";
	job.summary = SUMMARY(PROBLEMS);
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	job_run("nightly");
	assert_one_alert("warnings", "no VM");
}

Test(brain_backup_summary, a_paused_job_skips_its_dates)
{
	with_job(SUMMARY(OFF), "");
	next_date();
	cr_assert_eq(cluster_backups(w->c)->queue.count, 1);
	set_paused(true);
	cr_assert_eq(cluster_backups(w->c)->queue.count, 0);
	work_off(VERB(READ), "", "");
	next_date();
	next_date();
	cr_assert_eq(cluster_backups(w->c)->n_runs, 0);
	set_paused(false);
	cr_assert_eq(cluster_backups(w->c)->n_runs, 0, "no date is made up");
	next_date();
	cr_assert_gt(cluster_backups(w->c)->n_runs, 0);
	assert_alerts(0);
}

Test(brain_backup_summary, each_target_gets_its_retention)
{
	Hv__BackupKeep keep = HV__BACKUP_KEEP__INIT, copies = HV__BACKUP_KEEP__INIT;
	Hv__BackupJobAdd job = job_of_all();

	with_target();
	target_add("cloud", "/srv/cloud", PASSWORD, 0);
	keep.hourly = 24;
	keep.time_zone = "Europe/Berlin";
	copies.monthly = 12;
	job.keep = &keep;
	job.copy_keep = &copies;
	job.copy_to = "cloud";
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	job_run("nightly");
	step_succeeds("web1");

	_cleanup_message_ Hv__BackupWork *commit = backup_work(w->c, step_of("web1"));
	step_succeeds("web1");
	_cleanup_message_ Hv__BackupWork *copy = backup_work(w->c, step_of("web1"));

	cr_assert(commit->keep->hourly == 24 && !commit->keep->monthly);
	cr_assert(copy->verb == VERB(COPY) && copy->keep->monthly == 12 && !copy->keep->hourly);
	cr_assert_str_eq(copy->keep->time_zone, "Europe/Berlin");
}

Test(brain_backup_summary, the_index_of_tags_finds_the_jobs_that_cover_a_vm)
{
	static char *const lists[] = {"", "a", "b", "a,b", "c"};
	const size_t count = ARRAY_SIZE(lists);
	unsigned covered = 0;

	with_job(SUMMARY(ALWAYS), "");
	for (size_t i = 0; i < count * count * count; i++) {
		Hv__BackupJobAdd job = job_of_all();
		_cleanup_(job_index_done) struct job_index index = {0};

		job.tags = lists[i % count];
		job.all = !*job.tags;
		job.excluded_tags = lists[i / count % count];
		job.excluded_vms = (char *[]){"db1"};
		job.n_excluded_vms = i % 2;
		SEND(BACKUP_JOB_ADD, backup_job_add, job);
		vm_set(w, "db1", "tags", i < count * count ? "none" : lists[i / count / count]);
		index = job_index_new(w->c);
		cr_expect_eq(job_index_covering(&index, vm(w, "db1")),
			     jobs_covering(w->c, vm(w, "db1")), "%zu", i);
		covered += jobs_covering(w->c, vm(w, "db1")) != 0;
	}
	cr_expect(covered > count && covered < count * count * count / 2, "%u", covered);
}

Test(brain_backup_summary, level_17_knows_none_of_it)
{
	Hv__BackupJobAdd job = job_of_all();
	Hv__Command sent = HV__COMMAND__INIT;

	w = world_of_level(3, 17);
	running_vm(w, "web1", 2);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	job.excluded_vms = (char *[]){"web1", "nobody"};
	job.n_excluded_vms = 2;
	job.summary = SUMMARY(ALWAYS);
	job.paused = true;
	sent.body_case = HV__COMMAND__BODY_BACKUP_JOB_ADD;
	sent.backup_job_add = &job;
	cr_assert_eq(backup_option_closed(w->c, &sent), GATE_BACKUP_JOBS);
	command(w, &sent);
	cr_assert(w->rc == HV_OK && !nightly()->paused && !nightly()->summary);
	cr_assert(backup_job_covers(nightly(), vm(w, "web1")));
	cr_assert_eq(command_closed(w->c, HV__COMMAND__BODY_BACKUP_JOB_SET), GATE_BACKUP_JOBS);
}

/* ---- the job's history */

static void assert_run(size_t age, const char *result, const char *text, const char *problem)
{
	_cleanup_message_ Hv__BackupJobInfo *info = MESSAGE_NEW(backup_job_info);

	view_job_runs(w->c, nightly(), info);
	cr_assert_gt(info->n_runs, age);
	cr_assert_str_eq(info->runs[age]->result, result);
	cr_assert_str_eq(info->runs[age]->text, text);
	cr_assert_str_eq(info->runs[age]->problem, problem);
}

Test(brain_backup_summary, runs_are_kept_also_without_summaries)
{
	with_job(SUMMARY(OFF), "");
	job_run("nightly");
	work_off(VERB(READ), "web1", "db1");
	assert_run(0, "running", "2 of 3 done, 1 failed", "web1: on host2: bad sector");
	work_off(VERB(READ), "", "");
	assert_alerts(1);
	job_run("nightly");
	work_off(VERB(READ), "", "");
	assert_run(0, "ok", "3 of 3 backed up", "");
	assert_run(1, "failed", "1 of 3 failed", "web1: on host2: bad sector");
	for (unsigned i = 0; i < BACKUP_JOB_HISTORY; i++)
		job_run("nightly");
	cr_assert_eq(nightly()->n_history, BACKUP_JOB_HISTORY);
	assert_run(1, "failed", "3 of 3 not backed up", "db1: it has not ended yet");
}

Test(brain_backup_summary, a_missing_copy_fails_the_run)
{
	with_job(SUMMARY(OFF), "cloud");
	job_run("nightly");
	work_off(VERB(COPY), "db1", "");
	cr_assert(nightly()->history[0].not_copied == 1 && nightly()->history[0].good == 2);
}

Test(brain_backup_summary, no_runs_are_kept_before_the_upgrade)
{
	w = world_of_level(1, 18);
	running_vm(w, "web1", 1);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	job_add("nightly", NULL, "daily", "", 0);
	job_run("nightly");
	cr_assert(!nightly()->n_history && !nightly()->summary_owed);
}

Test(brain_backup_summary, a_good_point_is_told_from_older_damaged_ones)
{
	hv_op_id id;

	with_target();
	job_add("nightly", NULL, "daily", "", 1);
	job_run("nightly");
	id = run_of("web1")->op;
	step_succeeds("web1");
	cr_assert_not(op(w, id)->flags & OP_F_POINT);
	step_succeeds("web1");
	store_configurations();
	answer_step(step_of("web1"), UNKNOWN, 1);
	cr_assert(op(w, id)->rc == HV_CORRUPT && (op(w, id)->flags & OP_F_POINT));
}
