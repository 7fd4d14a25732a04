/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs on local storage: where they may go, and which copy of their disks counts. */
#include "clusterd/requests/removal_warning.h"
#include "proto/message.h"
#include "proto/move_obstacles.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/maintenance/roll_tied.h"
#include "resource/forecast/roll_forecast.h"
#include "resource/forecast/what_if.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "tests/unit/local_world.h"

TestSuite(local, .init = setup, .fini = teardown);

static const struct operation *drop(void)
{
	return running(w, OP_DROP_COPY, 0);
}

static void arrive_on_host2(void)
{
	vm_migrate(w, "db", "host2");
	cr_assert_null(drop());
	result(w, "db", HV_OK, ABSENT);
}

Test(local, the_kind_waits_for_its_level)
{
	world_free(w);
	w = world_of_level(3, 14);
	cr_assert_neq(add_storage("local"), HV_OK);
	cr_assert_eq(add_storage("folder"), HV_OK);
}

static const char *hindrance_with_snapshot(void)
{
	struct vm db = *vm(w, "db");

	db.snapshots.n_files = 1;
	return local_hindrance(w->c, &db, node(w, 2));
}

Test(local, snapshots_move_from_level_18_on)
{
	cr_assert_null(hindrance_with_snapshot());
	world_free(w);
	setup_in(world_of_level(3, 17));
	cr_assert_not_null(hindrance_with_snapshot());
}

Test(local, the_targets_disks_count_even_if_the_guest_is_never_seen_to_run_there)
{
	arrive_on_host2();
	cr_assert_eq(drop()->node, 1);
	cr_assert_eq(op(w, drop()->parent)->kind, OP_VM_MIGRATE);
	result(w, "db", HV_NOT_FOUND, ABSENT);
	assert_vm(w, "db", VM_STARTING, 2);
}

Test(local, a_target_that_dies_before_the_resume_is_waited_for)
{
	arrive_on_host2();
	view(w, "13", "", false);
	all_succeed(w);
	assert_vm(w, "db", VM_BLOCKED, 0);
	cr_assert_eq(fitness_disk_host(vm(w, "db")), 2);
}

Test(local, a_drill_spares_the_host_with_the_only_copy)
{
	Hv__Drill drill = HV__DRILL__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	cmd.body_case = HV__COMMAND__BODY_DRILL;
	cmd.drill = &drill;
	drill.node = "host1";
	drill.trust_wiring = true;
	command(w, &cmd);
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "only copy of a disk of vm db"));
	drill.node = "host2";
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK);
}

Test(local, the_removal_of_a_dead_host_names_the_vms_whose_disks_it_has)
{
	_cleanup_free_ char *warning = NULL;

	view(w, "23", "", false);
	all_succeed(w);
	assert_node(w, 1, NODE_OFFLINE);
	warning = removal_warning(w->c, "host1");
	cr_assert(warning && strstr(warning, "the current disks of db."), "%s", warning);
	cr_assert_null(removal_warning(w->c, "host2"));
}

Test(local, a_first_start_without_an_answer_ties_the_vm)
{
	start_on_host1("web");
	view(w, "23", "", false);
	all_succeed(w);
	assert_vm(w, "web", VM_BLOCKED, 0);
}

static hv_node_id disk_host_after_failed_start(const char *name, enum hv_rc rc)
{
	assert_vm(w, name, VM_STARTING, 1);
	result(w, name, rc, ABSENT);
	return vm(w, name)->fitness.disk_host;
}

Test(local, that_tie_ends_only_when_the_host_lacks_a_disk)
{
	start_on_host1("web");
	result(w, "web", HV_TIMEOUT, HV__OBSERVED__OBSERVED_UNKNOWN);
	fenced_and_back(w, 1, "23", "123");
	shows(1, 101);
	cr_assert_eq(disk_host_after_failed_start("web", HV_HYPERVISOR), 1);
	tick(w, 10000);
	cr_assert_eq(disk_host_after_failed_start("web", HV_NOT_FOUND), 0);
	assert_vm(w, "web", VM_STARTING, 2);
	cr_assert_eq(disk_host_after_failed_start("db", HV_NOT_FOUND), 1, "db has run there");
}

Test(local, a_failed_migration_drops_the_targets_copy)
{
	vm_migrate(w, "db", "host2");
	result(w, "db", HV_HYPERVISOR, RUNNING);
	assert_vm(w, "db", VM_RUNNING, 1);
	cr_assert_eq(drop()->node, 2);
}

Test(local, a_lost_target_is_named_as_the_cause)
{
	vm_migrate(w, "db", "host2");
	view(w, "13", "", false);
	result(w, "db", HV_FAILED, RUNNING);
	cr_assert(strstr(op(w, w->op)->text, "host2 was lost, so the VM stays on host1"));
}

Test(local, a_source_that_dies_keeps_the_disks)
{
	vm_migrate(w, "db", "host2");
	view(w, "23", "", false);
	cr_assert_eq(drop()->node, 2);
	cr_assert(strstr(op(w, w->op)->text, "waits for that host"));
	all_succeed(w);
	assert_vm(w, "db", VM_BLOCKED, 0);
	cr_assert_eq(fitness_disk_host(vm(w, "db")), 1);
}

Test(local, the_way_back_waits_until_the_former_copy_is_gone)
{
	arrive_on_host2();
	result(w, "db", HV_OK, RUNNING);
	vm_migrate(w, "db", "host1");
	assert_vm(w, "db", VM_RUNNING, 2);
	result_of(w, drop(), HV_OK, ABSENT, "");
	assert_vm(w, "db", VM_MIGRATING, 2);
}

Test(local, not_even_force_starts_the_former_copy)
{
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	arrive_on_host2();
	result(w, "db", HV_OK, RUNNING);
	vm_stop(w, "db", true);
	result(w, "db", HV_OK, ABSENT);
	start.name = "db";
	start.node = "host1";
	start.force = true;
	cmd.body_case = HV__COMMAND__BODY_VM_START;
	cmd.vm_start = &start;
	command(w, &cmd);
	assert_vm(w, "db", VM_PENDING, 0);
}

Test(local, a_drop_that_fails_is_told_and_repeated_and_outlives_its_vm)
{
	arrive_on_host2();
	result(w, "db", HV_OK, RUNNING);
	result_of(w, drop(), HV_IO, ABSENT, "read-only");
	vm_migrate(w, "db", "host1");
	assert_refused("cannot be deleted");
	vm_remove(w, "db", true);
	result(w, "db", HV_OK, ABSENT);
	cr_assert_null(vm(w, "db"));
	tick(w, 60000);
	cr_assert_eq(drop()->attempt, 2);
}

Test(local, a_drain_carries_the_disks_and_so_does_the_return)
{
	set(w, "maintenance_return", "on");
	cr_assert_not(roll_vm_is_tied(w->c, vm(w, "db")));
	node_drain(w, "host1");
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 2);
	node_resume(w, "host1");
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
}

Test(local, failback_copies_no_disk)
{
	rule_add(w, "likes", HV__RULE_KIND__RULE_NODES, "db", "host2=5", false);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	assert_vm(w, "db", VM_RUNNING, 1);
}

Test(local, a_host_receives_one_vm_at_a_time)
{
	run_on_host1("web");
	vm_migrate(w, "db", "host2");
	vm_migrate(w, "web", "host2");
	cr_assert_eq(running_count(w, OP_VM_MIGRATE), 1);
	all_succeed(w);
	assert_vm(w, "web", VM_RUNNING, 2);
}

Test(local, a_group_moves_together)
{
	run_on_host1("web");
	rule_add(w, "pair", HV__RULE_KIND__RULE_TOGETHER, "db web", "", true);
	vm_migrate(w, "db", "host3");
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
	assert_vm(w, "web", VM_RUNNING, 3);
	node_drain(w, "host3");
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
	assert_vm(w, "web", VM_RUNNING, 1);
}

Test(local, the_host_of_a_stopped_vm_is_not_removed)
{
	Hv__NodeRemove gone = HV__NODE_REMOVE__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	vm_stop(w, "db", true);
	all_succeed(w);
	gone.node = "host1";
	cmd.body_case = HV__COMMAND__BODY_NODE_REMOVE;
	cmd.node_remove = &gone;
	command(w, &cmd);
	assert_refused("only copy");
}

Test(local, no_move_by_restart)
{
	vm_set(w, "db", "live_migration", "off");
	vm_migrate(w, "db", "host2");
	assert_refused("only a live migration");
	node_drain(w, "host1");
	assert_vm(w, "db", VM_RUNNING, 1);
}

Test(local, a_shared_folder_is_not_copied_onto_itself)
{
	shows(2, 101);
	vm_migrate(w, "db", "host2");
	assert_refused("in fact shared");
	add_storage("local");
	assert_refused("not local");
	cr_assert_eq(add_storage("folder"), HV_OK, "%s", w->text);
}

Test(local, a_work_folder_there_does_not_tie_a_vm_on_ceph)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	files.folder = OWN "/web-1.hvm";
	files.pool = "rbd:vms";
	add.name = task.name = "web";
	add.uuid = (char *)uuid_of("web");
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	task.kind = "create";
	task.node = "host1";
	task.create = &add;
	task.new_uuid = true;
	task.data = message_pack(&files.base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	free(task.data.data);
	result_of(w, op(w, vm(w, "web")->task->step_op), HV_OK, ABSENT, "");
	cr_assert_str_eq(vm(w, "web")->task->step, "files-check-shared");
	cr_assert_eq(vm(w, "web")->fitness.disk_host, 0);
}

Test(local, the_storage_keeps_its_kind_during_a_migration)
{
	vm_migrate(w, "db", "host2");
	cr_assert_eq(add_storage("folder"), HV_BUSY);
}

/* ---- a stopped VM */

static const struct operation *sending(void)
{
	return running(w, OP_TASK_STEP, 0);
}

static void migrate_stopped(const char *name)
{
	vm_stop(w, name, true);
	result(w, name, HV_OK, ABSENT);
	vm_migrate(w, name, "host2");
}

static void assert_disks(hv_node_id keeper, hv_node_id dropper)
{
	cr_assert_null(vm(w, "db")->task);
	cr_assert_eq(fitness_disk_host(vm(w, "db")), keeper);
	cr_assert_eq(drop()->node, dropper);
}

Test(local, a_start_waits_for_the_copy_and_follows_the_disks)
{
	migrate_stopped("db");
	cr_assert_eq(sending()->node, 1);
	vm_start(w, "db", "host1");
	cr_assert_eq(add_storage("folder"), HV_BUSY);
	cr_assert_eq(vm(w, "db")->node, 0);
	result_of(w, sending(), HV_OK, ABSENT, "");
	assert_disks(2, 1);
	assert_vm(w, "db", VM_STARTING, 2);
}

Test(local, a_failed_copy_is_dropped_before_the_next_attempt)
{
	migrate_stopped("db");
	result_of(w, sending(), HV_IO, ABSENT, "full");
	assert_disks(1, 2);
	vm_migrate(w, "db", "host2");
	cr_assert(w->rc == HV_OK && !sending());
	result_of(w, drop(), HV_OK, ABSENT, "");
	cr_assert(sending());
}

Test(local, a_whole_copy_on_a_lost_target_does_not_count)
{
	migrate_stopped("db");
	view(w, "13", "", false);
	result_of(w, sending(), HV_OK, ABSENT, "");
	assert_disks(1, 2);
}

Test(local, the_lost_source_of_a_stopped_vm_keeps_the_disks)
{
	migrate_stopped("db");
	view(w, "23", "", false);
	fence_confirm(w, "host1");
	assert_disks(1, 2);
	vm_migrate(w, "db", "host3");
	assert_refused("host1 has the disks");
}

Test(local, a_host_receives_one_stopped_vm_at_a_time)
{
	run_on_host1("web");
	migrate_stopped("db");
	migrate_stopped("web");
	cr_assert_eq(running_count(w, OP_TASK_STEP), 1);
	result_of(w, sending(), HV_OK, ABSENT, "");
	cr_assert_str_eq(sending()->vm, uuid_of("web"));
}

Test(local, a_stopped_vm_leaves_a_drained_host_and_keeps_its_rules)
{
	rule_add(w, "only", HV__RULE_KIND__RULE_NODES, "db", "host1=1 host3=1", true);
	migrate_stopped("db");
	assert_refused("host2 cannot take");
	node_drain(w, "host1");
	vm_migrate(w, "db", "");
	result_of(w, sending(), HV_OK, ABSENT, "");
	assert_disks(3, 1);
}

Test(local, a_stopped_vm_stays_at_level_16)
{
	world_free(w);
	setup_in(world_of_level(3, 16));
	migrate_stopped("db");
	assert_refused("nothing to migrate");
}

Test(local, a_forecast_tries_the_next_host_after_an_obstacle_and_holds_a_roll_after_the_last)
{
	_cleanup_message_ Hv__MoveObstacles *obstacles = MESSAGE_NEW(move_obstacles);
	struct image *state = brain_encode(w->c);
	_cleanup_free_ char *text = NULL;
	struct what_if *drain;

	move_obstacles_add(obstacles, "db", "host2", "no room");
	drain = roll_forecast_drain(state, obstacles, "host1");
	cr_assert(drain->n_vms == 1 && drain->vms->change == WHAT_IF_MIGRATED &&
		  drain->vms->to == 3);
	what_if_free(drain);

	move_obstacles_add(obstacles, "db", "", "a backing file");
	cr_assert_eq(roll_forecast(state, obstacles, "host1", false, &text), HV_HELD, "%s", text);
	cr_assert(strstr(text, "--stop-tied-vms") && strstr(text, "a backing file"), "%s", text);
	image_unref(state);
}
