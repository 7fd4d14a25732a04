/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/guest_stop.h"

#include "resource/controller/fence/arm.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/rule.h"
#include "resource/state/operation.h"

static bool is_on_going_host(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->node);

	return vm->managed && node_reachable(n) && n->going;
}

bool guest_stop_overrides(const struct cluster *c, const struct vm *vm)
{
	return !is_armed(c) && vm->state == VM_STOPPING && is_on_going_host(c, vm);
}

bool guest_stop_is_awaited(const struct cluster *c, const struct vm *vm)
{
	if (!is_on_going_host(c, vm))
		return false;
	if (vm->op || vm->state == VM_RUNNING || vm->state == VM_PAUSED)
		return true;
	if (is_armed(c))
		return vm->tries < DRAIN_STUCK_TRIES;
	/* Unless the cluster is armed, nothing is tried again and no start is begun. */
	return !vm->retry_us && vm->state == VM_STOPPING;
}

static bool waits_for_dependent(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct vm *dependent = rule_dependent(vm->rules[i], vm);

		if (dependent && guest_stop_is_awaited(c, dependent))
			return true;
	}
	return false;
}

/* A task survives the end of QEMU, but is waited for while the VM could still move afterwards. */
static bool waits_for_task(const struct cluster *c, const struct vm *vm)
{
	return vm_in_task(vm) && !vm_fills(vm) && (is_armed(c) || (vm->task && vm->task->paused));
}

bool guest_stop(struct cluster *c, struct vm *vm, struct why why)
{
	struct operation *op = vm->op ? op_get(c, vm->op) : NULL;

	if (!guest_stop_is_awaited(c, vm))
		return false;
	if (op && !is_armed(c) && (op_kind_info(op->kind)->traits & OP_YIELDS))
		op_cancel(c, op);
	if (op || waits_for_dependent(c, vm) || waits_for_task(c, vm))
		return true;
	vm_unlock(c, vm, why);
	if (vm->state != VM_RUNNING && vm->state != VM_PAUSED)
		return true;
	vm_move(c, vm, VM_STOPPING, why);
	vm_set_relocating(c, vm, vm->intent == INTENT_STARTED);
	if (!is_armed(c))
		vm_prefer(c, vm, vm->node);
	return true;
}
