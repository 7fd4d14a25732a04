/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/belief.h"

enum belief belief_of(const struct cluster *c, const struct vm *vm, hv_node_id self)
{
	const struct operation *op = vm->op ? cluster_op(c, vm->op) : NULL;

	if (op && op->state == OP_RUNNING && (op->node == self || op->target == self))
		return BELIEF_NONE;
	if (vm->node != self) {
		bool coming = vm->state == VM_MIGRATING || vm->state == VM_RESUMING;

		return coming && vm->target == self ? BELIEF_NONE : BELIEF_ABSENT;
	}
	switch (vm->state) {
	case VM_RUNNING:
		return BELIEF_RUNNING;
	case VM_PAUSED: /* a step may let it run for a moment (hypervisor/running/activate.h) */
		return vm->want_paused && vm->task && vm->task->step_op ? BELIEF_NONE
									: BELIEF_PAUSED;
	case VM_STOPPED:
	case VM_PENDING:
	case VM_FAILED:
	case VM_BLOCKED:
		return BELIEF_ABSENT;
	case VM_STARTING:
	case VM_MIGRATING:
	case VM_RESUMING:
	case VM_STOPPING:
	case VM_RECOVERING:
	case VM_CHECKING:
	case VM_FROZEN:
		return BELIEF_NONE;
	}
	return BELIEF_NONE;
}

bool belief_agrees(enum belief belief, Hv__Observed observed)
{
	switch (belief) {
	case BELIEF_NONE:
		return true;
	case BELIEF_ABSENT:
		return observed == HV__OBSERVED__OBSERVED_ABSENT;
	case BELIEF_RUNNING:
		return observed == HV__OBSERVED__OBSERVED_RUNNING;
	case BELIEF_PAUSED: /* a VM that was migrated while paused has never run here */
		return observed == HV__OBSERVED__OBSERVED_PAUSED ||
		       observed == HV__OBSERVED__OBSERVED_INCOMING;
	}
	return true;
}
