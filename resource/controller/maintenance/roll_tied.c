/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/roll_tied.h"

#include "resource/controller/maintenance/drain.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"

/* Unlike memory, all units of a device are often in use, and no other VM can move aside. */
static bool lacks_units(const struct vm *vm, const struct node *n)
{
	struct stock_load needs = {0};

	stock_load_add(&needs, vm, +1);
	return vm->devices && stock_lacking(n, &needs);
}

bool roll_vm_is_tied(const struct cluster *c, const struct vm *vm)
{
	if (vm->state != VM_RUNNING || vm->intent != INTENT_STARTED || vm->want_paused ||
	    vm_held(vm))
		return false;
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->configured && n->id != vm->node && !vm_obstacle(vm, n->id) &&
		    !lacks_units(vm, n) && !placement_barred(c, vm, n, vm->live_migration))
			return false;
	}
	return true;
}

static bool only_tied_are_left(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];
		_cleanup_free_ char *why = NULL;

		if (vm->state == VM_STOPPING && !vm->tries)
			continue;
		if (!roll_vm_is_tied(c, vm) || drain_item(c, n, vm, &why) != ITEM_STUCK)
			return false;
	}
	return true;
}

static bool has_dependent_here(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct vm *dependent = rule_dependent(vm->rules[i], vm);

		if (dependent && dependent->node == vm->node)
			return true;
	}
	return false;
}

void roll_tied_stop(struct cluster *c, struct node *n)
{
	if (!c->roll.stop_tied || !c->roll.turn.drained || n->admin != NODE_DRAINING ||
	    !only_tied_are_left(c, n))
		return;
	for (size_t i = 0; i < n->owned.count; i++) {
		struct vm *vm = n->owned.items[i];

		if (vm->state != VM_RUNNING || has_dependent_here(vm))
			continue;
		vm_relocate(c, vm, WHY(ROLL_TIED, .subject = n->name));
		vm->roll_host = n->id;
		if (!n->drain_op) /* it was held by these VMs */
			drain_begin(c, n, ROLL_ACTOR);
	}
}

void roll_tied_release(struct cluster *c)
{
	if (c->roll.state == ROLL_NONE)
		return;
	for (size_t i = 0; c->vms_in_state[VM_FROZEN] && i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		if (vm->state == VM_FROZEN && !vm->node && vm->roll_host &&
		    vm->intent == INTENT_STARTED && !roll_tied_waits(c, vm))
			vm_move(c, vm, VM_PENDING, why_same(&vm->reason));
	}
}

const struct vm *roll_tied_down(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; c->roll.stop_tied && i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->roll_host == n->id && vm->managed && !rules_idle(vm))
			return vm;
	}
	return NULL;
}
