/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Room that is made for a VM of higher priority: who gives way, and who does not. */
#include "resource/state/cluster_priv.h"
#include "tests/unit/brain_rules.h"

#include <criterion/criterion.h>
#include <string.h>

Test(brain_preempt, room_is_made_for_who_has_the_higher_priority)
{
	struct world *w = count_world(2);

	set(w, "preemption", "on");
	vm_add(w, "low1", 4000, -5, false);
	vm_start(w, "low1", "host1");
	vm_add(w, "low2", 4000, 1, false);
	vm_start(w, "low2", "host1");
	vm_add(w, "mid", 7000, 5, false);
	vm_start(w, "mid", "host2");
	all_succeed(w);
	vm_add(w, "top", 4000, 9, true);
	assert_vm(w, "top", VM_BLOCKED, 0);
	assert_vm(w, "low1", VM_STOPPING, 1);
	cr_assert_eq(vm_op(w, "low1")->kind, OP_VM_STOP);
	assert_vm(w, "low2", VM_RUNNING, 1);
	result(w, "low1", HV_OK, ABSENT);
	assert_vm(w, "top", VM_STARTING, 1);
	assert_vm(w, "low1", VM_BLOCKED, 0);
	cr_assert_eq(vm(w, "low1")->reason.code, REASON_PREEMPTED);
	assert_quiet(w);
	vm_stop(w, "mid", false);
	all_succeed(w);
	assert_vm(w, "low1", VM_RUNNING, 2);
	assert_quiet(w);
	world_free(w);
}

Test(brain_preempt, who_gives_way_leaves_live_if_it_can_and_the_room_is_kept)
{
	struct world *w = count_world(2);

	set(w, "preemption", "on");
	vm_add(w, "small", 1000, 0, false);
	vm_start(w, "small", "host1");
	vm_add(w, "large", 6000, 1, false);
	vm_start(w, "large", "host1");
	vm_add(w, "other", 6500, 50, false);
	vm_start(w, "other", "host2");
	all_succeed(w);
	vm_add(w, "top", 8000, 9, true);
	assert_vm(w, "small", VM_MIGRATING, 1);
	assert_vm(w, "large", VM_STOPPING, 1);
	vm_add(w, "late", 1000, 3, true);
	assert_vm(w, "late", VM_BLOCKED, 0);
	result(w, "large", HV_OK, ABSENT);
	assert_vm(w, "late", VM_BLOCKED, 0);
	assert_vm(w, "large", VM_BLOCKED, 0);
	all_succeed(w);
	assert_vm(w, "top", VM_RUNNING, 1);
	/* Arrived, it gives way once more: to the one that came late, and outranks it. */
	assert_vm(w, "late", VM_RUNNING, 2);
	assert_vm(w, "small", VM_BLOCKED, 0);
	assert_quiet(w);
	world_free(w);
}

Test(brain_preempt, without_preemption_or_with_the_same_priority_nobody_gives_way)
{
	struct world *w = count_world(1);

	vm_add(w, "low", 8000, 0, true);
	all_succeed(w);
	vm_add(w, "top", 8000, 9, true);
	assert_vm(w, "top", VM_BLOCKED, 0);
	set(w, "preemption", "on");
	assert_vm(w, "low", VM_STOPPING, 1);
	all_succeed(w);
	assert_vm(w, "top", VM_RUNNING, 1);
	vm_add(w, "peer", 8000, 9, true);
	assert_quiet(w);
	assert_vm(w, "top", VM_RUNNING, 1);
	world_free(w);
}

Test(brain_preempt, what_a_vm_that_matters_more_needs_does_not_give_way_unless_it_can_leave_live)
{
	struct world *w = count_world(2);

	set(w, "preemption", "on");
	vm_add(w, "db", 2000, 0, false);
	vm_start(w, "db", "host1");
	vm_add(w, "app", 1000, 9, false);
	vm_start(w, "app", "host1");
	rule_add(w, "first", AFTER, "app db", "", true);
	vm_add(w, "other", 7000, 50, false);
	vm_start(w, "other", "host2");
	all_succeed(w);

	vm_add(w, "top", 6000, 5, true);
	assert_vm(w, "top", VM_BLOCKED, 0);
	assert_vm(w, "db", VM_RUNNING, 1);
	assert_vm(w, "app", VM_RUNNING, 1);

	vm_stop(w, "other", false);
	all_succeed(w);
	assert_vm(w, "top", VM_RUNNING, 2);
	vm_add(w, "late", 6000, 6, true);
	assert_vm(w, "db", VM_MIGRATING, 1);
	world_free(w);
}

Test(brain_preempt, what_is_only_needed_by_who_matters_less_gives_way)
{
	struct world *w = count_world(1);

	set(w, "preemption", "on");
	vm_add(w, "db", 4000, 0, true);
	vm_add(w, "app", 1000, 4, true);
	rule_add(w, "first", AFTER, "app db", "", true);
	all_succeed(w);
	vm_add(w, "top", 5000, 5, true);
	assert_vm(w, "db", VM_STOPPING, 1);
	all_succeed(w);
	assert_vm(w, "top", VM_RUNNING, 1);
	world_free(w);
}

/* web follows app, which must be with cache, which follows db: all of them have to be in one place.
 */
static struct world *led_through_a_group(struct world *w)
{
	set(w, "preemption", "on");
	vm_add(w, "db", 3000, 0, true);
	vm_add(w, "cache", 1000, 0, true);
	vm_add(w, "app", 1000, 0, true);
	rule_add(w, "set", TOGETHER, "app cache", "", true);
	rule_add(w, "data", FOLLOW, "cache db", "", true);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, vm(w, "app")->node);
	vm_add(w, "web", 4000, 5, false);
	rule_add(w, "front", FOLLOW, "web app", "", true);
	vm_start(w, "web", "");
	return w;
}

Test(brain_preempt, no_vm_leaves_for_one_that_follows_it_through_a_group)
{
	struct world *w = led_through_a_group(count_world(2));

	assert_vm(w, "web", VM_BLOCKED, 0);
	assert_vm(w, "db", VM_RUNNING, vm(w, "app")->node);
	assert_quiet(w);
	world_free(w);
}

Test(brain_preempt, hosts_of_level_1_send_it_away)
{
	struct world *w = led_through_a_group(world_of_level(2, 1));

	cr_assert_eq(vm(w, "db")->state, VM_MIGRATING);
	world_free(w);
}

Test(brain_preempt, a_vm_does_not_evict_the_one_that_it_needs)
{
	struct world *w = count_world(1);

	set(w, "preemption", "on");
	vm_add(w, "db", 3000, -5, true);
	vm_add(w, "other", 4000, 1, true);
	vm_add(w, "app", 4000, 9, false);
	all_succeed(w);
	rule_add(w, "first", AFTER, "app db", "", true);
	vm_start(w, "app", "");
	assert_vm(w, "db", VM_RUNNING, 1);
	assert_vm(w, "other", VM_STOPPING, 1);
	all_succeed(w);
	assert_vm(w, "app", VM_RUNNING, 1);
	assert_quiet(w);
	world_free(w);
}

static void runs_on(struct world *w, const char *name, uint64_t mem_mib, int32_t priority,
		    const char *host)
{
	vm_add(w, name, mem_mib, priority, false);
	vm_start(w, name, host);
	all_succeed(w);
}

/* "top" and "mid" both claim the room that "low" leaves, and only one can have it. */
static struct world *one_claim_too_many(struct world *w)
{
	set(w, "preemption", "on");
	runs_on(w, "other", 8192, 99, "host3");
	runs_on(w, "stays", 3500, 99, "host2");
	runs_on(w, "low", 3500, 0, "host2");
	runs_on(w, "top", 3500, 9, "host1");
	runs_on(w, "mid", 3500, 5, "host1");
	runs_on(w, "small", 100, 0, "host1");
	lose(w, 1, "23");
	all_succeed(w);
	assert_vm(w, "top", VM_RUNNING, 2);
	assert_vm(w, "mid", VM_BLOCKED, 0);
	return w;
}

Test(brain_preempt, no_room_is_kept_for_a_vm_that_cannot_have_it)
{
	struct world *w = one_claim_too_many(count_world(3));

	assert_vm(w, "small", VM_RUNNING, 2);
	assert_quiet(w);
	world_free(w);
}

Test(brain_preempt, hosts_of_level_19_keep_that_room)
{
	struct world *w = one_claim_too_many(world_of_level(3, 19));

	assert_vm(w, "small", VM_BLOCKED, 0);
	world_free(w);
}

/* Each start of "top" fails. Returns how often "low" is shut down in that time. */
static unsigned evictions_in_vain(struct world *w, unsigned minutes)
{
	unsigned count = 0;

	for (unsigned s = 0; s < minutes * 60; s += 5) {
		if (vm_op(w, "top")) {
			result(w, "top", HV_FAILED, ABSENT);
		} else if (vm_op(w, "low")) {
			bool stops = vm_op(w, "low")->kind == OP_VM_STOP;

			count += stops;
			result(w, "low", HV_OK, stops ? ABSENT : RUNNING);
		}
		tick(w, 5000);
	}
	return count;
}

Test(brain_preempt, a_vm_whose_start_fails_evicts_ever_more_rarely)
{
	struct world *w = count_world(1);

	set(w, "preemption", "on");
	runs_on(w, "low", 8000, 0, "host1");
	vm_add(w, "top", 8000, 9, true);
	cr_assert_eq(evictions_in_vain(w, 3), 1);
	assert_vm(w, "low", VM_RUNNING, 1);
	cr_assert_eq(evictions_in_vain(w, 57), 2);
	assert_vm(w, "low", VM_RUNNING, 1);
	vm_start(w, "top", ""); /* the administrator has mended it */
	all_succeed(w);
	assert_vm(w, "top", VM_RUNNING, 1);
	world_free(w);
}

Test(brain_preempt, the_pause_of_evictions_leaves_no_timer_when_it_ends_early)
{
	enum { STOPPED, REMOVED, MENDED, GOT_ROOM, ENDS };

	for (int end = 0; end < ENDS; end++) {
		struct world *w = count_world(1);

		set(w, "preemption", "on");
		runs_on(w, "low", 8000, 0, "host1");
		vm_add(w, "top", 8000, 9, true);
		evictions_in_vain(w, 3);
		cr_assert_gt(w->c->restless_us, w->c->now_us);
		if (end == STOPPED)
			vm_stop(w, "top", false);
		else if (end == REMOVED)
			vm_remove(w, "top", true);
		else if (end == MENDED)
			vm_start(w, "top", "");
		else
			vm_stop(w, "low", false);
		all_succeed(w);
		tick(w, 1);
		cr_assert_eq(w->c->restless_us, 0, "end %d", end);
		world_free(w);
	}
}

Test(brain_preempt, the_pause_of_one_vm_outlasts_that_of_another)
{
	struct world *w = count_world(1);

	set(w, "preemption", "on");
	runs_on(w, "low", 8000, 0, "host1");
	vm_add(w, "top", 8000, 9, true);
	vm_add(w, "other", 8000, 9, true);
	for (int i = 0; i < 36; i++) {
		if (vm_op(w, "other"))
			result(w, "other", HV_FAILED, ABSENT);
		else if (vm_op(w, "top"))
			result(w, "top", HV_FAILED, ABSENT);
		else if (vm_op(w, "low"))
			result(w, "low", HV_OK,
			       vm_op(w, "low")->kind == OP_VM_STOP ? ABSENT : RUNNING);
		tick(w, 5000);
	}
	assert_vm(w, "other", VM_BLOCKED, 0);
	vm_stop(w, "other", false);
	cr_assert_eq(evictions_in_vain(w, 3), 0);
	cr_assert_eq(evictions_in_vain(w, 17), 1);
	world_free(w);
}

Test(brain_preempt, nobody_gives_way_while_a_rival_is_about_to_leave_a_place)
{
	struct world *w = count_world(2);

	runs_on(w, "rival", 1000, 9, "host1");
	runs_on(w, "low", 8000, 0, "host2");
	vm_add(w, "top", 1000, 5, false);
	rule_add(w, "spread", APART, "rival top", "", true);
	set(w, "preemption", "on");
	vm_stop(w, "rival", false);
	vm_start(w, "top", "");
	assert_vm(w, "low", VM_RUNNING, 2);
	all_succeed(w);
	assert_vm(w, "top", VM_RUNNING, 1);
	assert_quiet(w);
	world_free(w);
}

Test(brain_preempt, a_vm_does_not_return_into_room_that_is_being_made)
{
	struct world *w = count_world(2);

	runs_on(w, "away", 2000, 50, "host1");
	node_drain(w, "host1");
	all_succeed(w);
	runs_on(w, "other", 6000, 50, "host2");
	vm_lock(w, "away", "backup");
	node_resume(w, "host1");
	runs_on(w, "low1", 3000, 0, "host1");
	runs_on(w, "low2", 3000, 0, "host1");
	runs_on(w, "low3", 2000, 1, "host1");
	vm_lock(w, "away", "");
	set(w, "preemption", "on");
	vm_add(w, "top", 6000, 5, true);
	result(w, "low1", HV_OK, ABSENT);
	assert_vm(w, "away", VM_RUNNING, 2);
	all_succeed(w);
	assert_vm(w, "top", VM_RUNNING, 1);
	assert_vm(w, "low3", VM_RUNNING, 1);
	world_free(w);
}

Test(brain_preempt, a_start_is_answered_when_the_room_has_been_made)
{
	struct world *w = count_world(1);
	hv_op_id start;

	set(w, "preemption", "on");
	runs_on(w, "low", 8000, 0, "host1");
	vm_add(w, "top", 8000, 9, false);
	vm_start(w, "top", "");
	start = w->op;
	cr_assert_eq(op(w, start)->state, OP_RUNNING);
	all_succeed(w);
	cr_assert_eq(op(w, start)->rc, HV_OK);
	cr_assert_neq(op(w, start)->state, OP_RUNNING);
	world_free(w);
}

Test(brain_preempt, or_when_it_will_not_be_made)
{
	struct world *w = count_world(1);
	hv_op_id start;

	set(w, "preemption", "on");
	runs_on(w, "low", 8000, 0, "host1");
	vm_add(w, "top", 8000, 9, false);
	vm_start(w, "top", "");
	start = w->op;
	set(w, "preemption", "off");
	cr_assert_eq(op(w, start)->rc, HV_NO_CAPACITY);
	world_free(w);
}
