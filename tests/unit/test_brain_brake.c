/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The two brakes on fencing: at most half of the nodes, and quarantine. */
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

/* ---- at most half of the nodes */

/* host3 was fenced a moment ago; its VM runs on host1 now. */
static struct world *without_host3(struct world *w)
{
	set(w, "fence_window_s", "300");
	running_vm(w, "web1", 2);
	running_vm(w, "web2", 3);
	view(w, "12", "", false);
	fence_result(w, 3, HV_OK);
	all_succeed(w);
	return w;
}

/* Then a quorum device stays with host1 alone, which has host3 proven off again. */
static struct world *host2_waits(void)
{
	struct world *w = without_host3(world_new(3));

	view(w, "1", "", true);
	fence_result(w, 3, HV_OK);
	assert_node(w, 2, NODE_LOST);
	cr_assert_eq(node(w, 2)->reason.code, REASON_BRAKE);
	return w;
}

Test(brain_brake, more_than_half_of_the_nodes_wait_for_the_window)
{
	struct world *w = host2_waits();

	cr_assert(strstr(node(w, 2)->reason.text, "host3"));
	cr_assert(journal_has(w, "node host2", "lost", "not fenced"));
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	tick(w, 290000);
	assert_node(w, 2, NODE_LOST);
	tick(w, 10001);
	assert_node(w, 2, NODE_FENCING);
	world_free(w);
}

Test(brain_brake, a_host_that_is_back_does_not_hold_the_next_one_down)
{
	struct world *w = world_new(3);

	set(w, "fence_window_s", "300");
	running_vm(w, "web1", 2);
	running_vm(w, "web2", 3);
	fenced_and_back(w, 3, "12", "123");

	view(w, "13", "", false);
	assert_node(w, 2, NODE_FENCING);
	fence_result(w, 2, HV_OK);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	world_free(w);
}

Test(brain_brake, a_host_that_was_off_already_does_not_hold_the_next_one_down)
{
	struct world *w = world_new(3);

	set(w, "fence_window_s", "300");
	running_vm(w, "web1", 2);
	running_vm(w, "web2", 3);
	view(w, "1", "", true); /* both at once, on a device's side */
	w->power = HV__POWER__POWER_OFF;
	fence_result(w, node(w, 3)->state == NODE_FENCING ? 3 : 2, HV_OK);
	cr_assert_eq(running_count(w, OP_FENCE), 1, "the other one's turn has come");
	world_free(w);
}

/* host2 does not report, and is to be fenced for that. From level 19 on it is spared. */
static struct world *silent_host2_waits(void)
{
	struct world *w = without_host3(world_of_level(3, 18));

	w->incarnation[2]++;
	w->seq[2] = 0;
	view(w, "12", "", false);
	tick(w, 60001);
	assert_node(w, 2, NODE_LOST);
	cr_assert_eq(node(w, 2)->reason.code, REASON_BRAKE);
	return w;
}

Test(brain_brake, whom_the_brake_holds_waits_no_longer_than_for_the_others_return)
{
	struct world *w = silent_host2_waits();

	rebooted(w, 3);
	view(w, "123", "", false);
	report(w, 3, "");
	assert_node(w, 2, NODE_FENCING);
	world_free(w);
}

Test(brain_brake, hosts_of_level_1_count_those_that_are_back)
{
	struct world *w = world_of_level(3, 1);

	set(w, "fence_window_s", "300");
	running_vm(w, "web1", 2);
	running_vm(w, "web2", 3);
	fenced_and_back(w, 3, "12", "123");
	view(w, "13", "", false);
	assert_node(w, 2, NODE_LOST);
	cr_assert_eq(node(w, 2)->reason.code, REASON_BRAKE);
	world_free(w);
}

Test(brain_brake, an_administrator_fences_it_all_the_same)
{
	struct world *w = host2_waits();

	node_fence(w, "host2");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	assert_node(w, 2, NODE_FENCING);
	fence_result(w, 2, HV_AGENT_FAILED);
	tick(w, 2001);
	assert_node(w, 2, NODE_FENCING);
	world_free(w);
}

Test(brain_brake, the_brake_lets_go_by_a_setting)
{
	struct world *w = silent_host2_waits();

	set(w, "fence_window_s", "0");
	assert_node(w, 2, NODE_FENCING);
	world_free(w);
}

Test(brain_brake, the_brake_lets_go_by_a_word)
{
	struct world *w = host2_waits();

	fence_confirm(w, "host2");
	assert_node(w, 2, NODE_OFFLINE);
	assert_vm(w, "web1", VM_STARTING, 1);
	cr_assert_eq(node(w, 2)->n_fences, 0, "a word is no fence");
	world_free(w);
}

Test(brain_brake, the_brake_counts_those_that_are_being_fenced)
{
	struct world *w = world_new(4);

	set(w, "fence_window_s", "300");
	running_vm(w, "web1", 2);
	running_vm(w, "web2", 3);
	running_vm(w, "web3", 4);
	view(w, "1", "", true); /* a device's side */
	cr_assert_eq(running_count(w, OP_FENCE), 2);
	assert_node(w, 4, NODE_LOST);
	cr_assert_eq(node(w, 4)->reason.code, REASON_BRAKE);
	cr_assert(cluster_barrier(w->c));
	node_fence(w, "host4");
	cr_assert_eq(w->rc, HV_OK, "also behind the barrier: %s", w->text);
	assert_node(w, 4, NODE_FENCING);
	world_free(w);
}

/* ---- quarantine */

static struct world *quarantined(void)
{
	struct world *w = world_new(3);

	set(w, "quarantine_fences", "3");
	set(w, "fence_lost", "always");
	for (unsigned i = 0; i < 3; i++) {
		cr_assert_not(node(w, 3)->quarantined);
		fenced_and_back(w, 3, "12", "123");
		tick(w, 60000);
	}
	cr_assert(node(w, 3)->quarantined);
	cr_assert(journal_has(w, "node host3", "in service", "quarantined"));
	return w;
}

Test(brain_brake, a_node_that_is_fenced_three_times_within_an_hour_gets_no_vms)
{
	struct world *w = quarantined();

	vm_add(w, "web1", 512, 0, false);
	vm_start(w, "web1", "host3");
	cr_assert_neq(w->rc, HV_OK);
	vm_start(w, "web1", "");
	assert_vm(w, "web1", VM_STARTING, 1);
	result(w, "web1", HV_OK, RUNNING);
	vm_migrate(w, "web1", "host3");
	cr_assert_neq(w->rc, HV_OK);
	world_free(w);
}

Test(brain_brake, an_administrator_releases_it)
{
	struct world *w = quarantined();

	node_release(w, "host1");
	cr_assert_eq(w->rc, HV_REFUSED);
	node_release(w, "nosuch");
	cr_assert_eq(w->rc, HV_NOT_FOUND);
	vm_add(w, "web1", 512, 0, false);
	node_drain(w, "host1");
	node_drain(w, "host2");
	vm_start(w, "web1", "");
	assert_vm(w, "web1", VM_BLOCKED, 0);
	node_release(w, "host3");
	cr_assert_eq(w->rc, HV_OK);
	assert_vm(w, "web1", VM_STARTING, 3);
	cr_assert_eq(node(w, 3)->n_fences, 1, "the next one does not bring it back at once");
	world_free(w);
}

Test(brain_brake, its_time_releases_it)
{
	struct world *w = quarantined();

	cr_assert_eq(brain_next_deadline_us(w->c), node(w, 3)->quarantine_us);
	tick_due(w);
	cr_assert_not(node(w, 3)->quarantined);
	cr_assert_eq(brain_next_deadline_us(w->c), 0);
	world_free(w);
}

Test(brain_brake, fences_of_more_than_an_hour_ago_do_not_count)
{
	struct world *w = world_new(3);

	set(w, "quarantine_fences", "3");
	set(w, "fence_lost", "always");
	for (unsigned i = 0; i < 6; i++) {
		fenced_and_back(w, 3, "12", "123");
		tick(w, 1801000);
	}
	cr_assert_not(node(w, 3)->quarantined);
	world_free(w);
}
