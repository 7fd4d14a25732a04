/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A new VM may run already: it is looked for, adopted, and not started before. */
#include "resource/controller/vm/whereabouts.h"

#include "resource/state/level.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

static struct world *added(bool started)
{
	struct world *w = world_new(3);

	w->silent = true;
	vm_add(w, "shop", 512, 0, started);
	cr_assert_eq(w->rc, HV_OK);
	return w;
}

static void add_and_wait_for_host3(struct world *w)
{
	vm_add(w, "shop", 512, 0, true);
	absent_on(w, 1, "shop");
	absent_on(w, 2, "shop");
	assert_vm(w, "shop", VM_PENDING, 0);
}

static void assert_why(const struct world *w, const char *name, const char *words)
{
	_cleanup_free_ char *why = reason_sentence(&vm(w, name)->reason);

	cr_assert(strstr(why, words), "'%s' does not say '%s'", why, words);
}

static void assert_one_copy(const struct world *w)
{
	cr_assert_eq(running_count(w, OP_VM_START), 0);
	cr_assert_eq(running_count(w, OP_VM_STOP), 0);
	cr_assert_eq(running_count(w, OP_VM_DESTROY), 0);
}

Test(brain_whereabouts, a_new_vm_starts_when_every_host_has_said_that_it_does_not_run_it)
{
	struct world *w = added(true);

	absent_on(w, 1, "shop");
	absent_on(w, 3, "shop");
	assert_vm(w, "shop", VM_PENDING, 0);
	assert_why(w, "shop", "host host2 has not reported yet");
	absent_on(w, 2, "shop");
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	world_free(w);
}

Test(brain_whereabouts, what_runs_is_adopted_and_nothing_is_begun)
{
	struct world *w = added(true);

	absent_on(w, 1, "shop");
	observed(w, 3, "shop", RUNNING, HV__CAUSE__CAUSE_NONE);
	assert_vm(w, "shop", VM_RUNNING, 3);
	assert_one_copy(w);
	cr_assert_eq(running_count(w, OP_VM_REQUEST), 0, "whoever waits for it is told");
	world_free(w);
}

Test(brain_whereabouts, what_is_paused_stays_paused)
{
	struct world *w = added(true);

	observed(w, 3, "shop", PAUSED, HV__CAUSE__CAUSE_ADMIN);
	assert_vm(w, "shop", VM_PAUSED, 3);
	assert_one_copy(w);
	tick(w, 60000);
	assert_vm(w, "shop", VM_PAUSED, 3);
	assert_one_copy(w);
	world_free(w);
}

Test(brain_whereabouts, one_that_runs_and_is_added_as_stopped_runs_on_and_that_is_said)
{
	struct world *w = added(false);

	assert_vm(w, "shop", VM_STOPPED, 0);
	observed(w, 2, "shop", RUNNING, HV__CAUSE__CAUSE_NONE);
	assert_vm(w, "shop", VM_RUNNING, 2);
	assert_one_copy(w);
	cr_assert(journal_has(w, "vm shop", "stopped", "started"));
	world_free(w);
}

Test(brain_whereabouts, one_that_was_added_as_stopped_and_runs_nowhere_stays_stopped)
{
	struct world *w = added(false);

	for (hv_node_id id = 1; id <= 3; id++)
		absent_on(w, id, "shop");
	assert_vm(w, "shop", VM_STOPPED, 0);
	vm_start(w, "shop", "host2");
	assert_vm(w, "shop", VM_STARTING, 2);
	world_free(w);
}

Test(brain_whereabouts, a_host_that_hangs_keeps_only_the_new_vm_waiting)
{
	struct world *w = world_with_web1(3, 1);

	w->silent = true;
	health(w, 3, false);
	vm_add(w, "shop", 512, 0, true);
	absent_on(w, 1, "shop");
	absent_on(w, 2, "shop");
	tick(w, 3600 * 1000);
	assert_vm(w, "shop", VM_PENDING, 0);
	assert_why(w, "shop", "host3");
	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING, "what the cluster knows goes on");
	world_free(w);
}

Test(brain_whereabouts, a_forced_start_goes_on_without_the_answer)
{
	struct world *w = added(true);

	absent_on(w, 1, "shop");
	absent_on(w, 2, "shop");
	tick(w, 10000);
	vm_start(w, "shop", "");
	assert_vm(w, "shop", VM_PENDING, 0);
	vm_force_start(w, "shop");
	cr_assert_eq(w->rc, HV_OK);
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	world_free(w);
}

/* 'vm add --stopped' and 'vm start --force' in one script. */
Test(brain_whereabouts, a_forced_start_right_after_vm_add_waits_for_those_that_can_answer)
{
	struct world *w = added(false);

	vm_force_start(w, "shop");
	assert_vm(w, "shop", VM_PENDING, 0);
	observed(w, 3, "shop", RUNNING, HV__CAUSE__CAUSE_NONE);
	assert_vm(w, "shop", VM_RUNNING, 3);
	assert_one_copy(w);
	world_free(w);

	w = added(false);
	vm_force_start(w, "shop");
	tick_due(w);
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING, "not for ever");
	world_free(w);
}

Test(brain_whereabouts, a_lost_host_is_waited_for_until_it_is_proven_off)
{
	struct world *w = world_with_web1(3, 3);

	w->silent = true;
	view(w, "12", "", false);
	assert_node(w, 3, NODE_FENCING);
	add_and_wait_for_host3(w);
	assert_why(w, "shop", "host3");
	fence_result(w, 3, HV_OK);
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	cr_assert(vm(w, "shop")->find_overlays, "it may have run there, and got a snapshot");
	world_free(w);
}

Test(brain_whereabouts, a_host_that_has_booted_says_nothing_of_what_it_ran_before)
{
	struct world *w = world_new(3);

	w->silent = true;
	vm_add(w, "shop", 512, 0, true);
	absent_on(w, 1, "shop");
	absent_on(w, 2, "shop");
	cr_assert(!vm(w, "shop")->find_overlays);
	rebooted(w, 3);
	view(w, "123", "", false);
	report(w, 3, "");
	absent_on(w, 3, "shop");
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	cr_assert(vm(w, "shop")->find_overlays);
	world_free(w);
}

/* A host without VMs of the cluster is not fenced, but may run one of plain libvirt. */
Test(brain_whereabouts, a_host_that_is_away_and_was_not_seen_off_needs_a_word)
{
	struct world *w = world_new(3);

	w->silent = true;
	view(w, "12", "", false);
	assert_node(w, 3, NODE_OFFLINE);
	add_and_wait_for_host3(w);
	assert_why(w, "shop", "hvcluster fence confirm host3");
	cr_assert_eq(op(w, w->op)->rc, HV_HELD, "whoever waits is told");
	cr_assert_eq(running_count(w, OP_FENCE), 0, "it is not fenced for that");
	fence_confirm(w, "host3");
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);

	vm_add(w, "next", 512, 0, true);
	absent_on(w, 1, "next");
	absent_on(w, 2, "next");
	cr_assert_eq(vm(w, "next")->state, VM_STARTING, "it is known to be off now");
	world_free(w);
}

Test(brain_whereabouts, a_drain_does_not_prove_a_host_off)
{
	for (uint32_t level = 18; level <= 19; level++) {
		struct world *w = world_of_level(3, level);

		w->silent = true;
		view(w, "12", "", false);
		node_drain(w, "host3");
		node_resume(w, "host3");
		vm_add(w, "shop", 512, 0, true);
		absent_on(w, 1, "shop");
		absent_on(w, 2, "shop");
		cr_assert_eq(vm(w, "shop")->state, level == 18 ? VM_STARTING : VM_PENDING);
		fence_confirm(w, "host3");
		cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
		world_free(w);
	}
}

/* Hosts join one by one, and the VMs of those that have not joined run under plain libvirt. */
Test(brain_whereabouts, a_host_that_never_joined_needs_a_word_too)
{
	struct world *w = world_configured(3);

	w->silent = true;
	view(w, "12", "", false);
	report(w, 1, "");
	report(w, 2, "");
	add_and_wait_for_host3(w);
	assert_why(w, "shop", "host3");
	cr_assert_eq(op(w, w->op)->rc, HV_HELD);
	fence_confirm(w, "host3");
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	world_free(w);
}

Test(brain_whereabouts, a_host_that_goes_down_as_announced_is_not_waited_for)
{
	struct world *w = world_new(3);

	w->silent = true;
	node_shutdown(w, "host3", false);
	add_and_wait_for_host3(w);
	view(w, "12", "", false);
	cr_assert_eq(node(w, 3)->reason.code, REASON_WENT_DOWN);
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	world_free(w);
}

Test(brain_whereabouts, a_host_that_comes_meanwhile_is_asked_too)
{
	struct world *w = world_configured(3);

	w->silent = true;
	view(w, "12", "", false);
	report(w, 1, "");
	report(w, 2, "");
	vm_add(w, "shop", 512, 0, true);
	absent_on(w, 1, "shop");
	view(w, "123", "", false);
	absent_on(w, 2, "shop");
	assert_vm(w, "shop", VM_PENDING, 0);
	report(w, 3, "shop=running");
	assert_vm(w, "shop", VM_RUNNING, 3);
	assert_one_copy(w);
	world_free(w);
}

Test(brain_whereabouts, an_answer_about_an_earlier_vm_of_that_uuid_is_none)
{
	struct world *w = added(false);
	Hv__VmsAbsent a = HV__VMS_ABSENT__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	char *uuid = (char *)uuid_of("shop");

	a.node = 1;
	a.looked = w->index;
	a.uuids = &uuid;
	a.n_uuids = 1;
	ev.body_case = HV__EVENT__BODY_VMS_ABSENT;
	ev.vms_absent = &a;
	vm_remove(w, "shop", false);
	cr_assert_null(vm(w, "shop"), "it can be removed while it is looked for");
	vm_add(w, "shop", 512, 0, true);
	step(w, &ev, 1);
	cr_assert_eq(vm(w, "shop")->n_sought, 3);
	absent_on(w, 1, "shop");
	cr_assert_eq(vm(w, "shop")->n_sought, 2);
	world_free(w);
}

Test(brain_whereabouts, stopped_by_a_person_while_it_is_looked_for_it_is_stopped_when_found)
{
	struct world *w = added(true);

	vm_stop(w, "shop", false);
	assert_vm(w, "shop", VM_STOPPED, 0);
	cr_assert_eq(op(w, w->op)->state, OP_RUNNING, "it may run");
	observed(w, 3, "shop", RUNNING, HV__CAUSE__CAUSE_NONE);
	assert_vm(w, "shop", VM_STOPPING, 3);
	cr_assert_eq(running_count(w, OP_VM_STOP), 1, "by its guest, not switched off");
	world_free(w);
}

Test(brain_whereabouts, a_disarmed_cluster_looks_and_starts_when_it_is_armed)
{
	struct world *w = world_new(3);

	w->silent = true;
	disarm(w, false);
	vm_add(w, "shop", 512, 0, true);
	vm_add(w, "web", 512, 0, true);
	for (hv_node_id id = 1; id <= 3; id++)
		absent_on(w, id, "shop");
	observed(w, 3, "web", RUNNING, HV__CAUSE__CAUSE_NONE);
	assert_vm(w, "shop", VM_PENDING, 0);
	assert_vm(w, "web", VM_RUNNING, 3);
	arm(w);
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	assert_vm(w, "web", VM_RUNNING, 3);
	world_free(w);
}

Test(brain_whereabouts, hosts_of_an_earlier_release_cannot_answer_and_are_not_asked)
{
	struct world *w = world_configured(3);

	w->level[3] = 1;
	view(w, "123", "", false);
	for (hv_node_id id = 1; id <= 3; id++)
		report(w, id, "");
	w->silent = true;
	vm_add(w, "shop", 512, 0, true);
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	world_free(w);
}

/* ---- a former owner */

/* db is taken from host3, which `apart` has left before, and is added again. */
static struct world *added_again(uint32_t level, bool apart)
{
	struct world *w = world_of_level(3, level);

	running_vm(w, "db", 3);
	running_vm(w, "web", 3);
	w->silent = true;
	w->heard = "3";
	if (apart)
		view(w, "12", "", false);
	vm_set(w, "db", "managed", "off");
	vm_remove(w, "db", false);
	cr_assert_null(vm(w, "db"));
	add_and_wait_for_host3(w);
	tick(w, 3000);
	vm_force_start(w, "shop");
	return w;
}

Test(brain_whereabouts, a_forced_start_waits_for_a_former_owner_that_is_apart)
{
	struct world *w = added_again(HV_LEVEL, true);

	cr_assert_eq(w->rc, HV_REFUSED);
	assert_why(w, "shop", "host3 owned a VM that was removed");
	node_fence(w, "host3");
	fence_result(w, 3, HV_OK);
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	cr_assert_eq(node(w, 3)->disowned_index, 0);
	world_free(w);
}

Test(brain_whereabouts, a_member_may_not_have_applied_the_removal_either)
{
	struct world *w = added_again(HV_LEVEL, false);
	Hv__VmsAbsent old = HV__VMS_ABSENT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	old.node = 3;
	old.looked = node(w, 3)->disowned_index - 1;
	ev.body_case = HV__EVENT__BODY_VMS_ABSENT;
	ev.vms_absent = &old;
	step(w, &ev, 3);
	tick(w, 60000);
	assert_vm(w, "shop", VM_PENDING, 0);
	absent_on(w, 3, "web"); /* any answer after the removal shows that it knows */
	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	world_free(w);
}

Test(brain_whereabouts, level_19_knows_no_former_owners)
{
	struct world *w = added_again(gate_level(GATE_HEARD_OWNER) - 1, true);

	cr_assert_eq(vm(w, "shop")->state, VM_STARTING);
	world_free(w);
}
