/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm restart`: a stop and a start, during which the VM is always meant to run. */
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

static struct world *w;
static hv_op_id request;

static void begin(void)
{
	w = world_with_web1(3, 2);
	running_vm(w, "db1", 2);
	vm_restart(w, "web1");
	request = w->op;
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_eq(vm_op(w, "web1")->kind, OP_VM_STOP);
}

static void end(void)
{
	world_free(w);
}

TestSuite(restart, .init = begin, .fini = end);

Test(restart, the_vm_keeps_its_host_although_others_are_emptier)
{
	result(w, "web1", HV_OK, ABSENT);
	assert_vm(w, "web1", VM_STARTING, 2);
	cr_assert_eq(op(w, request)->state, OP_RUNNING);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert_eq(op(w, request)->state, OP_DONE);
}

Test(restart, the_vm_comes_back_if_its_host_is_lost_meanwhile)
{
	view(w, "13", "", false);
	fence_result(w, 2, HV_OK);
	all_succeed(w);
	cr_assert(vm(w, "web1")->state == VM_RUNNING && vm(w, "web1")->node != 2);
	cr_assert_eq(op(w, request)->state, OP_DONE);
}

Test(restart, a_later_stop_wins)
{
	vm_stop(w, "web1", false);
	all_succeed(w);
	assert_vm(w, "web1", VM_STOPPED, 0);
	cr_assert_eq(op(w, request)->rc, HV_SUPERSEDED);
}

Test(restart, a_cancelled_one_does_not_leave_the_vm_stopped)
{
	op_cancel_cmd(w, request);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 2);
}

Test(restart, only_a_running_vm_that_is_free_restarts)
{
	vm_restart(w, "web1");
	cr_assert_eq(w->rc, HV_REFUSED);
	vm_lock(w, "db1", "backup");
	vm_restart(w, "db1");
	cr_assert_eq(w->rc, HV_REFUSED);
	assert_vm(w, "db1", VM_RUNNING, 2);
}

Test(restart_gate, a_cluster_of_level_17_refuses_it)
{
	struct world *old = world_of_level(2, 17);

	running_vm(old, "web1", 1);
	vm_restart(old, "web1");
	cr_assert_neq(old->rc, HV_OK);
	assert_vm(old, "web1", VM_RUNNING, 1);
	world_free(old);
}
