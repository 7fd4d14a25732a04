/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Save and restore, obstacles at a move's target, and the cluster's CPU. */
#include "clusterd/views/cpu_loss.h"
#include "resource/controller/maintenance/roll_tied.h"
#include "resource/state/cluster_cpu.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

static struct world *w;

static void setup(void)
{
	w = world_with_web1(3, 1);
}

static void teardown(void)
{
	world_free(w);
}

TestSuite(moves, .init = setup, .fini = teardown);

static const struct vm_saved *memory(void)
{
	return &vm(w, "web1")->saved;
}

static hv_op_id ask_save(void)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmSave save = HV__VM_SAVE__INIT;

	save.name = (char *)"web1";
	cmd.body_case = HV__COMMAND__BODY_VM_SAVE;
	cmd.vm_save = &save;
	command(w, &cmd);
	return w->op;
}

static void expect_op(enum op_kind kind, enum hv_rc rc, Hv__Observed seen, const char *text)
{
	cr_assert(vm_op(w, "web1"), "no %s", op_kind_name(kind));
	cr_assert_str_eq(op_kind_name(vm_op(w, "web1")->kind), op_kind_name(kind));
	result_of(w, vm_op(w, "web1"), rc, seen, text);
}

static void begin_restore(void)
{
	hv_op_id request = ask_save();

	expect_op(OP_VM_SAVE, HV_OK, ABSENT, "/srv/web1.save");
	cr_assert_eq(op(w, request)->state, OP_DONE);
	cr_assert_str_eq(vm_state_shown(vm(w, "web1")), "saved");
	vm_start(w, "web1", "host3");
}

static void lose_host3(void)
{
	view(w, "12", "", false);
	fence_result(w, 3, HV_OK);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
}

Test(moves, the_file_is_used_up_before_the_guest_runs)
{
	begin_restore();
	expect_op(OP_VM_START, HV_OK, PAUSED, "");
	cr_assert(!memory()->file && memory()->leftover && memory()->set_clock);
	expect_op(OP_VM_RESUME, HV_OK, RUNNING, "");
	assert_vm(w, "web1", VM_RUNNING, 3);
	cr_assert(!memory()->leftover && !memory()->set_clock);
}

Test(moves, a_host_lost_in_the_restore_keeps_the_file)
{
	begin_restore();
	lose_host3();
	cr_assert(memory()->file);
}

Test(moves, a_host_lost_in_the_resume_makes_the_vm_boot)
{
	begin_restore();
	expect_op(OP_VM_START, HV_OK, PAUSED, "");
	lose_host3();
	cr_assert_null(memory()->file);
}

Test(moves, a_stop_in_the_restore_leaves_the_vm_saved)
{
	begin_restore();
	vm_stop(w, "web1", false);
	expect_op(OP_VM_START, HV_OK, PAUSED, "");
	all_succeed(w);
	cr_assert_str_eq(vm_state_shown(vm(w, "web1")), "saved");
	vm_remove(w, "web1", false);
	cr_assert_eq(w->rc, HV_REFUSED);
}

Test(moves, a_copy_started_by_hand_spoils_the_file)
{
	ask_save();
	all_succeed(w);
	observed(w, 2, "web1", RUNNING, HV__CAUSE__CAUSE_NONE);
	cr_assert_null(memory()->file);
}

Test(moves, a_failed_save_resumes_the_guest)
{
	hv_op_id request = ask_save();

	expect_op(OP_VM_SAVE, HV_IO, PAUSED, "no space");
	cr_assert_str_eq(op(w, request)->text, "no space");
	expect_op(OP_VM_PROBE, HV_OK, PAUSED, "");
	expect_op(OP_VM_RESUME, HV_OK, RUNNING, "");
	assert_vm(w, "web1", VM_RUNNING, 1);
}

static void drain_by_save(void)
{
	vm_set(w, "web1", "live_migration", "off");
	vm_set(w, "web1", "offline_move", "save");
	node_drain(w, "host1");
}

Test(moves, a_drain_shuts_down_what_it_cannot_save)
{
	drain_by_save();
	expect_op(OP_VM_SAVE, HV_IO, RUNNING, "no space");
	expect_op(OP_VM_PROBE, HV_OK, RUNNING, "");
	expect_op(OP_VM_STOP, HV_OK, ABSENT, "");
	assert_vm(w, "web1", VM_STARTING, 2);
}

Test(moves, a_moved_vm_boots_if_no_host_restores_it)
{
	drain_by_save();
	expect_op(OP_VM_SAVE, HV_OK, ABSENT, "");
	expect_op(OP_VM_START, HV_HYPERVISOR, ABSENT, "damaged");
	cr_assert(memory()->file);
	expect_op(OP_VM_START, HV_HYPERVISOR, ABSENT, "damaged");
	cr_assert_null(memory()->file);
}

static void drain_meets_obstacles(enum op_kind move)
{
	hv_op_id drain;

	node_drain(w, "host1");
	drain = w->op;
	expect_op(move, HV_OBSTACLE, RUNNING, "no br0");
	expect_op(move, HV_OBSTACLE, RUNNING, "no avx");
	cr_assert_eq(op(w, drain)->rc, HV_HELD);
	cr_assert(strstr(op(w, drain)->text, "host2: no br0; host3: no avx"), "%s",
		  op(w, drain)->text);
	tick(w, 61000);
	assert_vm(w, "web1", VM_RUNNING, 1);
	expect_op(OP_VM_RECHECK, HV_OBSTACLE, RUNNING, "no br0");
	expect_op(OP_VM_RECHECK, HV_OK, RUNNING, "");
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 3);
}

Test(moves, a_drain_names_obstacles_and_goes_on_when_one_is_gone)
{
	drain_meets_obstacles(OP_VM_MIGRATE);
}

Test(moves, a_vm_is_not_shut_down_for_a_host_that_cannot_run_it)
{
	vm_set(w, "web1", "live_migration", "off");
	drain_meets_obstacles(OP_VM_STOP);
}

Test(moves, a_request_without_a_node_tries_the_next_one)
{
	hv_op_id request;

	vm_migrate(w, "web1", "");
	request = w->op;
	expect_op(OP_VM_MIGRATE, HV_OBSTACLE, RUNNING, "no br0");
	all_succeed(w);
	cr_assert_eq(op(w, request)->state, OP_DONE);
	assert_vm(w, "web1", VM_RUNNING, 3);
	vm_migrate(w, "web1", "host2");
	request = w->op;
	expect_op(OP_VM_RECHECK, HV_OBSTACLE, RUNNING, "no br0");
	cr_assert_eq(op(w, request)->rc, HV_OBSTACLE);
}

Test(moves, a_host_that_shuts_down_stops_what_cannot_leave)
{
	set(w, "node_shutdown", "migrate");
	node_shutdown(w, "host1", false);
	expect_op(OP_VM_MIGRATE, HV_OBSTACLE, RUNNING, "no avx");
	expect_op(OP_VM_MIGRATE, HV_OBSTACLE, RUNNING, "no avx");
	assert_vm(w, "web1", VM_STOPPING, 1);
	cr_assert_eq(vm_op(w, "web1")->target, 0);
}

Test(moves, the_former_level_neither_saves_nor_checks)
{
	world_free(w);
	w = world_of_level(3, 3);
	running_vm(w, "web1", 1);
	ask_save();
	cr_assert_neq(w->rc, HV_OK);
	vm_set(w, "web1", "live_migration", "off");
	node_drain(w, "host1");
	cr_assert_eq(vm_op(w, "web1")->target, 0);
}

static struct cluster_cpu report_cpu(hv_node_id id, const char *models, const char *features)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__HostHealth report = HV__HOST_HEALTH__INIT;
	Hv__HostSetup host = HV__HOST_SETUP__INIT;
	struct cluster_cpu cpu;

	host.cpu_models = (char *)models;
	host.cpu_features = (char *)features;
	report.node = id;
	report.hypervisor_ok = true;
	report.setup = &host;
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &report;
	step(w, &ev, id);
	cr_assert(cluster_cpu(w->c, &cpu));
	return cpu;
}

Test(moves, the_cpu_is_what_every_host_has)
{
	struct cluster_cpu cpu;

	cr_assert_null(cluster_cpu_xml(w->c));
	cpu = report_cpu(1, "Haswell Westmere Nehalem", "lm pni cx16 lahf_lm aes pcid");
	cr_assert_str_eq(cpu.model, "Haswell");
	cpu = report_cpu(2, "EPYC Westmere Nehalem", "lm pni cx16 lahf_lm aes ibpb");
	cr_assert_str_eq(cpu.model, "Westmere");
	cr_assert_str_eq(cpu.required, "aes");
	cpu = report_cpu(2, "", "");
	cr_assert_str_eq(cpu.model, "Westmere", "a host that has not looked yet keeps its CPU");
	cpu = report_cpu(3, "", "lm cx16 lahf_lm");
	cr_assert_str_eq(cpu.model, "qemu64");
	cr_assert_str_eq(cpu.disabled, "svm pni");
}

/* ---- vendors */

static void force_to_host2(bool save)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmMigrate move = HV__VM_MIGRATE__INIT;

	move.name = "web1";
	move.node = "host2";
	move.force = true;
	move.save = save;
	cmd.body_case = HV__COMMAND__BODY_VM_MIGRATE;
	cmd.vm_migrate = &move;
	command(w, &cmd);
}

Test(moves, hosts_differ_in_what_a_model_implies)
{
	struct cluster_cpu cpu;

	report_processor(w, 1, "Intel", "lm aes erms gds-no mds-no",
			 "Newest:pb: New:hb:hle,rtm Old:b:");
	report_processor(w, 2, "Intel", "mds-no lm aes", "New:g:mpx,<x>,,erms Old:c: broken");
	cpu = report_cpu(2, "", "");
	cr_assert_str_eq(cpu.model, "New");
	cr_assert_str_eq(cpu.required, "mds-no");
	cr_assert_str_eq(cpu.disabled, "svm erms hle rtm mpx");
	cpu = report_cpu(3, "Westmere", "lm");
	cr_assert_str_eq(cpu.model, "Westmere", "a host with the report of an earlier release");
}

static void expect_loss(const char *cpu, const char *expected)
{
	_cleanup_free_ char *xml = hv_xasprintf("<domain type='kvm'>%s</domain>", cpu);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_free_ char *loss = cpu_loss_of(w->c, vm(w, "web1"), doc);

	cr_assert_str_eq(loss ? loss : "", expected);
}

Test(moves, an_outdated_cpu_is_named)
{
	_cleanup_free_ char *best = NULL;

	report_processor(w, 1, "Intel", "lm avx512f mds-no", "New:d: Old:b:");
	best = cluster_cpu_xml(w->c);
	expect_loss(best, "");
	expect_loss("<cpu mode='host-model'/>", "");
	expect_loss("<cpu><model>Old</model></cpu>", "Old lacks avx512f mds-no");
	expect_loss("<cpu><model>Old-v2</model></cpu>", "Old-v2 lacks avx512f");
	expect_loss("<cpu><model>Old</model><feature policy='disable' name='avx'/></cpu>", "");
	expect_loss("", "qemu64 is no model of the hosts' Intel processors");
}

Test(moves, only_a_forced_migration_crosses_vendors)
{
	report_vendors(w, "IAI");
	vm_migrate(w, "web1", "host2");
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert(strstr(w->text, "from Intel to AMD"), "%s", w->text);
	force_to_host2(false);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 2);
	vm_migrate(w, "web1", "");
	cr_assert_eq(w->rc, HV_NO_CAPACITY);
}

Test(moves, vendors_wait_for_their_gate)
{
	world_free(w);
	w = world_of_level(3, 18);
	running_vm(w, "web1", 1);
	report_vendors(w, "IAI");
	cr_assert_null(node_cpu_vendor(node(w, 1)));
	vm_migrate(w, "web1", "host2");
	assert_vm(w, "web1", VM_MIGRATING, 1);
}

Test(moves, a_drain_crosses_vendors_only_by_a_restart)
{
	report_vendors(w, "IAA");
	vm_set(w, "web1", "offline_move", "save");
	node_drain(w, "host1");
	cr_assert(strstr(node(w, 1)->reason.text, "from Intel to AMD"));
	cr_assert(roll_vm_is_tied(w->c, vm(w, "web1")));
	vm_set(w, "web1", "live_migration", "off");
	assert_vm(w, "web1", VM_RUNNING, 1);
	vm_set(w, "web1", "offline_move", "restart");
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 2);
	vm_set(w, "web1", "live_migration", "on");
	node_resume(w, "host1");
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert_eq(vm(w, "web1")->home, 0);
}

Test(moves, a_failover_crosses_vendors)
{
	report_vendors(w, "IAA");
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	assert_vm(w, "web1", VM_STARTING, 2);
}

Test(moves, saved_memory_waits_for_its_vendor)
{
	report_vendors(w, "IAA");
	begin_restore();
	cr_assert_eq(w->rc, HV_REFUSED);
	node_drain(w, "host1");
	vm_start(w, "web1", "");
	assert_vm(w, "web1", VM_BLOCKED, 0);
	node_resume(w, "host1");
	assert_vm(w, "web1", VM_STARTING, 1);
	cr_assert(memory()->file);
}

Test(moves, a_forced_move_by_save_keeps_the_memory)
{
	report_vendors(w, "IAI");
	force_to_host2(true);
	expect_op(OP_VM_SAVE, HV_OK, ABSENT, "/srv/web1.save");
	assert_vm(w, "web1", VM_STARTING, 2);
	cr_assert(memory()->file);
}

Test(moves, memory_returns_to_its_vendor_when_a_forced_start_fails)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;

	report_vendors(w, "IAA");
	begin_restore();
	start.name = "web1";
	start.node = "host3";
	start.force = true;
	cmd.body_case = HV__COMMAND__BODY_VM_START;
	cmd.vm_start = &start;
	command(w, &cmd);
	assert_vm(w, "web1", VM_STARTING, 3);
	expect_op(OP_VM_START, HV_FAILED, ABSENT, "the CPU lacks avx512f");
	assert_vm(w, "web1", VM_STARTING, 1);
	cr_assert_str_eq(memory()->cpu_vendor, "Intel");
}

Test(moves, a_move_by_save_boots_when_its_vendor_is_gone)
{
	report_vendors(w, "IAI");
	vm_set(w, "web1", "live_migration", "off");
	vm_set(w, "web1", "offline_move", "save");
	node_drain(w, "host1");
	expect_op(OP_VM_SAVE, HV_OK, ABSENT, "/srv/web1.save");
	assert_vm(w, "web1", VM_STARTING, 3);
	lose_host3();
	assert_vm(w, "web1", VM_STARTING, 2);
	cr_assert_null(memory()->file);
}
