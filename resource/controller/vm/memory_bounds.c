/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/memory_bounds.h"

#include "resource/controller/admin.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/placement/placement.h"
#include "resource/state/vm_memory.h"

#include <inttypes.h>

static uint32_t value_after(const Hv__VmSet *cmd, const char *key, uint32_t value)
{
	for (size_t i = 0; i < cmd->n_attributes; i++)
		if (strcmp(cmd->attributes[i]->key, key) == 0)
			value = (uint32_t)vm_attribute_value(key, cmd->attributes[i]->value);
	return value;
}

static struct answer check_room(const struct cluster *c, const struct vm *vm,
				const struct vm *after)
{
	_cleanup_free_ char *migrate = hv_xasprintf("hvcluster vm migrate %s", vm->name);
	_cleanup_free_ char *explain = hv_xasprintf("hvcluster vm explain %s", vm->name);
	const struct node *n = cluster_node(c, vm->node);
	struct load more = {0};

	if (vm->target || vm->stale_ops)
		return answer_no(HV_BUSY, explain,
				 "VM " SUBJECT " is changing hosts: set memory_floor afterwards",
				 vm->name);
	load_add(&more, after, 1);
	load_add(&more, vm, -1);
	if (n && placement_room(c, n, &more) != FIT_OK)
		return answer_no(HV_NO_CAPACITY, migrate,
				 "%s cannot guarantee VM " SUBJECT " %" PRId64 " MiB more: %" PRIu64
				 " MiB are free",
				 n->name, vm->name, more.mem_mib, placement_free_mib(n));
	return answer_ok(0);
}

struct answer memory_bounds_check(const struct cluster *c, const struct vm *vm,
				  const Hv__VmSet *cmd)
{
	_cleanup_free_ char *set_both =
	    hv_xasprintf("hvcluster vm set %s memory_floor=SIZE memory_ceiling=SIZE", vm->name);
	_cleanup_free_ char *set_max =
	    hv_xasprintf("hvcluster vm set %s max_memory=SIZE", vm->name);
	uint32_t floor = value_after(cmd, "memory_floor", vm->memory_floor_mib);
	uint32_t ceiling = value_after(cmd, "memory_ceiling", vm->memory_ceiling_mib);
	bool new_floor = floor != vm->memory_floor_mib;
	bool new_ceiling = ceiling != vm->memory_ceiling_mib;
	struct vm after = *vm;

	if ((new_floor && floor > vm->mem_mib) || (new_ceiling && ceiling > vm->mem_mib))
		return answer_no(HV_BAD_INPUT, set_max,
				 "VM " SUBJECT " has %" PRIu64
				 " MiB: floor and ceiling cannot be higher",
				 vm->name, vm->mem_mib);
	if (ceiling && floor > ceiling)
		return answer_no(HV_BAD_INPUT, set_both,
				 "memory_floor (%u MiB) is above memory_ceiling (%u MiB)", floor,
				 ceiling);
	if (new_ceiling && ceiling && !floor)
		return answer_no(HV_BAD_INPUT, set_both,
				 "memory_ceiling has no effect without memory_floor");
	after.memory_floor_mib = floor;
	return new_floor ? check_room(c, vm, &after) : answer_ok(0);
}

uint64_t largest_node_mib(const struct cluster *c)
{
	uint64_t max = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		if (!c->nodes[i]->configured)
			continue;
		if (c->nodes[i]->mem_mib == 0)
			return 0;
		if (c->nodes[i]->mem_mib > max)
			max = c->nodes[i]->mem_mib;
	}
	return max;
}
