/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dynamic memory in the brain, and the budget that clusterd makes of it. Nodes have 8 GiB. */
#include "clusterd/mirrors/memory_budget.h"
#include "resource/state/level.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

static struct world *with_web1_of_6_gib(struct world *w)
{
	vm_add(w, "web1", 6144, 0, true);
	result(w, "web1", HV_OK, RUNNING);
	return w;
}

static void set_expecting(struct world *w, const char *key, const char *value, enum hv_rc rc)
{
	vm_set(w, "web1", key, value);
	cr_assert_eq(w->rc, rc, "%s=%s: %s", key, value, w->text);
}

Test(brain_memory, placement_counts_the_floor)
{
	struct world *w = with_web1_of_6_gib(world_new(1));

	vm_add(w, "web2", 4096, 0, true);
	assert_vm(w, "web2", VM_BLOCKED, 0);

	set_expecting(w, "memory_floor", "1.5G", HV_OK);

	assert_vm(w, "web2", VM_STARTING, 1);
	cr_assert_eq(cluster_node(w->c, 1)->mem_used_mib, 1536 + 4096);
	world_free(w);
}

Test(brain_memory, a_floor_rises_only_as_far_as_the_node_has_room)
{
	struct world *w = with_web1_of_6_gib(world_new(1));

	set_expecting(w, "memory_floor", "1G", HV_OK);
	vm_add(w, "web2", 4096, 0, true);

	set_expecting(w, "memory_floor", "off", HV_NO_CAPACITY);
	set_expecting(w, "memory_floor", "4097M", HV_NO_CAPACITY);
	set_expecting(w, "memory_floor", "4G", HV_OK);
	world_free(w);
}

Test(brain_memory, impossible_bounds_are_refused)
{
	static const char *const floors[] = {"512", "1M", "-1G", "7G", "17T", "much"};
	struct world *w = with_web1_of_6_gib(world_new(1));

	for (size_t i = 0; i < ARRAY_SIZE(floors); i++)
		set_expecting(w, "memory_floor", floors[i], HV_BAD_INPUT);
	set_expecting(w, "memory_ceiling", "2G", HV_BAD_INPUT);
	set_expecting(w, "memory_floor", "2G", HV_OK);
	set_expecting(w, "memory_ceiling", "1G", HV_BAD_INPUT);
	set_expecting(w, "memory_ceiling", "7G", HV_BAD_INPUT);
	set_expecting(w, "memory_ceiling", "3G", HV_OK);
	set_expecting(w, "memory_floor", "4G", HV_BAD_INPUT);
	world_free(w);
}

Test(brain_memory, the_floor_stays_during_a_migration)
{
	struct world *w = with_web1_of_6_gib(world_new(2));

	vm_migrate(w, "web1", "host2");
	set_expecting(w, "memory_floor", "1G", HV_BUSY);
	world_free(w);
}

Test(brain_memory, the_attributes_wait_for_their_gate)
{
	struct world *w =
	    with_web1_of_6_gib(world_of_level(1, gate_level(GATE_DYNAMIC_MEMORY) - 1));

	set_expecting(w, "memory_floor", "1G", HV_REFUSED);
	set_expecting(w, "memory_ceiling", "1G", HV_REFUSED);
	set_expecting(w, "memory_priority", "1", HV_REFUSED);
	cr_assert_eq(cluster_node(w->c, 1)->mem_used_mib, 6144);
	world_free(w);
}

static void count_request(void *user, const Hv__HvRequest *request _unused_)
{
	++*(unsigned *)user;
}

static bool is_sent(struct memory_budget *b, const struct world *w)
{
	unsigned sent = 0;

	memory_budget_reconcile(b, w->c, 1, count_request, &sent);
	return sent;
}

Test(brain_memory, the_budget_leaves_room_for_arriving_vms)
{
	struct world *w = with_web1_of_6_gib(world_new(2));
	struct memory_budget b = {0};

	cr_assert_not(is_sent(&b, w));
	set_expecting(w, "memory_floor", "1G", HV_OK);
	cr_assert(is_sent(&b, w));
	cr_assert(b.sent.pool_mib == 8192 && b.sent.vms[0]->ceiling_mib == 6144);
	vm_add(w, "web2", 4096, 0, true);
	result(w, "web2", HV_OK, RUNNING);
	cr_assert_not(is_sent(&b, w), "web2 is on the other host");

	vm_migrate(w, "web2", "host1");

	cr_assert(is_sent(&b, w));
	cr_assert(b.sent.pool_mib == 4096 && b.sent.arriving_mib == 4096);
	memory_budget_forget(&b);
	cr_assert(is_sent(&b, w));
	memory_budget_forget(&b);
	world_free(w);
}
