/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A guest has shut itself down: what becomes of its VM (attribute guest_shutdown). */
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/operation.h"

/*
 * Did the cluster ask the guest to shut down, and was then told to let it run? The guest may do it
 * even so, and late: that is not its own wish.
 */
static bool was_told_to(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < c->ops.count; i++) {
		const struct operation *op = c->ops.items[i];

		if (op->kind == OP_VM_STOP && op->vm && strcmp(op->vm, vm->uuid) == 0 &&
		    op->ended_us == vm->since_us)
			return true;
	}
	return false;
}

bool vm_guest_left(struct cluster *c, struct vm *vm, Hv__Observed observed, Hv__Cause cause)
{
	const struct node *n = node_get(c, vm->node);

	if (!vm->stays_off || observed != HV__OBSERVED__OBSERVED_ABSENT)
		return false;
	if (vm->op || vm->seen_on || vm->intent == INTENT_STOPPED || vm->state == VM_STOPPING ||
	    n->leaving != NODE_STAYS)
		return false;
	if (cause == HV__CAUSE__CAUSE_NONE && vm->state != VM_CHECKING) {
		vm_move(c, vm, VM_CHECKING, WHY(UNKNOWN, .subject = n->name));
		return true;
	}
	if (cause != HV__CAUSE__CAUSE_GUEST_SHUTDOWN || was_told_to(c, vm))
		return false;
	vm->intent = INTENT_STOPPED;
	rules_notice(c, vm);
	vm_absent(c, vm, WHY(GUEST_STOPPED, .subject = n->name));
	return true;
}
