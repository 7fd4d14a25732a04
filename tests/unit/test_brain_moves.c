/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Save and restore, obstacles at a move's target, and the cluster's CPU. */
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
