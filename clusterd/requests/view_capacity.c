/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether the other hosts have room for the VMs of a host that fails. Rules are not considered. */
#include "clusterd/requests/view_items.h"

#include "resource/placement/placement.h"
#include "resource/state/vm_memory.h"

#include <inttypes.h>

struct target {
	const struct node *node;
	struct load load; /* what the host has taken over */
};

static int64_t free_mib(const struct target *t)
{
	return (int64_t)placement_free_mib(t->node) - t->load.mem_mib;
}

static struct target *roomiest(const struct view *v, const struct vm *vm, struct target *targets,
			       size_t count, bool with_storage)
{
	struct target *best = NULL;

	for (size_t i = 0; i < count; i++) {
		struct load load = targets[i].load;

		if (best && free_mib(&targets[i]) <= free_mib(best))
			continue;
		load_add(&load, vm, 1);
		if (placement_room(v->c, targets[i].node, &load) == FIT_OK &&
		    !(with_storage && view_storage_lacking(v, vm, targets[i].node)))
			best = &targets[i];
	}
	return best;
}

/* Puts the VM on the host with the most free memory. False: it fits nowhere. */
static bool place(const struct view *v, const struct vm *vm, struct target *targets, size_t count)
{
	struct target *best = roomiest(v, vm, targets, count, false);

	/* Each status does this for all VMs, so storage is looked up for one host if that has it. */
	if (best && view_storage_lacking(v, vm, best->node))
		best = roomiest(v, vm, targets, count, true);
	if (best)
		load_add(&best->load, vm, 1);
	return best != NULL;
}

static bool some_lack_storage(const struct view *v, const struct vm *vm,
			      const struct target *targets, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (view_storage_lacking(v, vm, targets[i].node))
			return true;
	return false;
}

char *view_capacity_text(const struct view *v, const struct node *n)
{
	struct target targets[HV_MAX_NODES];
	const struct vm *first = NULL;
	size_t count = 0, online = 0, left = 0;
	uint64_t left_mib = 0;

	for (size_t i = 0; i < cluster_node_count(v->c) && count < HV_MAX_NODES; i++) {
		const struct node *other = cluster_node_at(v->c, i);

		if (other == n || other->state != NODE_ONLINE)
			continue;
		online++;
		if (other->admin == NODE_ACTIVE && !other->quarantined)
			targets[count++] = (struct target){.node = other};
	}
	if (!online || n->state != NODE_ONLINE)
		return NULL;
	for (size_t i = 0; i < n->by_rank.count; i++) {
		const struct vm *vm = n->by_rank.items[i];

		/* A migrating VM is counted on its target already. */
		if (vm->intent != INTENT_STARTED || !vm->managed || vm->target ||
		    place(v, vm, targets, count))
			continue;
		first = first ? first : vm;
		left++;
		left_mib += vm_guaranteed_mib(vm);
	}
	if (!first)
		return NULL;
	return hv_xasprintf("if %s fails, the other hosts have no room for %zu of its VMs (%" PRIu64
			    " MiB; the first is %s%s)",
			    n->name, left, left_mib, first->name,
			    some_lack_storage(v, first, targets, count)
				? ", whose storage not all of them have"
				: "");
}
