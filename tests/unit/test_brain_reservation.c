/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A failover chooses the hosts of all its VMs at once. */
#include "resource/controller/reservation.h"
#include "resource/state/level.h"
#include "tests/unit/brain_rules.h"

static const char *const four[] = {"a", "b", "c", "d"};

/* Hosts start one VM at a time, and host3 has four. */
static struct world *crowded(struct world *w)
{
	set(w, "placement", "count");
	set(w, "start_parallel", "1");
	for (size_t i = 0; i < ARRAY_SIZE(four); i++)
		running_vm(w, four[i], 3);
	return w;
}

Test(reservation, a_quick_host_does_not_take_the_vms_of_a_slow_one)
{
	struct world *w = crowded(world_new(3));

	lose(w, 3, "12");
	cr_assert_eq(vm(w, "c")->reserved, 1);
	result(w, "b", HV_OK, RUNNING);
	assert_vm(w, "c", VM_PENDING, 0);
	assert_vm(w, "d", VM_STARTING, 2);
	all_succeed(w);
	assert_vm(w, "c", VM_RUNNING, 1);
	world_free(w);
}

Test(reservation, level_6_places_each_vm_at_its_turn)
{
	struct world *w = crowded(world_of_level(3, 6));

	lose(w, 3, "12");
	result(w, "b", HV_OK, RUNNING);
	assert_vm(w, "c", VM_STARTING, 2);
	world_free(w);
}

Test(reservation, a_host_whose_starts_hang_loses_its_queue)
{
	struct world *w = crowded(world_new(3));

	lose(w, 3, "12");
	result(w, "b", HV_OK, RUNNING);
	result(w, "d", HV_OK, RUNNING);
	cr_assert_leq(brain_next_deadline_us(w->c), w->now_us + RESERVATION_PATIENCE_US);
	tick(w, RESERVATION_PATIENCE_US / HV_US_PER_MS);
	assert_vm(w, "c", VM_STARTING, 2);
	world_free(w);
}

Test(reservation, a_drained_host_loses_its_queue)
{
	struct world *w = crowded(world_new(3));

	lose(w, 3, "12");
	node_drain(w, "host1");
	cr_assert_eq(vm(w, "c")->reserved, 2);
	all_succeed(w);
	assert_vm(w, "c", VM_RUNNING, 2);
	world_free(w);
}

static void large_vm(struct world *w, const char *name, int32_t priority, const char *host)
{
	vm_add(w, name, 7000, priority, false);
	vm_start(w, name, host);
	all_succeed(w);
}

Test(reservation, a_vm_that_waits_for_another_keeps_its_rank)
{
	struct world *w = world_new(4);

	running_vm(w, "db", 4);
	large_vm(w, "app", 9, "host4");
	large_vm(w, "full1", 0, "host1");
	large_vm(w, "full2", 0, "host2");
	vm_add(w, "batch", 8000, 0, false);
	rule_add(w, "order", AFTER, "app db", "", true);
	rule_add(w, "pin", NODES, "db", "host1 host4", true);
	lose(w, 4, "123");
	vm_start(w, "batch", "");
	all_succeed(w);
	assert_vm(w, "app", VM_RUNNING, 3);
	assert_vm(w, "batch", VM_BLOCKED, 0);
	world_free(w);
}

Test(reservation, the_vms_of_a_second_lost_host_come_first_by_their_rank)
{
	struct world *w = world_new(5);

	set(w, "start_parallel", "1");
	large_vm(w, "full1", 0, "host1");
	large_vm(w, "full2", 0, "host2");
	running_vm(w, "first", 4);
	rule_add(w, "pin", NODES, "first", "host3 host4", true);
	vm_set(w, "first", "priority", "5");
	large_vm(w, "low", 1, "host4");
	large_vm(w, "high", 9, "host5");
	view(w, "123", "", false);
	fence_result(w, 4, HV_OK);
	cr_assert_eq(vm(w, "low")->reserved, 3);
	fence_result(w, 5, HV_OK);
	all_succeed(w);
	assert_vm(w, "high", VM_RUNNING, 3);
	assert_vm(w, "low", VM_BLOCKED, 0);
	world_free(w);
}

Test(reservation, room_is_not_kept_for_a_vm_whose_need_has_failed)
{
	struct world *w = world_new(3);

	running_vm(w, "db", 3);
	running_vm(w, "app", 3);
	rule_add(w, "order", AFTER, "app db", "", true);
	vm_set(w, "db", "max_relocate", "0");
	lose(w, 3, "12");
	cr_assert(vm(w, "app")->reserved);
	result(w, "db", HV_FAILED, ABSENT);
	cr_assert_eq(vm(w, "app")->reserved, 0);
	world_free(w);
}

static void small_vm(struct world *w, const char *name, const char *hosts)
{
	vm_add(w, name, 100, 10, false);
	vm_start(w, name, "host4");
	all_succeed(w);
	rule_add(w, name, NODES, name, hosts, true);
}

/* host4 is lost. "high" is queued on host2 and "low" on host3, and no host has room for both. */
static struct world *two_places(void)
{
	struct world *w = world_new(4);

	set(w, "start_parallel", "1");
	large_vm(w, "full", 0, "host1");
	vm_add(w, "half2", 3000, 0, false);
	vm_add(w, "half3", 3000, 0, false);
	vm_add(w, "high", 3500, 9, false);
	vm_add(w, "low", 3500, 1, false);
	vm_start(w, "half2", "host2");
	vm_start(w, "half3", "host3");
	vm_start(w, "high", "host4");
	vm_start(w, "low", "host4");
	all_succeed(w);
	small_vm(w, "first2", "host2 host4");
	small_vm(w, "first3", "host3 host4");
	lose(w, 4, "123");
	cr_assert(vm(w, "high")->reserved == 2 && vm(w, "low")->reserved == 3);
	return w;
}

Test(reservation, a_vm_whose_start_fails_keeps_its_rank)
{
	struct world *w = two_places();

	result(w, "first2", HV_OK, RUNNING);
	result(w, "high", HV_FAILED, ABSENT);
	all_succeed(w);
	assert_vm(w, "high", VM_RUNNING, 3);
	assert_vm(w, "low", VM_RUNNING, 2);
	world_free(w);
}

Test(reservation, a_vm_whose_host_drops_out_keeps_its_rank)
{
	struct world *w = two_places();

	health(w, 2, false);
	result(w, "first3", HV_OK, RUNNING);
	assert_vm(w, "high", VM_STARTING, 3);
	assert_vm(w, "low", VM_BLOCKED, 0);
	world_free(w);
}

Test(reservation, a_queued_vm_starts_on_the_host_that_is_asked_for)
{
	struct world *w = crowded(world_new(3));

	lose(w, 3, "12");
	result(w, "b", HV_OK, RUNNING);
	result(w, "d", HV_OK, RUNNING);
	vm_start(w, "c", "host2");
	assert_vm(w, "c", VM_STARTING, 2);
	world_free(w);
}

Test(reservation, a_vm_that_preempts_does_not_wait_for_slow_starts_of_others)
{
	struct world *w = world_new(3);

	set(w, "preemption", "on");
	large_vm(w, "low", 0, "host1");
	large_vm(w, "peer", 9, "host2");
	large_vm(w, "high", 9, "host3");
	running_vm(w, "slow", 3);
	rule_add(w, "pin", NODES, "slow", "host2 host3", true);
	lose(w, 3, "12");
	assert_vm(w, "slow", VM_STARTING, 2);
	result(w, "low", HV_OK, ABSENT);
	assert_vm(w, "high", VM_STARTING, 1);
	world_free(w);
}

Test(reservation, a_vm_that_awaits_its_turn_claims_room_by_its_rank)
{
	struct world *w = world_new(3);
	const char *const names[] = {"db", "app", "batch", "other"};
	const char *const hosts[] = {"host3", "host1", "host1", "host2"};
	const uint64_t mib[] = {4096, 512, 6144, 6144};
	const int32_t priorities[] = {5, 5, 0, 9};

	set(w, "preemption", "on");
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		vm_add(w, names[i], mib[i], priorities[i], false);
		vm_start(w, names[i], hosts[i]);
		all_succeed(w);
	}
	rule_add(w, "order", AFTER, "app db", "", true);
	view(w, "12", "", false);
	fence_result(w, 3, HV_OK);

	assert_vm(w, "app", VM_STOPPING, 1);
	assert_vm(w, "batch", VM_STOPPING, 1);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
	cr_assert_eq(vm(w, "app")->state, VM_RUNNING);
	world_free(w);
}

/* ---- the pause before a restart */

/* "render" fills host1, and "batch" waits for that room. render has ended for the second time. */
static struct world *pausing(uint32_t level)
{
	struct world *w = world_of_level(3, level);

	large_vm(w, "render", 0, "host1");
	large_vm(w, "full", 0, "host2");
	large_vm(w, "other", 5, "host3");
	vm_add(w, "batch", 7000, 0, true);
	observed(w, 1, "render", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	all_succeed(w);
	observed(w, 1, "render", ABSENT, HV__CAUSE__CAUSE_GUEST_SHUTDOWN);
	cr_assert(vm(w, "render")->retry_us);
	return w;
}

Test(reservation, a_vm_keeps_its_room_through_the_pause)
{
	struct world *w = pausing(HV_LEVEL);

	assert_vm(w, "batch", VM_BLOCKED, 0);
	cr_assert(!reservations_queued(w->c, NULL), "nothing else waits for the pause");
	tick_due(w);
	assert_vm(w, "render", VM_STARTING, 1);
	world_free(w);
}

Test(reservation, level_19_gives_that_room_away)
{
	struct world *w = pausing(gate_level(GATE_RESTART_ROOM) - 1);

	assert_vm(w, "batch", VM_STARTING, 1);
	world_free(w);
}

Test(reservation, a_failover_does_not_take_the_room_of_a_pause)
{
	struct world *w = pausing(HV_LEVEL);

	lose(w, 3, "12");
	assert_vm(w, "other", VM_BLOCKED, 0);
	cr_assert_eq(vm(w, "render")->reserved, 1);
	world_free(w);
}

Test(reservation, a_stop_during_the_pause_frees_the_room)
{
	struct world *w = pausing(HV_LEVEL);

	vm_stop(w, "render", false);
	assert_vm(w, "batch", VM_STARTING, 1);
	world_free(w);
}

Test(reservation, a_start_that_is_tried_again_keeps_its_room)
{
	struct world *w = pausing(HV_LEVEL);

	vm_set(w, "render", "start_retries", "1");
	tick_due(w);
	result(w, "render", HV_FAILED, ABSENT);
	assert_vm(w, "batch", VM_BLOCKED, 0);
	cr_assert_eq(vm(w, "render")->reserved, 1);
	world_free(w);
}

Test(reservation, a_vm_that_leaves_for_its_crashes_gets_room_on_its_next_host)
{
	struct world *w = world_new(2);

	large_vm(w, "render", 0, "host1");
	vm_set(w, "render", "restart_limit", "1");
	for (int i = 0; i < 2; i++) {
		all_succeed(w);
		observed(w, 1, "render", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	}
	cr_assert_eq(vm(w, "render")->reserved, 2);
	tick_due(w);
	assert_vm(w, "render", VM_STARTING, 2);
	world_free(w);
}
