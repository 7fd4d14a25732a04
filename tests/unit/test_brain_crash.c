/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Guests whose QEMU ends: restarted where they were, and elsewhere when that goes on. */
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

static void crash(struct world *w, Hv__Cause cause)
{
	hv_node_id on = vm(w, "web1")->node;

	tick(w, 1000);
	observed(w, on, "web1", ABSENT, cause);
	for (unsigned i = 0; i < 20 && vm(w, "web1")->state == VM_PENDING; i++)
		tick(w, 60000);
	all_succeed(w);
	cr_assert_eq(vm(w, "web1")->state, VM_RUNNING);
}

Test(crash, one_that_crashes_again_and_again_is_tried_elsewhere)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 1);
	for (unsigned i = 0; i < 3; i++) {
		crash(w, HV__CAUSE__CAUSE_CRASHED);
		assert_vm(w, "web1", VM_RUNNING, 1);
	}
	crash(w, HV__CAUSE__CAUSE_CRASHED);
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert(journal_has(w, "vm web1", "restarted", "started elsewhere"));
	vm_set(w, "web1", "max_relocate", "1");
	for (unsigned i = 0; i < 6; i++)
		crash(w, HV__CAUSE__CAUSE_FAILED);
	assert_vm(w, "web1", VM_RUNNING, 2);
	world_free(w);
}

Test(crash, what_a_guest_or_a_person_ends_says_nothing_of_the_node)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 1);
	vm_set(w, "web1", "restart_limit", "0");
	for (unsigned i = 0; i < 4; i++)
		crash(w, i % 2 ? HV__CAUSE__CAUSE_GUEST_SHUTDOWN : HV__CAUSE__CAUSE_DESTROYED);
	assert_vm(w, "web1", VM_RUNNING, 1);
	crash(w, HV__CAUSE__CAUSE_CRASHED);
	assert_vm(w, "web1", VM_RUNNING, 2);
	world_free(w);
}

Test(crash, with_no_other_node_it_is_restarted_where_it_is)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 1);
	node_drain(w, "host2");
	all_succeed(w);
	for (unsigned i = 0; i < 8; i++)
		crash(w, HV__CAUSE__CAUSE_CRASHED);
	assert_vm(w, "web1", VM_RUNNING, 1);
	world_free(w);
}

Test(crash, what_it_did_on_its_former_node_says_nothing_of_this_one)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 1);
	for (unsigned i = 0; i < 3; i++)
		crash(w, HV__CAUSE__CAUSE_CRASHED);
	vm_migrate(w, "web1", "host2");
	all_succeed(w);
	crash(w, HV__CAUSE__CAUSE_CRASHED);
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert_eq(vm(w, "web1")->crashes_here, 1);
	world_free(w);
}

/* Its place on the next node is chosen before it is there. */
Test(crash, nor_if_it_is_stopped_and_started_there)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 1);
	vm_set(w, "web1", "live_migration", "off");
	for (unsigned i = 0; i < 3; i++)
		crash(w, HV__CAUSE__CAUSE_CRASHED);
	vm_migrate(w, "web1", "host2");
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert_eq(vm(w, "web1")->crashes_here, 0);
	world_free(w);
}

Test(crash, nor_if_another_gives_way_to_it_there)
{
	struct world *w = world_new(2);

	set(w, "preemption", "on");
	vm_add(w, "web1", 1000, 9, false);
	vm_start(w, "web1", "host1");
	vm_add(w, "low", 7500, 1, false);
	vm_start(w, "low", "host2");
	all_succeed(w);
	crash(w, HV__CAUSE__CAUSE_CRASHED);
	tick(w, 1000);
	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	cr_assert_eq(vm(w, "web1")->state, VM_PENDING, "in a pause");
	cr_assert_eq(vm(w, "web1")->crashes_here, 2);
	node_drain(w, "host1");
	tick(w, 60000);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert_eq(vm(w, "web1")->crashes_here, 0);
	world_free(w);
}

/* host1 says so; it waits now, in a pause of some seconds. */
static void crashes_for_the_last_time(struct world *w)
{
	for (unsigned i = 0; i < 3; i++)
		crash(w, HV__CAUSE__CAUSE_CRASHED);
	tick(w, 1000);
	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	cr_assert_eq(vm(w, "web1")->state, VM_PENDING);
}

static void says(struct world *w, const char *part)
{
	_cleanup_free_ char *sentence = reason_sentence(&vm(w, "web1")->reason);

	cr_assert(strstr(sentence, part), "%s", sentence);
}

Test(crash, it_is_said_why_one_that_crashes_stays)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 1);
	rule_add(w, "home", HV__RULE_KIND__RULE_BAN, "web1", "host2", true);
	crashes_for_the_last_time(w);
	says(w, "crashed 4 times in a row on host1, and stays there: barred by rule home: host2");
	cr_assert(journal_has(w, "vm web1", "restarted", "started there again"));
	world_free(w);
	w = world_new(2);
	running_vm(w, "web1", 1);
	vm_set(w, "web1", "max_relocate", "0");
	crashes_for_the_last_time(w);
	says(w, "and stays there: max_relocate (0) is reached");
	world_free(w);
}

Test(crash, the_other_node_may_be_gone_when_its_pause_is_over)
{
	struct world *w = world_new(2);

	running_vm(w, "web1", 1);
	crashes_for_the_last_time(w);
	node_drain(w, "host2");
	for (unsigned i = 0; i < 20 && vm(w, "web1")->state == VM_PENDING; i++)
		tick(w, 1000);
	assert_vm(w, "web1", VM_STARTING, 1);
	world_free(w);
}

/* host2 is full, so web1 holds the drain of host1. */
static struct world *with_held_drain(struct world *w)
{
	vm_add(w, "large", 8192, 0, false);
	vm_start(w, "large", "host2");
	running_vm(w, "web1", 1);
	node_drain(w, "host1");
	cr_assert_eq(node(w, 1)->reason.code, REASON_HELD);
	return w;
}

Test(crash, one_that_holds_a_drain_is_restarted_there_and_holds_it_again)
{
	struct world *w = with_held_drain(world_new(2));

	for (unsigned i = 0; i < 6; i++) { /* with pauses, and beyond restart_limit */
		crash(w, HV__CAUSE__CAUSE_CRASHED);
		assert_vm(w, "web1", VM_RUNNING, 1);
		cr_assert_eq(node(w, 1)->admin, NODE_DRAINING);
		cr_assert_eq(node(w, 1)->reason.code, REASON_HELD);
	}
	vm_stop(w, "large", false);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert_eq(node(w, 1)->admin, NODE_MAINTENANCE);
	world_free(w);
}

Test(crash, the_drain_ends_if_it_is_stopped_in_its_pause)
{
	struct world *w = with_held_drain(world_new(2));

	crash(w, HV__CAUSE__CAUSE_CRASHED);
	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	assert_vm(w, "web1", VM_PENDING, 0);
	cr_assert_eq(node(w, 1)->admin, NODE_DRAINING);
	vm_stop(w, "web1", false);
	cr_assert_eq(node(w, 1)->admin, NODE_MAINTENANCE);
	vm_start(w, "web1", "");
	assert_vm(w, "web1", VM_BLOCKED, 0);
	world_free(w);
}

Test(crash, a_drained_host_restarts_no_vm_that_another_can_take_or_that_was_shut_down)
{
	struct world *w = with_held_drain(world_new(2));

	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_GUEST_SHUTDOWN);
	assert_vm(w, "web1", VM_BLOCKED, 0);
	world_free(w);

	w = world_with_web1(2, 1);
	node_drain(w, "host1");
	result(w, "web1", HV_FAILED, RUNNING);
	crash(w, HV__CAUSE__CAUSE_CRASHED);
	assert_vm(w, "web1", VM_RUNNING, 2);
	world_free(w);
}

Test(crash, hosts_of_level_19_leave_it_down)
{
	struct world *w = with_held_drain(world_of_level(2, 19));

	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	assert_vm(w, "web1", VM_BLOCKED, 0);
	world_free(w);
}

Test(crash, it_keeps_its_processors_on_a_host_that_is_above_a_new_limit)
{
	struct world *w = world_with_web1(1, 1);

	for (char name[] = "a"; *name <= 'i'; name[0]++)
		vm_add(w, name, 100, 0, true);
	all_succeed(w);
	set(w, "vcpus_per_cpu", "1");
	for (unsigned i = 0; i < 3; i++)
		crash(w, HV__CAUSE__CAUSE_CRASHED);
	world_free(w);
}
