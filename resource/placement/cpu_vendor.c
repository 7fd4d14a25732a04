/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/cpu_vendor.h"

#include "resource/placement/placement.h"
#include "resource/placement/rule.h"

#include <stdio.h>

bool vendor_is_foreign(const char *vendor, const struct node *n)
{
	return vendor && node_cpu_vendor(n) && strcmp(vendor, node_cpu_vendor(n)) != 0;
}

char *vendor_copy(const struct node *n)
{
	return node_cpu_vendor(n) ? hv_xstrdup(node_cpu_vendor(n)) : NULL;
}

static bool could_take(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	struct load load = {0};

	if (vm->node != n->id && vm->reserved != n->id)
		load_add(&load, vm, +1);
	return placement_stays(c, vm, n) && fitness_of(c, vm, n, NULL) != FITNESS_UNFIT &&
	       placement_room(c, n, &load) == FIT_OK;
}

bool vendor_is_missing(const struct cluster *c, const struct vm *vm, const char *vendor)
{
	bool others = false;

	for (size_t i = 0; vendor && i < c->n_nodes; i++) {
		if (vendor_is_foreign(vendor, c->nodes[i]))
			others = true;
		else if (could_take(c, vm, c->nodes[i]))
			return false;
	}
	return others;
}

/* The force ends with its request, so that a VM whose restore fails returns to its own vendor. */
static bool is_forced(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct operation *req = cluster_op(c, vm->request);

	return req && (req->flags & OP_F_CROSS) && req->target == n->id;
}

bool vendor_rejects_saved(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return vendor_is_foreign(vm->saved.cpu_vendor, n) && !is_forced(c, vm, n);
}

static bool moves_with_memory(const struct cluster *c, const struct vm *vm)
{
	const struct operation *req = cluster_op(c, vm->request);

	return vm->live_migration || (req && (req->flags & OP_F_SAVE)) ||
	       (vm->saved.for_moves && !vm->saved.failed && !vm->devices);
}

static bool bars_saved(const struct cluster *c, const struct vm *vm, const struct node *n,
		       char why[FITNESS_WHY_SIZE])
{
	const char *vendor = vm->saved.cpu_vendor;

	/* A VM that was saved only to move boots rather than stay down (saved.c). */
	if (!vendor_rejects_saved(c, vm, n) ||
	    (vm->saved.kind == SAVED_TO_MOVE && vendor_is_missing(c, vm, vendor)))
		return false;
	if (why)
		snprintf(why, FITNESS_WHY_SIZE,
			 "memory that was saved on %.63s cannot be restored on %.63s ('vm discard' "
			 "lets the VM boot)",
			 vendor, node_cpu_vendor(n));
	return true;
}

static bool bars_running(const struct cluster *c, const struct vm *vm, const struct node *n,
			 char why[FITNESS_WHY_SIZE])
{
	const char *vendor = node_cpu_vendor(cluster_node(c, vm->node));

	if (!vendor_is_foreign(vendor, n) || is_forced(c, vm, n) || !moves_with_memory(c, vm))
		return false;
	if (why)
		snprintf(
		    why, FITNESS_WHY_SIZE,
		    "a guest moves from %.63s to %.63s only by a restart (live_migration=off%s)%s",
		    vendor, node_cpu_vendor(n), vm->saved.for_moves ? " offline_move=restart" : "",
		    vm_verdict_has(vm, n, CODE_CPU) ? ", and with cpu_model=cluster" : "");
	return true;
}

bool vendor_bars(const struct cluster *c, const struct vm *vm, const struct node *n, bool moves,
		 char why[FITNESS_WHY_SIZE])
{
	if (vm->saved.cpu_vendor)
		return bars_saved(c, vm, n, why);
	return moves && vm_is_up(vm) && bars_running(c, vm, n, why);
}
