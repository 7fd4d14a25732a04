/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A recovered VM whose disks the storage still keeps locked for the lost host. */
#include "resource/controller/fence/lock_wait.h"
#include "resource/state/level.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

/* web1 ran on host3, which is fenced; its start on host1 has met the lock. */
static struct world *locked_out(uint32_t level)
{
	struct world *w = world_of_level(3, level);

	running_vm(w, "web1", 3);
	view(w, "12", "", false);
	fence_result(w, 3, HV_OK);
	assert_vm(w, "web1", VM_STARTING, 1);
	result(w, "web1", HV_BUSY, ABSENT);
	return w;
}

static void assert_waits(const struct world *w)
{
	_cleanup_free_ char *why = reason_sentence(&vm(w, "web1")->reason);

	assert_vm(w, "web1", VM_STARTING, 1);
	cr_assert_str_eq(why, "waits for the storage to drop host3's lock");
	cr_assert_eq(vm(w, "web1")->attempts, 0);
}

Test(brain_lock_wait, the_start_is_tried_every_two_seconds_and_has_not_failed)
{
	struct world *w = locked_out(HV_LEVEL);

	cr_assert(journal_has(w, "vm web1", "starting", "waiting"));
	for (int i = 0; i < 45; i++) {
		assert_waits(w);
		cr_assert_eq(brain_next_deadline_us(w->c), vm(w, "web1")->retry_us);
		tick(w, 1900);
		cr_assert_null(vm_op(w, "web1"));
		tick(w, 100);
		assert_waits(w);
		result(w, "web1", HV_BUSY, ABSENT);
	}
	tick(w, 2000);
	result(w, "web1", HV_OK, RUNNING);
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert_eq(vm(w, "web1")->reason.code, REASON_RECOVERED);
	world_free(w);
}

Test(brain_lock_wait, a_lock_that_stays_becomes_a_failure)
{
	struct world *w = locked_out(HV_LEVEL);

	tick(w, LOCK_WAIT_MAX_US / 1000);
	result(w, "web1", HV_BUSY, ABSENT);
	assert_vm(w, "web1", VM_STARTING, 2);
	result(w, "web1", HV_BUSY, ABSENT);
	assert_vm(w, "web1", VM_FAILED, 0);
	cr_assert_eq(vm(w, "web1")->reason.code, REASON_START_FAILED);
	world_free(w);
}

Test(brain_lock_wait, a_lock_without_a_lost_host_is_a_failure)
{
	struct world *w = world_new(1);

	vm_add(w, "web1", 1024, 0, true);
	result(w, "web1", HV_BUSY, ABSENT);
	assert_vm(w, "web1", VM_FAILED, 0);
	world_free(w);
}

Test(brain_lock_wait, a_former_level_tries_the_next_node)
{
	struct world *w = locked_out(4);

	assert_vm(w, "web1", VM_STARTING, 2);
	cr_assert_eq(vm(w, "web1")->attempts, 1);
	cr_assert_eq(vm(w, "web1")->lock_wait_us, 0);
	world_free(w);
}

Test(brain_lock_wait, other_vms_get_the_nodes_starts_but_not_the_room)
{
	struct world *w = locked_out(HV_LEVEL);

	set(w, "start_parallel", "1");
	node_drain(w, "host2");
	vm_add(w, "huge", node(w, 1)->mem_mib - vm(w, "web1")->mem_mib + 1, 0, true);
	assert_vm(w, "huge", VM_BLOCKED, 0);
	vm_add(w, "first", 64, -1, true);
	vm_add(w, "second", 64, -1, true);
	assert_vm(w, "first", VM_STARTING, 1);

	tick(w, 2000);
	cr_assert_eq(running_count(w, OP_VM_START), 1);
	result(w, "first", HV_OK, RUNNING);
	assert_vm(w, "second", VM_STARTING, 1);
	result(w, "second", HV_OK, RUNNING);
	tick(w, 250);
	cr_assert_not_null(vm_op(w, "web1"));
	world_free(w);
}

Test(brain_lock_wait, a_stop_and_a_drain_do_not_wait_for_the_lock)
{
	struct world *w = locked_out(HV_LEVEL);

	node_drain(w, "host1");
	tick(w, 2000);
	assert_vm(w, "web1", VM_STARTING, 2);
	result(w, "web1", HV_BUSY, ABSENT);
	cr_assert_eq(vm(w, "web1")->reason.code, REASON_LOCK_WAIT);
	vm_stop(w, "web1", false);
	assert_vm(w, "web1", VM_STOPPED, 0);
	world_free(w);
}

Test(brain_lock_wait, a_copy_that_its_node_reports_meanwhile_counts)
{
	struct world *w = locked_out(HV_LEVEL);

	observed(w, 1, "web1", PAUSED, HV__CAUSE__CAUSE_NONE);
	assert_vm(w, "web1", VM_PAUSED, 1);
	world_free(w);
}

Test(brain_lock_wait, a_rule_that_is_added_meanwhile_is_obeyed)
{
	struct world *w = locked_out(HV_LEVEL);

	running_vm(w, "db1", 2);
	rule_add(w, "pair", HV__RULE_KIND__RULE_TOGETHER, "web1 db1", "", true);
	tick(w, 2000);
	assert_vm(w, "web1", VM_STARTING, 2);
	world_free(w);
}
