/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/lock_wait.h"

#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define TURN_US (250 * HV_US_PER_MS) /* while its node is busy with other starts */

static bool met_lock(const struct cluster *c, const struct vm *vm, const Hv__OpResult *res)
{
	if (res->rc != HV_BUSY || res->observed != HV__OBSERVED__OBSERVED_ABSENT ||
	    !vm->recover_from || !gate_open(c, vm->task ? GATE_TASK_OUTSIDE : GATE_LOCK_WAIT))
		return false;
	return !vm->lock_wait_us || c->now_us - vm->lock_wait_us < LOCK_WAIT_MAX_US;
}

bool lock_wait_result(struct cluster *c, struct vm *vm, const Hv__OpResult *res)
{
	const char *lost = node_name(c, vm->recover_from);

	if (!met_lock(c, vm, res)) {
		if (vm->reason.code == REASON_LOCK_WAIT)
			vm_reason(c, vm, WHY(RECOVERED, .subject = lost));
		return false;
	}
	if (!vm->lock_wait_us) {
		vm->lock_wait_us = c->now_us;
		journal_why(c, SEV_WARNING, "vm", vm->name, "starting", "waiting",
			    WHY(LOCK_WAIT, .subject = lost));
	}
	if (vm->intent == INTENT_STARTED)
		vm_reason(c, vm, WHY(LOCK_WAIT, .subject = lost));
	vm_set_retry(c, vm, c->now_us + LOCK_WAIT_RETRY_US);
	vm_touch(c, vm);
	return true;
}

/* Rules bind a VM that has no node yet more tightly than one that has, so it is asked as such a one. */
static bool may_start_on(const struct cluster *c, struct vm *vm, const struct node *n)
{
	const struct vm *other;
	bool may;

	vm->node = 0;
	may = placement_stays(c, vm, n) && rules_start_order(c, vm, &other) == START_FREE;
	vm->node = n->id;
	return may;
}

static bool keeps_its_place(const struct cluster *c, struct vm *vm, const struct node *n)
{
	/* The tries together are the one attempt of a task's start. */
	bool held =
	    vm->task && (vm->task->flags & STEP_START) ? vm_held_outside(vm) : vm_start_held(vm);

	if (vm->task && !gate_open(c, GATE_TASK_OUTSIDE))
		return false;
	return vm->intent == INTENT_STARTED && !vm->stale_ops && !held && !vm_start_barred(vm) &&
	       node_reachable(n) && may_start_on(c, vm, n);
}

bool lock_wait_settle(struct cluster *c, struct vm *vm)
{
	const struct node *n = node_get(c, vm->node);

	if (!keeps_its_place(c, vm, n)) {
		vm_absent(c, vm, why_same(&vm->reason)); /* the last try has proven it */
		return false;
	}
	if (vm->retry_us)
		return false;
	if (n->starts_running < c->tuning.start_parallel && op_room(c))
		return true;
	vm_set_retry(c, vm, c->now_us + TURN_US);
	return false;
}
