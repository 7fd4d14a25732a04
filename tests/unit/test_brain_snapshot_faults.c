/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The task "snapshot" meets a failed step, a pause or a dead host: BEFORE / EVENT / AFTER. */
#include "clusterd/requests/task_prepare.h"
#include "clusterd/jobs/vm_job.h"
#include "proto/change.pb-c.h"
#include "tests/unit/snapshot_world.h"

TestSuite(brain_snapshot_faults, .fini = free_world);

static void step_fails(enum hv_rc rc, const char *text)
{
	result_of(w, running(w, OP_TASK_STEP, 0), rc, db()->node ? RUNNING : ABSENT, text);
}

static hv_op_id delete_b_until_the_commit(void)
{
	hv_op_id id = ask(ACTION(DELETE), "b")->id;

	inspected(WHOLE, "/2");
	succeed(NULL);
	assert_step("remove");
	succeed(NULL);
	assert_step("commit");
	return id;
}

/* QEMU goes on writing to /2, although the definition names the new overlay above it. */
Test(brain_snapshot_faults, a_failed_snapshot_is_undone_before_an_unfinished_merge_goes_on)
{
	static const char files[] = "/a.xml /0 /1:/0 /2:/1";
	_cleanup_message_ Hv__SnapshotTask *d = NULL;

	running_db();
	delete_b_until_the_commit();
	step_fails(HV_IO, "full");
	finish();
	cr_assert(snapshot_cleanup_due(&db()->snapshots));

	ask(ACTION(CREATE), "c");
	inspected(files, "/2");
	assert_step("prepare");
	succeed(NULL);
	assert_step("take");
	result_of(w, running(w, OP_TASK_STEP, 0), HV_FAILED, RUNNING, "no");
	assert_step("commit");
	d = data();
	cr_assert_str_eq(d->disks[0]->image, "/2");
	finish();
	cr_assert(file("/1")->attached && !snapshot_cleanup_due(&db()->snapshots));
}

static enum hv_rc prepare_create(void)
{
	_cleanup_message_ Hv__VmTask *task = MESSAGE_NEW(vm_task);
	struct command_plan plan = {0};
	enum hv_rc rc;

	message_set(&task->name, "db");
	message_set(&task->kind, "snapshot");
	rc = task_prepare(w->c, task, &plan);
	cr_assert(rc == HV_OK || strstr(plan.text, "'hvcluster vm snapshot merge db --wait'"));
	command_plan_done(&plan);
	return rc;
}

Test(brain_snapshot_faults, level_4_takes_no_snapshot_beside_an_unfinished_merge)
{
	restore(4);
	vm_start(w, "db", "");
	all_succeed(w);
	cr_assert_eq(prepare_create(), HV_OK);
	ask(ACTION(DELETE), "a");
	inspected(WHOLE, "/2");
	succeed(NULL);
	assert_step("commit");
	step_fails(HV_IO, "full");
	succeed(NULL);
	cr_assert_null(db()->task, "level 4 has no review");
	cr_assert_eq(prepare_create(), HV_REFUSED);
	ask(ACTION(MERGE), "");
	inspected(WHOLE, "/2");
	finish();
	cr_assert_eq(prepare_create(), HV_OK);
}

/* ---- reviews */

Test(brain_snapshot_faults, a_failed_step_is_followed_by_a_comparison)
{
	hv_op_id id;

	running_db();
	id = delete_b_until_the_commit();
	step_fails(HV_IO, "full");
	succeed(NULL);
	assert_step("review");
	inspected("/0 /1:/0 /2:/1", "/2");
	cr_assert_eq(op(w, id)->rc, HV_IO);
	cr_assert_str_eq(op(w, id)->text,
			 "full; besides, /a.xml of snapshot 'a' is missing: put the files back, "
			 "or: hvcluster vm snapshot merge db --wait");
	cr_assert(journal_has(w, "vm db", "snapshots", "not as recorded"));
	cr_assert_eq(db()->snapshots.n_items, 1, "no snapshot is given up unasked");
}

static hv_op_id detach(void)
{
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	hv_op_id id;

	change.verb = "disk remove";
	change.skip_hosts = true;
	id = begin("change", &change.base)->id;
	succeed(NULL);
	succeed(NULL);
	assert_step("review");
	return id;
}

Test(brain_snapshot_faults, a_detach_is_followed_by_a_comparison_that_cannot_fail_it)
{
	hv_op_id id;

	running_db();
	id = detach();
	inspected(WHOLE, NULL);
	cr_assert(!db()->task && op(w, id)->rc == HV_OK && !op(w, id)->text);
	id = detach();
	inspected("/b.xml /0 /1:/0 /2:/1", NULL);
	cr_assert(op(w, id)->rc == HV_OK && strstr(op(w, id)->text, "/a.xml of snapshot 'a'"));
	id = detach();
	step_fails(HV_TIMEOUT, "the storage does not answer");
	cr_assert(op(w, id)->rc == HV_OK && strstr(op(w, id)->text, "hvcluster check"));
}

/* ---- hints */

/* The second disk is lost, and the first is back on /1 because b was deleted from it by hand. */
Test(brain_snapshot_faults, the_hints_for_a_lost_disk_beside_a_moved_one_lead_to_a_revert)
{
	static const char files[] = "/a.xml /0 /1:/0 /d0";
	hv_op_id id;

	with_data = true;
	started_with(WHOLE " /d0 /d1:/d0");
	vm_stop(w, "db", true);
	all_succeed(w);
	id = ask(ACTION(REVERT), "a")->id;
	inspected(files, "/2");
	cr_assert(strstr(op(w, id)->text, "snapshot merge db"), "%s", op(w, id)->text);
	id = ask(ACTION(MERGE), "")->id;
	inspected(files, "/2");
	cr_assert(db()->task, "%s", op(w, id)->text);
	assert_step("repoint");
	succeed(NULL);
	inspected(files, "/1");
	cr_assert(strstr(op(w, id)->text, "snapshot revert db a"), "%s", op(w, id)->text);
	id = ask(ACTION(REVERT), "a")->id;
	inspected(files, "/1");
	finish();
	cr_assert_eq(op(w, id)->rc, HV_OK, "%s", op(w, id)->text);
}

static void expect_remedy(const char *files, const char *words)
{
	_cleanup_message_ Hv__SnapshotSurvey *s = snapshot_survey_new(&db()->snapshots);
	_cleanup_verdict_ struct snapshot_verdict v = {0};
	_cleanup_free_ char *remedy = NULL;

	survey(s, files, "/2");
	snapshot_compare(db(), s, &v);
	cr_assert(snapshot_finding(db(), &v, &remedy));
	cr_assert(remedy && strstr(remedy, words), "%s: %s", files, remedy);
}

Test(brain_snapshot_faults, check_names_no_command_that_would_be_refused)
{
	restore(HV_LEVEL);
	expect_remedy("/a.xml /b.xml /0 /1:/0", "vm start db");
	vm_start(w, "db", "");
	inspected(WHOLE, "/2");
	all_succeed(w);
	vm_stop(w, "db", true);
	all_succeed(w);
	expect_remedy("/a.xml /b.xml /0 /1:/0", "snapshot revert db b");
	expect_remedy("/b.xml /0 /1:/0", "snapshot merge db");
	expect_remedy("/a.xml /b.xml /0 /1:/0 /3:/0", "snapshot merge db");
}

/* ---- pauses and locks */

static bool no_xml(const struct vm *vm, char **ret, size_t *ret_len, char **ret_why)
{
	return false;
}

static bool step_wants_pause(void)
{
	_cleanup_(vm_job_task_freep) Hv__HvTask *task =
	    vm_job_task(w->c, running(w, OP_TASK_STEP, 0), no_xml);

	return task->want_paused;
}

static void succeed_until(const char *step)
{
	while (!is_at(step))
		succeed(NULL);
}

static void succeed_paused(void)
{
	result_of(w, running(w, OP_TASK_STEP, 0), HV_OK, PAUSED, "");
}

Test(brain_snapshot_faults, a_pause_from_outside_is_kept_but_not_restored)
{
	running_db();
	delete_b_until_the_commit();
	observed(w, db()->node, "db", PAUSED, HV__CAUSE__CAUSE_NONE);
	cr_assert_not(step_wants_pause(), "somebody may have resumed the guest by now");
	succeed_paused();
	assert_step("pivot");
	cr_assert(step_wants_pause());
}

Test(brain_snapshot_faults, a_pause_from_outside_after_a_pivot_is_not_the_tasks)
{
	with_data = true;
	started_with(WHOLE " /d0 /d1:/d0");
	all_succeed(w);
	ask(ACTION(DELETE_ALL), "");
	inspected(WHOLE " /d0 /d1:/d0", "/2");
	succeed_until("snapshot-resume");
	succeed_until("snapshot-commit");
	succeed_paused();
	assert_step("pivot");
	succeed_paused();
	assert_step("resume");
	cr_assert(step_wants_pause());
}

Test(brain_snapshot_faults, a_vm_whose_host_died_in_a_merge_waits_for_the_lock)
{
	running_db();
	delete_b_until_the_commit();
	cr_assert_eq(db()->node, 1);
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	for (int i = 0; i < 45; i++) {
		result(w, "db", HV_BUSY, ABSENT);
		cr_assert(db()->state == VM_STARTING && !db()->attempts && !db()->task->step_op);
		tick(w, 2000);
	}
	finish();
	cr_assert(db()->state == VM_RUNNING && file("/1")->attached);
}

Test(brain_snapshot_faults, the_start_of_a_revert_waits_for_the_lock)
{
	hv_op_id id;

	running_db();
	id = ask(ACTION(REVERT), "a")->id;
	inspected(WHOLE, "/2");
	succeed(NULL);
	assert_step("branch");
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	succeed(NULL);
	succeed(NULL);
	for (int i = 0; i < 45; i++) {
		result(w, "db", HV_BUSY, ABSENT);
		assert_step("start");
		tick(w, 2000);
	}
	finish();
	cr_assert(db()->state == VM_RUNNING && op(w, id)->rc == HV_OK);
}
