/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The gates of level 10. While they are closed, the brain decides as release 0.9.0 does. */
#include "clusterd/requests/backup_gates.h"
#include "clusterd/requests/command.h"
#include "tests/unit/backup_world.h"

TestSuite(backup_gates, .fini = free_world);

#define CLOSED_AND_OPEN(name)                                                                      \
	static void name(bool open);                                                               \
	Test(backup_gates, name##_closed)                                                          \
	{                                                                                          \
		at_level(9);                                                                       \
		name(false);                                                                       \
	}                                                                                          \
	Test(backup_gates, name##_open)                                                            \
	{                                                                                          \
		at_level(10);                                                                      \
		name(true);                                                                        \
	}                                                                                          \
	static void name(bool open)

static void at_level(uint32_t level)
{
	w = world_of_level(3, level);
	running_vm(w, "web1", 2);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	cr_assert(w->rc == HV_OK && cluster_feature(w->c) == level);
}

static Hv__BackupJobAdd nightly(void)
{
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;

	job.name = "nightly";
	job.target = "nas";
	job.schedule = "daily";
	job.all = true;
	return job;
}

static void job_backs_up(Hv__BackupJobAdd *job)
{
	SEND(BACKUP_JOB_ADD, backup_job_add, *job);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	job_run("nightly");
	step_succeeds("web1");
	step_succeeds("web1");
}

/* ---- GATE_REPLACE */

/* `kind` "restore" makes the VM "copy"; the others are for web1. */
static void send_task(char *kind)
{
	Hv__Replacement replacement = HV__REPLACEMENT__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__Fill fill = HV__FILL__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	source.target = "nas";
	source.uuid = (char *)uuid_of("web1");
	source.point = "0123abcd";
	replacement.xml = add.xml = "<domain/>";
	fill.source = files.backup = &source;
	fill.folder = files.folder = "/srv/vms/new.hvm";
	files.replacement = strcmp(kind, "replace") == 0 ? &replacement : NULL;
	files.fill = strcmp(kind, "fill") == 0 ? &fill : NULL;
	files.instant = task.new_uuid = strcmp(kind, "restore") == 0;
	files.stop_first = true;
	add.name = "copy";
	add.uuid = (char *)uuid_of("copy");
	add.mem_mib = 64;
	add.vcpus = 1;
	task.name = files.instant ? "copy" : "web1";
	task.kind = kind;
	task.node = files.instant ? "host3" : "";
	task.create = files.instant ? &add : NULL;
	task.data = message_pack(&files.base);
	SEND(VM_TASK, vm_task, task);
	free(task.data.data);
}

CLOSED_AND_OPEN(a_restore_in_place)
{
	send_task("replace");
	cr_assert_eq(w->rc == HV_OK, open, "%s", w->text);
	cr_assert_eq(vm(w, "web1")->task != NULL, open);
}

CLOSED_AND_OPEN(a_fill_that_is_begun_again_and_abandoned)
{
	send_task("fill");
	cr_assert_eq(vm(w, "web1")->task != NULL, open, "%s", w->text);
	send_task("abandon");
	cr_assert_eq(w->rc == HV_OK, open, "%s", w->text);
}

CLOSED_AND_OPEN(a_restore_at_once)
{
	const struct vm *copy;

	send_task("restore");
	while ((copy = vm(w, "copy")) && copy->task && copy->task->provisional)
		result_of(w, running(w, OP_TASK_STEP, 0), HV_OK, ABSENT, "");
	cr_assert(copy, "%s", w->text);
	cr_assert_eq(copy->task != NULL, open);
	cr_assert_eq(copy->intent, open ? INTENT_STARTED : INTENT_STOPPED);
}

/* ---- GATE_BOOT_TEST */

CLOSED_AND_OPEN(a_test_boot_by_hand)
{
	upkeep(VERB(TEST), "web1", "", "0123abcd");
	cr_assert_eq(w->rc, open ? HV_OK : HV_BAD_INPUT);
	cr_assert_eq(run_of("web1") != NULL, open);
}

CLOSED_AND_OPEN(a_jobs_test_boot)
{
	Hv__BackupJobAdd job = nightly();

	job.test_days = 7;
	job.test_timeout_s = BOOT_TEST_TIMEOUT_MAX_S + 1;
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	cr_assert_eq(w->rc, open ? HV_BAD_INPUT : HV_OK);
	job.test_timeout_s = 60;
	job_backs_up(&job);
	cr_assert_eq(cluster_backup_job(w->c, "nightly")->test_timeout_s, open ? 60 : 0);
	cr_assert(open ? run_of("web1")->verb == VERB(TEST) : !run_of("web1"));
}

/* ---- GATE_BACKUP_COPY */

CLOSED_AND_OPEN(a_copy_by_hand)
{
	Hv__BackupUpkeep copy = HV__BACKUP_UPKEEP__INIT;

	target_add("cloud", "/srv/cloud", PASSWORD, 0);
	copy.verb = VERB(COPY);
	copy.name = "web1";
	copy.target = "nas";
	copy.copy_to = "cloud";
	SEND(BACKUP_UPKEEP, backup_upkeep, copy);
	cr_assert_eq(w->rc, open ? HV_OK : HV_BAD_INPUT);
	cr_assert_eq(run_of("web1") != NULL, open);
}

CLOSED_AND_OPEN(a_jobs_copy_and_the_configuration)
{
	Hv__BackupJobAdd job = nightly();

	job.copy_to = "cloud";
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	cr_assert_eq(w->rc, open ? HV_NOT_FOUND : HV_OK);
	target_add("cloud", "/srv/cloud", PASSWORD, 0);
	job_backs_up(&job);
	cr_assert(open ? run_of("web1")->verb == VERB(COPY) : !run_of("web1"));
	cr_assert_eq(cluster_backup_run(w->c, CONFIGURATION_UUID) != NULL, open);
	cr_assert_eq(cluster_backup_target(w->c, "nas")->configuration_due, open);
	target_remove("cloud");
	cr_assert_eq(w->rc, open ? HV_REFUSED : HV_OK);
}

CLOSED_AND_OPEN(a_targets_former_id)
{
	_cleanup_message_ Hv__BackupTargetAdd *add =
	    backup_target_command(cluster_backup_target(w->c, "nas"));

	message_set(&add->target->writer, "f0e1");
	add->takes_writer = true;
	SEND(BACKUP_TARGET_ADD, backup_target_add, *add);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_eq(strcmp(cluster_backup_target(w->c, "nas")->writer, "f0e1") == 0, open);
	backup("web1");
	SEND(BACKUP_TARGET_ADD, backup_target_add, *add);
	cr_assert_eq(w->rc, open ? HV_REFUSED : HV_OK);
}

/* ---- GATE_BACKUP_CARE, and the attribute freeze */

CLOSED_AND_OPEN(a_full_backup)
{
	Hv__VmBackup full = HV__VM_BACKUP__INIT;

	full.name = "web1";
	full.full = true;
	SEND(VM_BACKUP, vm_backup, full);
	cr_assert_eq(run_of("web1")->full, open);
}

CLOSED_AND_OPEN(a_backup_of_a_vm_that_does_not_start)
{
	vm_stop(w, "web1", false);
	all_succeed(w);
	vm_start(w, "web1", "");
	while (vm(w, "web1")->state == VM_STARTING)
		result(w, "web1", HV_FAILED, ABSENT);
	cr_assert(vm(w, "web1")->state == VM_FAILED && !vm(w, "web1")->given_up);
	backup("web1");
	cr_assert_eq(step_of("web1") != NULL, open);
}

CLOSED_AND_OPEN(a_failed_freeze)
{
	freeze_fails = true;
	backup("web1");
	step_succeeds("web1");
	cr_assert_eq(run_of("web1")->freeze_failed, open);
	step_succeeds("web1");
	cr_assert_eq(journal_has(w, "vm web1", "backup", "not frozen"), open);
	cr_assert_eq(record_of("web1")->outcome, open ? BACKUP_WARNING : BACKUP_OK);
	vm_set(w, "web1", "freeze", "off");
	cr_assert_eq(vm(w, "web1")->never_frozen, open);
	cr_assert_str_eq(w->hint, open ? "" : "hvcluster upgrade");
}

Test(backup_gates, the_point_of_a_damaged_disk_warns_from_level_19)
{
	disk_damaged = true;
	for (uint32_t level = 18; level <= 19; level++) {
		if (w)
			world_free(w);
		at_level(level);
		backup("web1");
		step_succeeds("web1");
		step_succeeds("web1");
		cr_assert_eq(journal_has(w, "vm web1", "backup", "disk damaged"), level == 19);
		cr_assert_eq(record_of("web1")->outcome, level == 19 ? BACKUP_WARNING : BACKUP_OK);
	}
}

CLOSED_AND_OPEN(a_point_without_disks)
{
	vm_set(w, "web1", "backup_skip", "vda");
	backup("web1");
	step_succeeds("web1");
	step_succeeds("web1");
	cr_assert_eq(record_of("web1")->outcome, open ? BACKUP_WARNING : BACKUP_OK);
}

CLOSED_AND_OPEN(a_commit_that_finds_damage)
{
	Hv__BackupResult found = HV__BACKUP_RESULT__INIT;
	Hv__BackupPoint point = HV__BACKUP_POINT__INIT;

	backup("web1");
	step_succeeds("web1");
	point.id = "0123abcd";
	found.point = &point;
	found.found_damage = true;
	answer_with(step_of("web1"), UNKNOWN, &found);
	cr_assert(open ? run_of("web1")->verb == VERB(VERIFY) : !run_of("web1"));
}

/* ---- clusterd, which must not propose an option that the brain would ignore */

static void expect_gate(Hv__Command *cmd, enum gate gate, bool open)
{
	struct command_plan plan;

	cr_assert_eq(backup_option_closed(w->c, cmd), open ? GATE_NONE : gate);
	if (open || gate == GATE_NONE)
		return;
	cr_assert_eq(command_prepare(w->c, cmd, &plan), HV_REFUSED);
	cr_assert_str_eq(plan.hint, "hvcluster upgrade");
	cr_assert(strstr(plan.text, gate_what(gate)) && strstr(plan.text, "needs level 10"));
	command_plan_done(&plan);
}

/* `...` sets members of the command's body `m`. */
#define EXPECT_GATE(gate, BODY, member, ...)                                                       \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
		__typeof__(*cmd.member) m;                                                         \
                                                                                                   \
		hv__##member##__init(&m);                                                          \
		__VA_ARGS__;                                                                       \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = &m;                                                                   \
		expect_gate(&cmd, GATE_##gate, open);                                              \
	} while (0)

CLOSED_AND_OPEN(clusterd_refuses_each_new_option)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;
	ProtobufCBinaryData instant;

	files.instant = true;
	instant = message_pack(&files.base);
	EXPECT_GATE(REPLACE, VM_TASK, vm_task, m.kind = "restore", m.data = instant);
	EXPECT_GATE(REPLACE, VM_TASK, vm_task, m.kind = "replace");
	EXPECT_GATE(REPLACE, VM_TASK, vm_task, m.kind = "fill");
	EXPECT_GATE(REPLACE, VM_TASK, vm_task, m.kind = "abandon");
	EXPECT_GATE(BOOT_TEST, BACKUP_JOB_ADD, backup_job_add, m.test_days = 1);
	EXPECT_GATE(BOOT_TEST, BACKUP_JOB_ADD, backup_job_add, m.test_timeout_s = 1);
	EXPECT_GATE(BOOT_TEST, BACKUP_UPKEEP, backup_upkeep, m.verb = VERB(TEST));
	EXPECT_GATE(BACKUP_COPY, BACKUP_JOB_ADD, backup_job_add, m.copy_to = "cloud");
	EXPECT_GATE(BACKUP_COPY, BACKUP_UPKEEP, backup_upkeep, m.verb = VERB(COPY));
	EXPECT_GATE(BACKUP_COPY, BACKUP_TARGET_ADD, backup_target_add, m.takes_writer = true);
	EXPECT_GATE(BACKUP_CARE, VM_BACKUP, vm_backup, m.full = true);
	EXPECT_GATE(NONE, VM_TASK, vm_task, m.kind = "restore");
	EXPECT_GATE(NONE, BACKUP_JOB_ADD, backup_job_add, m.verify_days = 1);
	EXPECT_GATE(NONE, BACKUP_UPKEEP, backup_upkeep, m.verb = VERB(VERIFY));
	EXPECT_GATE(NONE, BACKUP_TARGET_ADD, backup_target_add, m.parallel = 1);
	EXPECT_GATE(NONE, VM_BACKUP, vm_backup, m.name = "web1");
	free(instant.data);
}

/* ---- GATE_RESTORE_PLACES */

static enum gate gate_for(Hv__VmFiles *files)
{
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	enum gate gate;

	task.kind = "restore";
	task.data = message_pack(&files->base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	gate = backup_option_closed(w->c, &cmd);
	free(task.data.data);
	return gate;
}

static void new_fields_meet(uint32_t level, enum gate gate)
{
	Hv__NewFile disk = HV__NEW_FILE__INIT, *disks[] = {&disk};
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;

	at_level(level);
	files.backup = &source;
	files.files = disks;
	files.n_files = 1;
	cr_assert_eq(gate_for(&files), GATE_NONE);
	disk.folder = "/srv/big/web1-0.hvm";
	cr_assert_eq(gate_for(&files), gate);
	disk.folder = "";
	source.bytes_per_s = 1;
	cr_assert_eq(gate_for(&files), gate);
	source.bytes_per_s = 0;
	files.restore_run = "run";
	cr_assert_eq(gate_for(&files), gate);
}

Test(backup_gates, restore_places_closed)
{
	new_fields_meet(17, GATE_RESTORE_PLACES);
}

Test(backup_gates, restore_places_open)
{
	new_fields_meet(18, GATE_NONE);
}
