/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What an executor answered. `observed` is believed first, the result code second. */
#include "proto/phrases.h"
#include "resource/controller/vm/carry.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/fence/lock_wait.h"
#include "resource/controller/fence/member_fence.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/vm/obstacle.h"
#include "resource/controller/vm/outage.h"
#include "resource/controller/vm/overlay.h"
#include "resource/controller/vm/saved.h"
#include "resource/controller/vm/switched_off.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/uplink_loss.h"
#include "resource/placement/fitness.h"
#include "resource/state/failover.h"
#include "resource/state/guest_facts.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define RESUME_TRIES 8 /* of a copy that came by migration, before the VM is started afresh */
#define STOP_TRIES 3   /* after which it counts as one that cannot be stopped */

static bool result_good(enum op_kind kind, const Hv__OpResult *res)
{
	uint32_t success = op_kind_info(kind)->success;

	return success & 1u << res->observed && (!(success & AND_RC_OK) || res->rc == HV_OK);
}

static struct why unknown(struct cluster *c, const struct vm *vm)
{
	return WHY(UNKNOWN, .subject = node_name(c, vm->node));
}

static bool is_restored(const struct vm *vm, const struct operation *op, const Hv__OpResult *res)
{
	return op->kind == OP_VM_START && vm_is_saved(vm) && res->rc == HV_OK &&
	       res->observed == HV__OBSERVED__OBSERVED_PAUSED;
}

static void count_attempt(struct vm *vm)
{
	if (vm->attempts < UINT32_MAX)
		vm->attempts++;
}

static bool is_warning(const struct cluster *c, const Hv__OpResult *res)
{
	return codes_at_level(c, res->codes) & CODE_KNOWN ? res->codes & CODE_WARNS
							  : phrases_begins_with_warning(res->text);
}

/*
 * During an upgrade a warning cannot be an event of its own, so it goes into the reason's text.
 * vm_reason() compares texts, and older hosts lack this one. So only the reasons of a placement get
 * it: no later vm_reason() names one of them.
 */
static struct why why_started(const struct cluster *c, const struct vm *vm, const Hv__OpResult *res)
{
	struct why why = why_same(&vm->reason);
	bool placed = why.code == REASON_PLACED || why.code == REASON_RECOVERED;

	if (placed && vm->state == VM_STARTING && is_warning(c, res) &&
	    !gate_open(c, GATE_ALL_KEPT))
		why.text = res->text;
	return why;
}

/* The VM runs, but without something that it had. */
static void tell_warning(struct cluster *c, struct vm *vm, const Hv__OpResult *res)
{
	struct operation *req = op_get(c, vm->request);

	if (!is_warning(c, res) || !gate_open(c, GATE_ALL_KEPT))
		return;
	journal(c, SEV_WARNING, "vm", vm->name, "start", "warning",
		phrases_after_warning(res->text));
	if (!req || op_request(req) != REQ_START || vm->state != VM_RUNNING)
		return;
	op_note(c, req, CODE_WARNS);
	request_end(c, vm, HV_OK, res->text);
}

static void start_result(struct cluster *c, struct vm *vm, const struct operation *op,
			 const Hv__OpResult *res)
{
	failover_vm_tried(c, vm, res);
	if (lock_wait_result(c, vm, res))
		return;
	if (is_restored(vm, op, res)) {
		bool resumes = vm->intent == INTENT_STARTED && !op->cancel;

		vm_move(c, vm, resumes ? VM_RESUMING : VM_STOPPING, why_started(c, vm, res));
		tell_warning(c, vm, res);
		return;
	}
	switch (res->observed) {
	case HV__OBSERVED__OBSERVED_RUNNING:
		/* The guest may end before a verdict has the models, and would then take any device. */
		if (*res->device_models && gate_open(c, GATE_START_MODELS))
			vm_set_devices(c, vm, res->device_models);
		vm_running(c, vm, why_started(c, vm, res));
		tell_warning(c, vm, res);
		return;
	case HV__OBSERVED__OBSERVED_ABSENT:
		if (op->cancel && res->rc == HV_CANCELLED) {
			vm_absent(c, vm, why_same(&vm->reason));
			return;
		}
		if (res->rc == HV_HELD && (vm->find_overlays || vm->n_overlays)) {
			overlay_found(c, vm, res);
			return;
		}
		/* A host that lacks a disk has not run the guest. */
		if (res->rc == HV_NOT_FOUND && fitness_disk_host_is_guessed(vm) &&
		    vm->fitness.disk_host == vm->node)
			vm->fitness.disk_host = vm->fitness.guessed_host = 0;
		count_attempt(vm);
		vm_start_failed(c, vm, res->text);
		return;
	case HV__OBSERVED__OBSERVED_PAUSED:
	case HV__OBSERVED__OBSERVED_INCOMING:
		/* Half started, never seen to run: destroyed and tried again. */
		count_attempt(vm);
		vm_move(c, vm, VM_STOPPING,
			WHY(START_FAILED, .subject = node_name(c, vm->node),
			    .text = "it was left paused"));
		return;
	case HV__OBSERVED__OBSERVED_UNKNOWN:
	case _HV__OBSERVED_IS_INT_SIZE:
		break;
	}
	count_attempt(vm);
	vm_move(c, vm, VM_CHECKING, unknown(c, vm));
}

/* The setting on_stop_failure: the node is fenced, or (default, or no device) the VM is stopped
 * again and again. */
static void cannot_stop(struct cluster *c, const struct vm *vm, hv_node_id node, const char *text)
{
	struct node *n = node_get(c, node);

	if (c->tuning.fence_on_stop_failure && !vm_held_outside(vm) && !n->fence_wanted)
		member_fence_want(c, n, WHY(STOP_FAILED_FENCE, .subject = vm->name, .text = text));
}

static void stop_result(struct cluster *c, struct vm *vm, const struct operation *op,
			const Hv__OpResult *res)
{
	struct why failed = WHY(STOP_FAILED, .subject = node_name(c, vm->node), .text = res->text);

	bool back = vm->intent == INTENT_STARTED && !vm->relocating;

	if (res->observed == HV__OBSERVED__OBSERVED_ABSENT && back && vm->attempts) {
		vm_start_failed(c, vm, "it was left paused");
		return;
	}
	if (res->observed == HV__OBSERVED__OBSERVED_ABSENT) {
		if (res->cause == HV__CAUSE__CAUSE_SWITCHED_OFF)
			switched_off_tell(c, vm, res->text);
		vm_absent(c, vm, why_same(&vm->reason));
		return;
	}
	if (back && res->observed == HV__OBSERVED__OBSERVED_RUNNING)
		vm_running(c, vm, why_same(&vm->reason)); /* it was to stop, then to start again */
	else if (back && res->observed == HV__OBSERVED__OBSERVED_UNKNOWN)
		vm_move(c, vm, VM_CHECKING, unknown(c, vm));
	else if (res->rc == HV_CANCELLED) {
		vm->tries++; /* the administrator wants it destroyed: at once */
		vm_touch(c, vm);
	} else {
		vm_again_later(c, vm, failed);
		if (vm->tries >= STOP_TRIES)
			cannot_stop(c, vm, vm->node, res->text);
	}
}

/* Gone from the source, whole at the target, paused: from here on the target owns it. */
static void migrate_arrived(struct cluster *c, struct vm *vm, bool stay_paused)
{
	hv_node_id target = vm->target;
	const struct node *t = node_get(c, target);
	struct operation *req = request_of(c, vm);

	if (req && op_request(req) == REQ_MIGRATE)
		op_progress(c, req, 1, 1);
	uplink_loss_migrated(c, vm);
	carry_end(c, vm, target);
	vm_set_node(c, vm, target);
	vm->epoch++;
	vm->migrate_attempts = 0;
	vm->n_refused = 0;
	vm->arriving = !stay_paused;
	vm_touch(c, vm);
	if (t->state == NODE_OFFLINE)
		vm_absent(c, vm, WHY(NODE_LOST, .subject = t->name));
	else if (t->state == NODE_LOST || t->state == NODE_FENCING)
		vm_owner_lost(c, vm);
	else
		vm_move(c, vm, stay_paused ? VM_PAUSED : VM_RESUMING, why_same(&vm->reason));
}

/* After so many failures that a drain says that it is held, the pause is the longest. */
static uint64_t migrate_pause_us(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->node);

	if (vm->migrate_attempts >= c->tuning.drain_tries && n->admin == NODE_DRAINING)
		return c->tuning.start_retry_max_us;
	return backoff_us(c->tuning.start_retry_us, c->tuning.start_retry_max_us,
			  vm->migrate_attempts);
}

void vm_migrate_failed(struct cluster *c, struct vm *vm, Hv__Observed source, bool stay_paused,
		       bool cancelled, enum hv_rc rc, const char *text)
{
	hv_node_id target = vm->target;
	struct why why = WHY(MIGRATION_FAILED, .subject = node_name(c, target), .text = text);
	const struct operation *req = request_of(c, vm);
	_cleanup_free_ char *lost =
	    node_is_member(node_get(c, target))
		? NULL
		: hv_xasprintf("%s was lost, so the VM stays on %s%s%s", node_name(c, target),
			       node_name(c, vm->node), text && *text ? ": " : "", text ? text : "");

	carry_end(c, vm, vm->node);
	/* A target that is not a member reports its copy when it comes back; it is not fenced for
	 * that. */
	if (node_is_member(node_get(c, target)))
		vm_destroy_copy(c, vm, target);
	if (!cancelled)
		vm_migration_refused(c, vm, target);
	if (req && op_request(req) == REQ_MIGRATE)
		request_end(c, vm, rc == HV_OK ? HV_FAILED : rc, lost ? lost : text);
	vm_touch(c, vm);
	if (source == HV__OBSERVED__OBSERVED_RUNNING) {
		vm_running(c, vm, why);
	} else if (stay_paused || vm->want_paused) {
		vm_move(c, vm, VM_PAUSED, why);
	} else {
		vm->arriving = true;
		vm_move(c, vm, VM_RESUMING, why);
		return;
	}
	if (!cancelled && rc == HV_HELD && gate_open(c, GATE_BUSY_GUEST))
		vm_migration_given_up(c, vm);
	else if (!cancelled)
		vm_set_retry(c, vm, c->now_us + migrate_pause_us(c, vm));
}

/*
 * Absence alone does not say that it went to the target: the source may have run on and ended there
 * later, and a copy that is older than that must never run. Success is believed unless libvirt gave
 * another cause; without success it takes libvirt's word.
 */
static bool left_by_migration(const Hv__OpResult *res)
{
	switch (res->cause) {
	case HV__CAUSE__CAUSE_MIGRATED:
		return true;
	case HV__CAUSE__CAUSE_GUEST_SHUTDOWN:
	case HV__CAUSE__CAUSE_CRASHED:
	case HV__CAUSE__CAUSE_DESTROYED:
	case HV__CAUSE__CAUSE_FAILED:
	case HV__CAUSE__CAUSE_WATCHDOG:
		return false;
	case HV__CAUSE__CAUSE_NONE:
	case HV__CAUSE__CAUSE_IO_ERROR:
	case HV__CAUSE__CAUSE_ADMIN:
	case HV__CAUSE__CAUSE_SWITCHED_OFF: /* only of a stop */
	case _HV__CAUSE_IS_INT_SIZE:
		break;
	}
	return res->rc == HV_OK;
}

static void take_rate(struct cluster *c, struct node *source, const Hv__OpResult *res)
{
	if (!res->link_bytes_per_s || !gate_open(c, GATE_BUSY_GUEST))
		return;
	source->link_bytes_per_s = res->link_bytes_per_s;
	node_touch(c, source);
}

/* If the VM has arrived, its guest stood still before this result. */
static void take_pause(struct cluster *c, struct vm *vm, const struct operation *op,
		       const Hv__OpResult *res, bool via_copy)
{
	if (vm->state != VM_RESUMING)
		return;
	if (res->paused_us && gate_open(c, GATE_BUSY_GUEST))
		outage_began_at(c, vm,
				res->paused_us > op->began_us ? res->paused_us : op->began_us);
	else if (via_copy && res->ended_us)
		outage_began_at(c, vm, res->ended_us);
}

static void migrate_result(struct cluster *c, struct vm *vm, const struct operation *op,
			   const Hv__OpResult *res)
{
	bool stay_paused = op->flags & OP_F_PAUSED, via_copy = vm->via_copy;
	bool arrived = left_by_migration(res) && !(op->flags & OP_F_REBOOTED) &&
		       (!via_copy || res->rc == HV_OK);

	take_rate(c, node_get(c, op->node), res);
	switch (res->observed) {
	case HV__OBSERVED__OBSERVED_ABSENT:
		if (arrived)
			migrate_arrived(c, vm, stay_paused);
		else if (res->cause == HV__CAUSE__CAUSE_GUEST_SHUTDOWN &&
			 gate_open(c, GATE_DRAIN_DEATHS))
			vm_absent(c, vm, WHY(GUEST_STOPPED, .subject = node_name(c, op->node)));
		else /* whole at the target or not, no one knows: destroyed there, started afresh */
			vm_absent(c, vm,
				  WHY(MIGRATION_FAILED, .subject = node_name(c, op->target),
				      .text = res->text));
		if (arrived && via_copy)
			carry_report(c, vm, res);
		take_pause(c, vm, op, res, via_copy);
		return;
	case HV__OBSERVED__OBSERVED_RUNNING:
	case HV__OBSERVED__OBSERVED_PAUSED:
		vm_migrate_failed(c, vm, res->observed, stay_paused, op->cancel, res->rc,
				  res->text);
		return;
	case HV__OBSERVED__OBSERVED_UNKNOWN:
	case HV__OBSERVED__OBSERVED_INCOMING:
	case _HV__OBSERVED_IS_INT_SIZE:
		break;
	}
	if (stay_paused)
		vm->want_paused = true;
	vm_move(c, vm, VM_CHECKING, unknown(c, vm)); /* target is remembered */
}

static void resume_result(struct cluster *c, struct vm *vm, const struct operation *op,
			  const Hv__OpResult *res)
{
	struct why gone = WHY(GONE, .subject = node_name(c, vm->node));

	if (res->observed == HV__OBSERVED__OBSERVED_RUNNING)
		vm_running(c, vm, why_same(&vm->reason));
	else if (res->observed == HV__OBSERVED__OBSERVED_ABSENT)
		vm_absent(c, vm, gone);
	else if (res->observed == HV__OBSERVED__OBSERVED_PAUSED && !vm->arriving)
		vm_move(c, vm, VM_PAUSED, /* its storage has failed again */
			WHY(PAUSED_OUTSIDE, .subject = node_name(c, vm->node), .text = res->text));
	else
		vm_again_later(c, vm,
			       WHY(BACKOFF, .text = res->text,
				   .number = c->tuning.start_retry_us / HV_US_PER_MS));
	if (vm->state == VM_RESUMING && vm->tries >= RESUME_TRIES &&
	    res->observed == HV__OBSERVED__OBSERVED_INCOMING)
		vm_move(c, vm, VM_STOPPING,
			WHY(MIGRATION_FAILED, .subject = node_name(c, vm->node),
			    .text = "its copy there cannot be made to run"));
}

static void pause_result(struct cluster *c, struct vm *vm, const struct operation *op,
			 const Hv__OpResult *res)
{
	if (res->observed == HV__OBSERVED__OBSERVED_PAUSED) {
		vm_move(c, vm, VM_PAUSED, why_same(&vm->reason));
	} else if (res->observed == HV__OBSERVED__OBSERVED_ABSENT) {
		vm_absent(c, vm, WHY(GONE, .subject = node_name(c, vm->node)));
	} else {
		vm->want_paused = false; /* a pause is asked for once, not for ever */
		if (gate_open(c, GATE_RESUME_ONCE) &&
		    res->observed == HV__OBSERVED__OBSERVED_RUNNING)
			vm->arriving = false;
		vm_touch(c, vm);
		request_end(c, vm, res->rc ? res->rc : HV_FAILED, res->text);
	}
}

/* The outcome was not known; its source has no doubt now. */
static void found_arrived(struct cluster *c, struct vm *vm)
{
	vm_reason(c, vm, WHY(REPORTED, .subject = node_name(c, vm->node)));
	migrate_arrived(c, vm, vm->want_paused);
}

static void probe_result(struct cluster *c, struct vm *vm, const struct operation *op,
			 const Hv__OpResult *res)
{
	if (op->kind == OP_VM_REBOOT && result_good(op->kind, res) &&
	    gate_open(c, GATE_READINESS)) {
		guest_forget_facts(c, vm); /* so that the agent's next answer is news */
		guest_boots(c, vm);
	}
	if (res->observed == HV__OBSERVED__OBSERVED_UNKNOWN)
		vm_again_later(c, vm, unknown(c, vm));
	else if (res->observed == HV__OBSERVED__OBSERVED_ABSENT && vm->attempts && !vm->target &&
		 !vm->seen_on)
		vm_start_failed(c, vm, "it does not run");
	else if (res->observed == HV__OBSERVED__OBSERVED_ABSENT && vm->target &&
		 res->cause == HV__CAUSE__CAUSE_MIGRATED && !vm->via_copy)
		found_arrived(c, vm);
	else
		vm_owner_says(c, vm, res->observed, WHY(GONE, .subject = node_name(c, vm->node)));
}

typedef void result_fn(struct cluster *c, struct vm *vm, const struct operation *op,
		       const Hv__OpResult *res);
static result_fn *const on_results[] = {
#define X(kind, name, words, traits, timeout, job, success, states, on_result, ...) on_result,
    OP_KIND_LIST(X)
#undef X
};

/* It was not to end by this operation, nor to boot. */
static bool was_to_go_on(const struct operation *op, const Hv__OpResult *res)
{
	if (op->kind == OP_VM_MIGRATE)
		return !left_by_migration(res) && !(op->flags & OP_F_REBOOTED);
	return op->kind == OP_VM_PROBE || op->kind == OP_VM_PAUSE || op->kind == OP_VM_RESUME;
}

static void own_result(struct cluster *c, struct vm *vm, struct operation *op,
		       const Hv__OpResult *res)
{
	enum hv_rc rc = result_good(op->kind, res) ? HV_OK : res->rc ? res->rc : HV_FAILED;

	op_end(c, op, is_restored(vm, op, res) ? HV_OK : rc, res->text);
	if (op->rc == HV_OK && (op->kind == OP_VM_START || op->kind == OP_VM_RESUME))
		saved_cleaned_up(c, vm);
	if (obstacle_result(c, vm, op, res))
		return;
	if (!was_to_go_on(op, res) || !vm_guest_left(c, vm, res->observed, res->cause))
		on_results[op->kind](c, vm, op, res);
}

static void copy_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	if (res->observed == HV__OBSERVED__OBSERVED_ABSENT) {
		op_end(c, op, HV_OK, res->text);
		c->freed = true;
		vm_others_first(c, vm_get(c, op->vm));
		return;
	}
	if (op->deadline_us)
		return; /* answered already, waits for its next attempt */
	op->deadline_us = c->now_us + backoff_us(c->tuning.start_retry_us,
						 c->tuning.start_retry_max_us, op->attempt);
	op_touch(c, op);
	if (op->attempt >= STOP_TRIES)
		cannot_stop(c, vm_get(c, op->vm), op->node, res->text);
}

void vm_op_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	struct vm *vm = vm_get(c, op->vm);

	if (vm && vm->op == op->id)
		own_result(c, vm, op, res);
	else if (op->kind == OP_VM_DESTROY)
		copy_result(c, op, res);
}
