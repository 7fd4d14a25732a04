/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Second copies, and the configuration on the targets: BEFORE / EVENT / AFTER. */
#include "clusterd/jobs/backup_work.h"
#include "tests/unit/backup_world.h"
#include "tests/unit/longest.h"
#include "base/duration.h"

TestSuite(brain_backup_copy, .fini = free_world);

static const char *failure = "away"; /* of fails_for_good() */

static void copying_job(char *to, uint32_t verify_days)
{
	Hv__BackupJobAdd add = HV__BACKUP_JOB_ADD__INIT;
	Hv__BackupKeep keep = HV__BACKUP_KEEP__INIT;

	keep.daily = 7;
	add.name = "nightly";
	add.target = "nas";
	add.copy_to = to;
	add.all = true;
	add.schedule = "daily";
	add.keep = &keep;
	add.verify_days = verify_days;
	SEND(BACKUP_JOB_ADD, backup_job_add, add);
}

static void add_copies(uint32_t verify_days)
{
	set(w, "fence_test_interval_s", "0");
	target_add("cloud", "/srv/cloud", "another password", 1);
	copying_job("cloud", verify_days);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void with_copies(uint32_t verify_days)
{
	with_target();
	add_copies(verify_days);
}

/* From the next level on, a verification waits for its turn (waiting.h). */
static void with_copies_at_level_17(uint32_t verify_days)
{
	w = world_of_level(3, 17);
	running_vm(w, "web1", 2);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	add_copies(verify_days);
}

static void copy_by_hand(char *from, char *to, char *point)
{
	Hv__BackupUpkeep u = HV__BACKUP_UPKEEP__INIT;

	u.verb = VERB(COPY);
	u.name = "web1";
	u.target = from;
	u.copy_to = to;
	u.point = point;
	SEND(BACKUP_UPKEEP, backup_upkeep, u);
}

static const struct backup_run *storing(void)
{
	return cluster_backup_run(w->c, CONFIGURATION_UUID);
}

static void next_night(void)
{
	const struct backup_job *job = cluster_backup_job(w->c, "nightly");
	Hv__BackupDue due = HV__BACKUP_DUE__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	due.job = "nightly";
	due.schedule = "daily";
	due.time_zone = "UTC";
	due.after_s = job->after_s;
	due.due_s = (job->after_s / DAY_S + 1) * DAY_S;
	ev.body_case = HV__EVENT__BODY_BACKUP_DUE;
	ev.backup_due = &due;
	step(w, &ev, 1);
	tick(w, due.due_s * 1000 - world_wall_ms(w, 0));
	store_configurations();
}

static void backed_up(const char *name)
{
	cr_assert(run_of(name) && run_of(name)->verb == VERB(READ));
	step_succeeds(name);
	step_succeeds(name);
}

static void fails_for_good(const char *uuid)
{
	for (int i = 0; i < 3; i++) {
		if (i)
			tick_due(w);
		result_of(w, op(w, cluster_backup_run(w->c, uuid)->step_op), HV_IO, UNKNOWN,
			  failure);
	}
}

static const struct backup_record *copy_record(void)
{
	return backup_record_find(vm(w, "web1"), "cloud");
}

Test(brain_backup_copy, a_copy_follows_the_backup_with_both_targets_and_the_retention)
{
	_cleanup_message_ Hv__BackupWork *work = NULL;

	with_copies(0);
	next_night();
	backed_up("web1");
	assert_step("web1", COPY, 2);
	work = backup_work(w->c, step_of("web1"));
	cr_assert_str_eq(work->source->password, PASSWORD);
	cr_assert_str_eq(work->target->password, "another password");
	cr_assert_eq(work->keep->daily, 7);
	vm_migrate(w, "web1", "host3");
	assert_step("web1", COPY, 2); /* it does not touch the VM */
	step_succeeds("web1");
	cr_assert(!run_of("web1") && !vm(w, "web1")->backup.copy_unmet);
	cr_assert(copy_record()->copy_outcome == BACKUP_OK && copy_record()->good_s == now_s());
}

Test(brain_backup_copy, a_failed_copy_leaves_the_backup_good_and_becomes_overdue)
{
	with_copies(0);
	next_night();
	backed_up("web1");
	fails_for_good(uuid_of("web1"));
	cr_assert(journal_has(w, "vm web1", "backup copy", "failed"));
	cr_assert(record_of("web1")->outcome == BACKUP_OK &&
		  copy_record()->outcome == BACKUP_NOT_TRIED);
	cr_assert_eq(copy_record()->copy_outcome, BACKUP_FAILED);
	next_night();
	cr_assert(journal_has(w, "backup job nightly", "copy", "overdue"));
	cr_assert(vm(w, "web1")->backup.copy_overdue && !vm(w, "web1")->backup.overdue);

	/* The copy catches up, though this night's backup fails. */
	fails_for_good(uuid_of("web1"));
	assert_step("web1", COPY, 2);
	step_succeeds("web1");
	cr_assert(record_of("web1")->outcome == BACKUP_FAILED &&
		  !vm(w, "web1")->backup.copy_overdue);
	next_night();
	cr_assert(vm(w, "web1")->backup.overdue && !vm(w, "web1")->backup.copy_overdue);
}

Test(brain_backup_copy, a_slow_copy_gives_way_to_the_next_backup_and_goes_on)
{
	with_copies(0);
	next_night();
	backed_up("web1");
	next_night();
	cr_assert(step_of("web1")->cancel && run_of("web1")->verb == VERB(COPY));
	step_ends("web1", HV_CANCELLED);
	backed_up("web1");
	assert_step("web1", COPY, 2);
	cr_assert(!journal_has(w, "vm web1", "backup copy", "failed"));
}

Test(brain_backup_copy, copies_keep_their_targets_limit_and_hold_up_no_backup)
{
	static char *const names[] = {"db1", "db2", "db3", "db4", "db5", "db6", "web1"};
	const struct backups *b;
	unsigned copies = 0;

	with_copies(0);
	set(w, "backup_parallel", "1");
	for (size_t i = 0; i + 1 < ARRAY_SIZE(names); i++)
		vm_add(w, names[i], 64, 0, false);
	next_night();
	b = cluster_backups(w->c);
	for (size_t round = 0; round < 2 * ARRAY_SIZE(names); round++)
		for (size_t i = 0; i < ARRAY_SIZE(names); i++)
			if (step_of(names[i]) && !run_of(names[i])->source)
				step_succeeds(names[i]);
	cr_assert(!b->queue.count && b->n_runs == 1 && b->copies.count == ARRAY_SIZE(names) - 1);
	for (; b->n_runs == 1; copies++)
		answer_step(op(w, b->runs->step_op), UNKNOWN, 0);
	cr_assert(copies == ARRAY_SIZE(names) && !b->n_runs);
}

Test(brain_backup_copy, a_copy_on_the_vms_host_leaves_its_place_to_a_backup)
{
	with_copies(0);
	set(w, "backup_parallel", "1");
	copy_by_hand("nas", "cloud", "");
	assert_step("web1", COPY, 2);
	vm_add(w, "db1", 64, 0, false);
	vm_start(w, "db1", "host2");
	all_succeed(w);
	job_run("nightly");
	assert_step("db1", READ, 2);
}

Test(brain_backup_copy, the_copy_is_verified_too)
{
	with_copies_at_level_17(7);
	next_night();
	backed_up("web1");
	step_succeeds("web1");
	step_succeeds("web1");
	assert_step("web1", VERIFY, 2);
	cr_assert_str_eq(run_of("web1")->target, "cloud");
	fails_for_good(uuid_of("web1"));
	cr_assert(copy_record()->copy_outcome == BACKUP_FAILED &&
		  copy_record()->outcome == BACKUP_NOT_TRIED);
}

/* Ends with the verification of the copy at work. */
static void backed_up_and_copied(void)
{
	backed_up("web1");
	if (!run_of("web1")->source)
		step_succeeds("web1"); /* the first target's verification */
	assert_step("web1", COPY, 2);
	step_succeeds("web1");
	assert_step("web1", VERIFY, 2);
}

static void verification_gives_way(void)
{
	next_night();
	cr_assert(step_of("web1")->cancel);
	step_ends("web1", HV_CANCELLED);
	assert_step("web1", READ, 2);
}

Test(brain_backup_copy, a_slow_verification_gives_way_and_fails_if_it_never_ends)
{
	with_copies_at_level_17(7);
	next_night();
	backed_up_and_copied();
	verification_gives_way();
	cr_assert(!journal_has(w, "vm web1", "backup copy", "failed"), "once is no failure");
	backed_up_and_copied();
	verification_gives_way();
	cr_assert(journal_has(w, "vm web1", "backup copy", "failed"));
	backed_up_and_copied();
	cr_assert_eq(copy_record()->copy_outcome, BACKUP_FAILED, "the good copy does not hide it");
	cr_assert(!vm(w, "web1")->backup.copy_unmet && record_of("web1")->outcome == BACKUP_OK);
	step_succeeds("web1");
	cr_assert(copy_record()->copy_outcome == BACKUP_OK && copy_record()->verified_s);
}

Test(brain_backup_copy, verifications_follow_the_copy_and_outlast_the_next_backup)
{
	with_copies(7);
	next_night();
	backed_up_and_copied();
	step_succeeds("web1"); /* the first target's verification */
	cr_assert(record_of("web1")->verified_s && run_of("web1")->source);
	for (int night = 0; night < 3; night++) {
		verification_gives_way();
		tick(w, 60000);
		backed_up_and_copied();
		cr_assert(run_of("web1")->source && !cluster_backups(w->c)->n_waiting);
		cr_assert(copy_record()->copy_outcome == BACKUP_OK && !copy_record()->verified_s);
	}
	step_succeeds("web1");
	cr_assert(copy_record()->verified_s && !run_of("web1"));
}

static void verification_fails_at_length(void)
{
	failure = longest_text();
	with_copies(7);
	next_night();
	backed_up_and_copied();
	step_succeeds("web1"); /* the first target's verification */
	fails_for_good(uuid_of("web1"));
	cr_assert_eq(copy_record()->copy_outcome, BACKUP_FAILED);
	next_night();
}

Test(brain_backup_copy, a_good_copy_hides_no_failed_verification_of_any_length)
{
	verification_fails_at_length();
	backed_up_and_copied();
	cr_assert_eq(copy_record()->copy_outcome, BACKUP_FAILED);
	step_succeeds("web1");
	cr_assert_eq(copy_record()->copy_outcome, BACKUP_OK);
}

Test(brain_backup_copy, of_a_failed_verification_and_a_failed_copy_neither_mends_the_other)
{
	Hv__BackupUpkeep verify = HV__BACKUP_UPKEEP__INIT;

	verification_fails_at_length();
	backed_up("web1");
	fails_for_good(uuid_of("web1"));
	next_night();
	backed_up_and_copied();
	cr_assert(run_of("web1")->source && !copy_record()->verified_s, "it is verified again");
	fails_for_good(uuid_of("web1"));

	next_night();
	backed_up("web1");
	fails_for_good(uuid_of("web1"));
	verify.verb = VERB(VERIFY);
	verify.name = "web1";
	verify.target = "cloud";
	SEND(BACKUP_UPKEEP, backup_upkeep, verify);
	step_succeeds("web1");
	cr_assert(copy_record()->verified_s && copy_record()->copy_outcome == BACKUP_FAILED);
}

Test(brain_backup_copy, a_missing_verification_counts_only_while_a_job_wants_it)
{
	with_copies_at_level_17(7);
	next_night();
	backed_up_and_copied();
	fails_for_good(uuid_of("web1"));
	copying_job("cloud", 0);
	next_night();
	backed_up("web1");
	step_succeeds("web1");
	cr_assert(!run_of("web1") && copy_record()->copy_outcome == BACKUP_OK);
}

Test(brain_backup_copy, a_copy_leaves_its_targets_place_to_a_backup)
{
	Hv__BackupJobAdd add = HV__BACKUP_JOB_ADD__INIT;
	char *name = "db1";

	with_copies(0);
	next_night();
	backed_up("web1");
	assert_step("web1", COPY, 2);
	running_vm(w, name, 3);
	add.name = "direct";
	add.target = "cloud";
	add.schedule = "daily";
	add.vms = &name;
	add.n_vms = 1;
	SEND(BACKUP_JOB_ADD, backup_job_add, add);
	job_run("direct");
	assert_step("db1", READ, 3);
	step_succeeds("db1");
	assert_step("db1", COMMIT, 3);
	assert_step("web1", COPY, 2);
}

Test(brain_backup_copy, a_copy_takes_a_host_that_has_a_place_for_it)
{
	Hv__BackupUpkeep u = HV__BACKUP_UPKEEP__INIT;
	Hv__VmBackup b = HV__VM_BACKUP__INIT;

	with_copies(0);
	set(w, "backup_parallel", "1");
	running_vm(w, "db1", 1);
	running_vm(w, "db2", 1);
	running_vm(w, "db3", 3);
	b.target = "nas";
	b.name = "web1";
	SEND(VM_BACKUP, vm_backup, b);
	b.name = "db3";
	SEND(VM_BACKUP, vm_backup, b);
	u.verb = VERB(COPY);
	u.name = "db1";
	u.target = "nas";
	u.copy_to = "cloud";
	SEND(BACKUP_UPKEEP, backup_upkeep, u);
	assert_step("db1", COPY, 1);
	u.name = "db2";
	u.target = "cloud";
	u.copy_to = "nas";
	SEND(BACKUP_UPKEEP, backup_upkeep, u);
	assert_step("db2", COPY, 2);
}

/* db1 is stopped on host3's own disk. It has a point, and its copy has failed. */
static void with_a_local_vm_that_owes_a_copy(void)
{
	Hv__BackupJobAdd job = HV__BACKUP_JOB_ADD__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;
	char *place = "/srv/local";

	with_copies(0);
	add.name = "db1";
	add.uuid = (char *)uuid_of("db1");
	add.xml = "<domain/>";
	add.mem_mib = 64;
	add.vcpus = 1;
	add.storage = &place;
	add.n_storage = 1;
	SEND(VM_ADD, vm_add, add);
	vm_start(w, "db1", "host3");
	all_succeed(w);
	vm_stop(w, "db1", false);
	all_succeed(w);
	job.name = "nightly";
	job.target = "nas";
	job.copy_to = "cloud";
	job.schedule = "daily";
	job.vms = &add.name;
	job.n_vms = 1;
	SEND(BACKUP_JOB_ADD, backup_job_add, job);
	next_night();
	assert_step("db1", READ, 3);
	backed_up("db1");
	fails_for_good(uuid_of("db1"));
}

Test(brain_backup_copy, a_copy_does_not_wait_for_a_backup_that_has_lost_its_only_host)
{
	with_a_local_vm_that_owes_a_copy();
	next_night();
	assert_step("db1", READ, 3);
	view(w, "12", "", false);
	fence_result(w, 3, HV_OK);
	assert_step("db1", COPY, 1);
	step_succeeds("db1");
	cr_assert(!run_of("db1") && !vm(w, "db1")->backup.copy_overdue);

	rebooted(w, 3);
	view(w, "123", "", false);
	report(w, 3, "");
	assert_step("db1", READ, 3);
}

Test(brain_backup_copy, a_copy_does_not_wait_for_a_backup_that_no_host_can_read)
{
	with_a_local_vm_that_owes_a_copy();
	view(w, "12", "", false);
	for (int night = 0; night < 2; night++) {
		next_night();
		cr_assert(vm(w, "db1")->backup.due);
		assert_step("db1", COPY, 1);
	}
}

Test(brain_backup_copy, damage_in_the_source_fails_the_copy_and_is_looked_for)
{
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;

	with_copies(0);
	next_night();
	backed_up("web1");
	result.unreadable_points = 1;
	answer_with(step_of("web1"), UNKNOWN, &result);
	cr_assert(copy_record()->copy_outcome == BACKUP_FAILED && vm(w, "web1")->backup.copy_unmet);
	assert_step("web1", VERIFY, 2);
	cr_assert_str_eq(run_of("web1")->target, "nas");
}

Test(brain_backup_copy, a_copy_goes_on_elsewhere_once_its_host_is_off)
{
	with_copies(0);
	next_night();
	backed_up("web1");
	fenced_and_back(w, 2, "13", "123");
	tick(w, 10000);
	cr_assert(step_of("web1") && run_of("web1")->verb == VERB(COPY) &&
		  run_of("web1")->repeats == 1);
}

Test(brain_backup_copy, targets_in_use_stay_and_bad_ones_are_refused)
{
	with_copies(0);
	target_remove("cloud");
	cr_assert_eq(w->rc, HV_REFUSED);
	copying_job("nas", 0);
	cr_assert_eq(w->rc, HV_BAD_INPUT);
	copying_job("nowhere", 0);
	cr_assert_eq(w->rc, HV_NOT_FOUND);
	copy_by_hand("nas", "", "");
	cr_assert_eq(w->rc, HV_BAD_INPUT);
	copying_job("", 0);
	copy_by_hand("cloud", "nas", "0123abcd");
	target_remove("cloud");
	cr_assert_eq(w->rc, HV_BUSY);
	step_succeeds("web1");
	target_remove("cloud");
	cr_assert_eq(w->rc, HV_OK);
}

Test(brain_backup_copy, a_copy_by_hand_or_the_end_of_copying_settles_what_is_owed)
{
	with_copies(0);
	for (int by_hand = 1; by_hand >= 0; by_hand--) {
		next_night();
		backed_up("web1");
		fails_for_good(uuid_of("web1"));
		cr_assert(vm(w, "web1")->backup.copy_unmet);
		if (by_hand) {
			copy_by_hand("nas", "cloud", "");
			step_succeeds("web1");
		} else {
			copying_job("", 0);
		}
		cr_assert(!vm(w, "web1")->backup.copy_unmet);
	}
}

Test(brain_backup_copy, each_target_gets_the_configuration_once_for_a_run)
{
	with_copies(0);
	vm_add(w, "db1", 64, 0, false);
	job_run("nightly");
	cr_assert(step_of("web1") && step_of("db1"), "it takes no place from the backups");
	cr_assert_str_eq(storing()->target, "cloud");
	fails_for_good(CONFIGURATION_UUID);
	cr_assert(cluster_backup_target(w->c, "cloud")->configuration_failed &&
		  journal_has(w, "backup target cloud", "configuration", "not stored"));
	cr_assert_str_eq(storing()->target, "nas");
	answer_step(op(w, storing()->step_op), UNKNOWN, 0);
	backed_up("db1");
	cr_assert(!storing() && cluster_backup_target(w->c, "nas")->configuration_s == now_s());
	job_run("nightly");
	store_configurations();
	cr_assert(!cluster_backup_target(w->c, "cloud")->configuration_failed);
}

static void take_writer(void)
{
	_cleanup_message_ Hv__BackupTargetAdd *add =
	    backup_target_command(cluster_backup_target(w->c, "nas"));

	message_set(&add->target->writer, "f0f0");
	add->takes_writer = true;
	SEND(BACKUP_TARGET_ADD, backup_target_add, *add);
}

Test(brain_backup_copy, a_target_gets_its_former_id_only_before_it_is_written_to)
{
	with_target();
	take_writer();
	cr_assert_str_eq(cluster_backup_target(w->c, "nas")->writer, "f0f0");
	backup("web1");
	backed_up("web1");
	take_writer();
	cr_assert_eq(w->rc, HV_REFUSED);
}
