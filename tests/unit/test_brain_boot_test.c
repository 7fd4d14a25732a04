/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Test boots of backups: BEFORE / EVENT / AFTER. web1 has 512 MiB, and runs on host2. */
#include "tests/unit/backup_world.h"

#include "base/duration.h"

#define OUTCOME(name) HV__BOOT_TEST__OUTCOME__##name

TestSuite(brain_boot_test, .init = with_target, .fini = free_world);

static hv_op_id test_boot(char *name)
{
	return upkeep(VERB(TEST), name, "", "");
}

static const struct boot_test *latest(void)
{
	return &vm(w, "web1")->backup.test;
}

static void host_says(const char *name, Hv__BootTest__Outcome outcome, uint64_t memory_mib)
{
	const struct operation *o = step_of(name);
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;
	Hv__StepResult data = HV__STEP_RESULT__INIT;
	Hv__BootTest test = HV__BOOT_TEST__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cr_assert(o && run_of(name)->verb == VERB(TEST), "no test was sent");
	test.outcome = outcome;
	test.point = "0123abcd";
	test.seconds = 12;
	test.memory_mib = memory_mib;
	test.mime_type = "image/png";
	result.test = &test;
	data.data = message_pack(&result.base);
	r.op = o->id;
	r.attempt = o->attempt;
	r.node = o->node;
	r.text = "said the host";
	r.step = &data;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
	free(data.data.data);
}

static void fill(const char *name, const char *host, uint64_t mib)
{
	vm_add(w, name, mib, 0, false);
	vm_start(w, name, host);
	result(w, name, HV_OK, RUNNING);
}

/* Runs the job up to the step that follows the COMMIT of web1. */
static void job_backs_up(uint32_t verify_days)
{
	Hv__BackupJobAdd add = HV__BACKUP_JOB_ADD__INIT;

	add.name = "nightly";
	add.vms = (char *[]){"web1"};
	add.n_vms = 1;
	add.schedule = "daily";
	add.verify_days = verify_days;
	add.test_days = 7;
	add.test_timeout_s = 90;
	SEND(BACKUP_JOB_ADD, backup_job_add, add);
	job_run("nightly");
	step_succeeds("web1");
	step_succeeds("web1");
}

Test(brain_boot_test, a_pass_is_recorded_until_its_target_goes)
{
	hv_op_id id = test_boot("web1");

	assert_step("web1", TEST, 1);
	cr_assert(run_of("web1")->test_mib == 512 && run_of("web1")->test_timeout_s == 300);
	host_says("web1", OUTCOME(PASSED), 512);
	cr_assert(!run_of("web1") && op(w, id)->rc == HV_OK);
	cr_assert(latest()->outcome == OUTCOME(PASSED) && latest()->seconds == 12);
	cr_assert(latest()->screenshot && latest()->ended_s == now_s());
	target_remove("nas");
	cr_assert_eq(latest()->outcome, OUTCOME(NONE));
}

Test(brain_boot_test, a_silent_agent_fails_the_test_and_not_the_backup)
{
	hv_op_id id = test_boot("web1");

	host_says("web1", OUTCOME(NO_ANSWER), 512);
	cr_assert(op(w, id)->rc == HV_FAILED && !record_of("web1"));
	cr_assert(journal_has(w, "vm web1", "test boot", "no-answer"));
}

Test(brain_boot_test, each_host_is_tried_before_a_point_counts_as_not_starting)
{
	test_boot("web1");
	host_says("web1", OUTCOME(NOT_STARTED), 512);
	assert_step("web1", TEST, 3);
	step_ends("web1", HV_NO_CAPACITY);
	assert_step("web1", TEST, 2);
	host_says("web1", OUTCOME(NOT_STARTED), 512);
	cr_assert(!run_of("web1") && latest()->outcome == OUTCOME(NOT_STARTED));
}

Test(brain_boot_test, a_point_with_more_memory_goes_where_that_fits)
{
	fill("big1", "host1", 7000);
	test_boot("web1");
	host_says("web1", OUTCOME(NOT_TESTED), 8000);
	assert_step("web1", TEST, 3);
	host_says("web1", OUTCOME(NOT_TESTED), 9000);
	cr_assert(!run_of("web1") && latest()->outcome == OUTCOME(NOT_TESTED));
	cr_assert(strstr(latest()->text, "9000 MiB"), "%s", latest()->text);
}

Test(brain_boot_test, a_host_that_asks_for_no_more_memory_is_not_asked_for_ever)
{
	hv_op_id id = test_boot("web1");

	host_says("web1", OUTCOME(NOT_TESTED), 512);
	cr_assert(!run_of("web1") && op(w, id)->rc == HV_PROTOCOL);
}

Test(brain_boot_test, without_room_on_an_allowed_host_it_is_refused)
{
	rule_add(w, "licence", HV__RULE_KIND__RULE_NODES, "web1", "host2", true);
	fill("big1", "host2", 7500);
	test_boot("web1");
	cr_assert(w->rc == HV_NO_CAPACITY && !run_of("web1"), "%s", w->text);
}

Test(brain_boot_test, a_host_runs_one_test_at_a_time)
{
	running_vm(w, "web2", 2);
	node_drain(w, "host1");
	node_drain(w, "host3");
	test_boot("web1");
	test_boot("web2");
	cr_assert(run_of("web2") && !step_of("web2"));
	host_says("web1", OUTCOME(UNCONFIRMED), 512);
	assert_step("web2", TEST, 2);
}

Test(brain_boot_test, a_failover_takes_its_memory_at_once)
{
	fill("big1", "host3", 8000);
	test_boot("web1");
	assert_step("web1", TEST, 1);
	view(w, "1 2", "", false);
	fence_result(w, 3, HV_OK);
	assert_vm(w, "big1", VM_STARTING, 1);
	cr_assert(step_of("web1")->cancel);
	step_ends("web1", HV_CANCELLED);
	tick(w, 5000);
	assert_step("web1", TEST, 2);
}

Test(brain_boot_test, it_gives_way_to_a_migration)
{
	test_boot("web1");
	vm_migrate(w, "web1", "host1");
	cr_assert(vm(w, "web1")->state == VM_MIGRATING && step_of("web1")->cancel);
}

Test(brain_boot_test, a_job_tests_after_its_verification_and_every_so_many_days)
{
	job_backs_up(1);
	assert_step("web1", VERIFY, 2);
	step_succeeds("web1");
	cr_assert_eq(run_of("web1")->test_timeout_s, 90);
	host_says("web1", OUTCOME(NO_ANSWER), 512);
	cr_assert_eq(record_of("web1")->outcome, BACKUP_OK);
	tick(w, 6 * DAY_MS);
	job_backs_up(0);
	cr_assert(!run_of("web1"));
	tick(w, DAY_MS);
	job_backs_up(0);
	host_says("web1", OUTCOME(PASSED), 512);
}

Test(brain_boot_test, a_test_that_could_not_be_made_follows_the_next_backup)
{
	job_backs_up(0);
	host_says("web1", OUTCOME(NOT_TESTED), 9000);
	job_backs_up(0);
	host_says("web1", OUTCOME(PASSED), 512);
}

Test(brain_boot_test, a_waiting_test_does_not_hold_up_the_next_backup)
{
	job_backs_up(0);
	step_ends("web1", HV_TRY_AGAIN);
	job_run("nightly");
	assert_step("web1", READ, 2);
	cr_assert_eq(latest()->outcome, OUTCOME(NONE));
}
