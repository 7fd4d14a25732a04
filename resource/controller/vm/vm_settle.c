/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is done with a VM next: operations are begun, and called off where they serve nothing. */
#include "resource/controller/fence/arm.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/vm/carry.h"
#include "resource/controller/maintenance/guest_stop.h"
#include "resource/controller/fence/lock_wait.h"
#include "resource/controller/vm/route.h"
#include "resource/controller/vm/saved.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/vm/ties.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/placement/readiness.h"
#include "resource/placement/rule.h"
#include "resource/state/failover.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

static void begin_start(struct cluster *c, struct vm *vm)
{
	struct op_spec spec = {
	    .kind = OP_VM_START, .vm = vm, .node = vm->node, .parent = vm->request};

	hv_assert(!vm_start_barred(vm));
	if (vm_is_saved(vm)) {
		spec.timeout_s = c->tuning.migrate_timeout_s;
		vm->arriving = true;
	}
	op_begin(c, &spec, vm);
	failover_vm_placed(c, vm);
}

bool vm_start_on(struct cluster *c, struct vm *vm, hv_node_id node, const char *text)
{
	struct why why = WHY(PLACED, .subject = node_name(c, node), .text = text);

	hv_assert(vm->state == VM_PENDING && vm->node == 0 && vm->op == 0);
	hv_assert(vm->stale_ops == 0);
	hv_assert(vm->n_sought == 0);
	hv_assert(node_reachable(node_get(c, node)));
	if (!op_room(c))
		return false;
	if (vm->recover_from)
		why = WHY(RECOVERED, .subject = node_name(c, vm->recover_from));
	vm_prefer(c, vm, node);
	vm_set_node(c, vm, node);
	vm->epoch++;
	vm->prefer = 0;
	readiness_tell_limits(c, vm);
	vm_move(c, vm, VM_STARTING, why);
	begin_start(c, vm);
	return true;
}

/* True: the target had an obstacle, and is asked again before the VM moves (obstacle.h). */
static bool recheck(struct cluster *c, struct vm *vm, hv_node_id target, bool restarts)
{
	struct op_spec spec = {.kind = OP_VM_RECHECK,
			       .vm = vm,
			       .node = vm->node,
			       .target = target,
			       .flags = restarts ? OP_F_OFFLINE : 0};

	if (!vm_obstacle(vm, target))
		return false;
	if (op_begin(c, &spec, vm) && vm_refused(vm, target))
		vm->n_refused = 0;
	return true;
}

bool vm_migrate_to(struct cluster *c, struct vm *vm, hv_node_id target, hv_op_id parent,
		   struct why why)
{
	struct op_spec spec = {
	    .kind = OP_VM_MIGRATE, .vm = vm, .node = vm->node, .target = target, .parent = parent};

	hv_assert((vm->state == VM_RUNNING || vm->state == VM_PAUSED) && vm->op == 0);
	hv_assert(target != vm->node && vm->stale_ops == 0);
	if (vm_migration_held(vm) || !op_room(c))
		return false;
	if (recheck(c, vm, target, false))
		return false;
	if (vm_refused(vm, target))
		vm->n_refused = 0; /* the next round */
	if (vm->state == VM_PAUSED)
		spec.flags = OP_F_PAUSED;
	spec.timeout_s = carry_timeout_s(c, vm);
	vm_set_target(c, vm, target);
	vm_move(c, vm, VM_MIGRATING, why);
	op_begin(c, &spec, vm);
	carry_begin(c, vm);
	return true;
}

bool vm_relocate(struct cluster *c, struct vm *vm, struct why why)
{
	hv_assert(vm->state == VM_RUNNING && vm->op == 0 && vm->intent == INTENT_STARTED);
	if (vm_held(vm))
		return false;
	vm_move(c, vm, VM_STOPPING, why);
	vm_set_relocating(c, vm, true);
	return true;
}

bool vm_move_offline(struct cluster *c, struct vm *vm, hv_node_id target, bool save, struct why why)
{
	if (!vm_held(vm) && recheck(c, vm, target, !save))
		return false;
	if (!vm_held(vm))
		route_plan(c, vm, target);
	if (!vm_relocate(c, vm, why))
		return false; /* and nothing is changed */
	vm_prefer(c, vm, target);
	if (gate_open(c, GATE_OBSTACLES))
		vm->departure = save && !vm->devices ? DEPART_SAVE : DEPART_CHECKED;
	return true;
}

bool vm_move_to(struct cluster *c, struct vm *vm, hv_node_id target, hv_op_id parent,
		struct why why)
{
	if (vm->live_migration)
		return vm_migrate_to(c, vm, target, parent, why);
	return vm_move_offline(c, vm, target,
			       vm->saved.for_moves && !vm->saved.failed &&
				   !vendor_bars(c, vm, node_get(c, target), true, NULL),
			       why);
}

static enum vm_departure departure_of(const struct vm *vm)
{
	return vm->relocating && vm->intent == INTENT_STARTED && !vm->tries ? vm->departure
									    : DEPART_STOP;
}

/* The state's own operation, if its node can take it now; timeout_s 0: as usual. */
static void vm_begin(struct cluster *c, struct vm *vm, enum op_kind kind, uint32_t timeout_s)
{
	struct op_spec spec = {.kind = kind,
			       .vm = vm,
			       .node = vm->node,
			       .target = departure_of(vm) == DEPART_STOP ? 0 : vm->prefer,
			       .timeout_s = timeout_s,
			       .parent = vm->request};

	if (vm->retry_us || !node_reachable(node_get(c, vm->node)))
		return;
	if (!op_begin(c, &spec, vm))
		vm_set_retry(c, vm, c->now_us + HV_US_PER_S);
	else if (kind == OP_VM_SAVE)
		saved_begin(c, vm);
}

static void vm_begin_stop(struct cluster *c, struct vm *vm)
{
	const struct operation *req = request_of(c, vm);
	uint32_t timeout_s = vm->stop_timeout_s;
	bool force = req && (req->flags & OP_F_FORCE);

	if (req && req->timeout_s)
		timeout_s = req->timeout_s;
	/* Meant to run and yet stopping: a copy that its start left paused. */
	if (force || vm->tries || (vm->intent == INTENT_STARTED && !vm->relocating))
		vm_begin(c, vm, OP_VM_DESTROY, 0);
	else if (departure_of(vm) == DEPART_SAVE)
		vm_begin(c, vm, OP_VM_SAVE, 0);
	else
		vm_begin(c, vm, OP_VM_STOP, timeout_s);
}

/* An operation is in progress: does it still serve what is wanted? */
static void vm_settle_busy(struct cluster *c, struct vm *vm)
{
	struct operation *op = op_get(c, vm->op);
	const struct operation *req = request_of(c, vm);
	bool stop = vm->intent == INTENT_STOPPED;
	bool back = !stop && !vm->relocating; /* it was to stop, and is to run again */

	hv_assert(op && op->state == OP_RUNNING);
	if (vm_held_outside(vm))
		return;
	if (stop && (op_kind_info(op->kind)->traits & OP_YIELDS))
		op_cancel(c, op);
	if (vm->stale_ops && op->kind == OP_VM_START)
		op_cancel(c, op); /* a copy turned up meanwhile: it goes first */
	if (op->kind == OP_VM_SAVE && req && (req->flags & OP_F_FORCE))
		op_cancel(c, op);
	if (op->kind == OP_VM_STOP && (back || (req && (req->flags & OP_F_FORCE))))
		op_cancel(c, op);
}

static void vm_settle_removed(struct cluster *c, struct vm *vm)
{
	/* After a task the VM's reason may still name the user who has stopped it. */
	bool asked = vm->request && op_request(op_get(c, vm->request)) == REQ_REMOVE;
	_cleanup_free_ char *expiry = NULL;

	if (vm->stale_ops)
		return;
	journal_why(c, SEV_NOTICE, "vm", vm->name, vm_state_name(vm->state), "removed",
		    asked ? why_same(&vm->reason) : WHY(TASK_ENDED));
	expiry = backup_removed_add(c, vm);
	request_end(c, vm, HV_OK, expiry);
	whereabouts_disown(c, vm);
	ties_keep(c, vm);
	vm_delete(c, vm);
}

static void vm_settle_stopped(struct cluster *c, struct vm *vm)
{
	if (vm->removing)
		vm_settle_removed(c, vm);
	else if (vm->intent == INTENT_STARTED && !vm_held_outside(vm))
		vm_move(c, vm, VM_PENDING, why_same(&vm->reason));
}

/* It waits to be started. */
static void vm_settle_down(struct cluster *c, struct vm *vm)
{
	if (vm->intent == INTENT_STOPPED)
		vm_absent(c, vm, why_same(&vm->reason));
	else if (vm->state == VM_FAILED && vm->retry_us == 0 && !vm->given_up)
		vm_move(c, vm, VM_PENDING, why_same(&vm->reason));
	else if (vm->state == VM_PENDING && vm->task && (vm->task->flags & STEP_START) &&
		 !vm->n_sought)
		return; /* the task reports why the start has failed */
	else if (vm->state == VM_PENDING && vm_start_held(vm) && !(vm->task && vm->n_sought))
		vm_reason(c, vm, vm_held_why(vm));
	else if (vm->state == VM_PENDING && vm->n_sought)
		whereabouts_settle(c, vm);
}

/* Those that need it are stopped first, unless it is to be destroyed at once. */
static bool must_wait_to_stop(struct cluster *c, const struct vm *vm)
{
	const struct operation *req = request_of(c, vm);

	return vm->n_rules && !(req && (req->flags & OP_F_FORCE)) && rules_hold_stop(vm);
}

/* A task survives the end of QEMU in any step, so a forced stop does not wait for it. */
static bool stop_held(struct cluster *c, const struct vm *vm)
{
	const struct operation *req = request_of(c, vm);

	return vm_fills(vm) || (req && (req->flags & OP_F_FORCE)) ? vm_held_outside(vm)
								  : vm_held(vm);
}

static void vm_settle_up(struct cluster *c, struct vm *vm)
{
	bool stop = vm->intent == INTENT_STOPPED && !stop_held(c, vm);
	bool doubtful = vm->reason.code == REASON_UNKNOWN && vm->state != VM_RESUMING;

	if (doubtful && node_reachable(node_get(c, vm->node)))
		vm_move(c, vm, VM_CHECKING,
			why_same(&vm->reason)); /* its node can tell again: ask */
	else if (stop && !must_wait_to_stop(c, vm))
		vm_move(c, vm, VM_STOPPING, why_same(&vm->reason));
	else if (stop)
		return;
	else if (vm->state == VM_RUNNING && vm->want_paused && (!vm_held(vm) || vm_fills(vm)))
		vm_begin(c, vm, OP_VM_PAUSE, 0);
	else if (vm->state == VM_PAUSED && vm->arriving && !vm->want_paused)
		vm_move(c, vm, VM_RESUMING, why_same(&vm->reason));
	else if (vm->state == VM_RESUMING && vm->want_paused)
		vm_move(c, vm, VM_PAUSED, why_same(&vm->reason));
	else if (vm->state == VM_RESUMING)
		vm_begin(c, vm, OP_VM_RESUME, 0);
}

/* What goes on though the cluster is disarmed: the end of a migration, questions, and what begins
 * nothing. */
static bool finishes(const struct vm *vm)
{
	if (vm->op || vm->node == 0)
		return true;
	return vm->intent == INTENT_STARTED &&
	       (vm->state == VM_RESUMING || vm->state == VM_CHECKING ||
		(vm->state == VM_PAUSED && vm->arriving) || vm->reason.code == REASON_UNKNOWN);
}

void vm_settle(struct cluster *c, struct vm *vm)
{
	if (!vm->op && !vm->lock && guest_stop_overrides(c, vm)) {
		vm_begin_stop(c, vm);
		return;
	}
	if (!is_armed(c) && !finishes(vm))
		return;
	if (vm->op) {
		vm_settle_busy(c, vm);
		return;
	}
	if (vm->removing && !vm->managed) {
		vm_settle_removed(c, vm); /* whatever it does */
		return;
	}
	switch (vm->state) {
	case VM_STOPPED:
		vm_settle_stopped(c, vm);
		return;
	case VM_PENDING:
	case VM_FAILED:
	case VM_BLOCKED:
		vm_settle_down(c, vm);
		return;
	case VM_RUNNING:
	case VM_PAUSED:
	case VM_RESUMING:
		vm_settle_up(c, vm);
		return;
	case VM_STOPPING:
		if (!vm_held_outside(vm) &&
		    (!vm->relocating || vm->tries || !rules_hold_restart(c, vm)))
			vm_begin_stop(c, vm);
		return;
	case VM_CHECKING:
		vm_begin(c, vm, OP_VM_PROBE, 0);
		return;
	case VM_STARTING:
		if (lock_wait_settle(c, vm))
			begin_start(c, vm);
		return;
	case VM_MIGRATING:
		hv_panic(__FILE__, __LINE__, "a VM that migrates has no operation");
	case VM_FROZEN:
		if (vm->intent == INTENT_STOPPED && vm->node == 0)
			vm_absent(c, vm, why_same(&vm->reason));
		return;
	case VM_RECOVERING:
		if (vm->managed == (vm->reason.code == REASON_UNMANAGED))
			vm_reason(c, vm, vm_why_recovering(c, vm));
		return;
	}
}
