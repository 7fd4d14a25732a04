/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests: what a client waits for, ended when the VM has arrived where it was asked to, or
 * cannot. */
#include "proto/phrases.h"
#include "resource/controller/balance_step.h"
#include "resource/controller/vm/carry.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/moves.h"
#include "resource/controller/preempt.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/sought.h"

#define REQUEST_SPARE_S 600

/*
 * A client that waits is told something after this long, unless long work for it is still under way.
 * Generous: longer than the work itself may stall, a queue before it included.
 */
static uint64_t request_limit_us(const struct cluster *c, const struct vm *vm, enum vm_request r,
				 uint32_t timeout_s)
{
	uint64_t s = REQUEST_SPARE_S, stop_s = c->tuning.stop_timeout_s;

	if (vm->stop_timeout_s)
		stop_s = vm->stop_timeout_s;
	if (timeout_s)
		stop_s = timeout_s;
	switch (r) {
	case REQ_START:
		s += 10ULL * c->tuning.start_timeout_s;
		break;
	case REQ_RESTART:
		s += stop_s + 10ULL * c->tuning.start_timeout_s;
		break;
	case REQ_STOP:
	case REQ_REMOVE:
		s += stop_s;
		break;
	case REQ_MIGRATE:
		s += carry_timeout_s(c, vm) + stop_s;
		break;
	case REQ_SAVE:
		s += c->tuning.migrate_timeout_s + stop_s;
		break;
	case REQ_PAUSE:
	case REQ_RESUME:
	case REQ_RESET:
	case REQ_NONE:
		break;
	}
	return s * HV_US_PER_S;
}

/* Whoever waits for the first one gets what was asked for, and so must not be told of a failure. */
static bool repeats(const struct cluster *c, const struct operation *first,
		    const struct op_spec *spec)
{
	return first && gate_open(c, GATE_SAME_REQUEST) &&
	       (op_request(first) == REQ_STOP || op_request(first) == REQ_START) &&
	       first->flags == spec->flags && first->timeout_s == spec->timeout_s &&
	       first->target == spec->target;
}

struct operation *request_begin(struct cluster *c, struct vm *vm, enum vm_request r, uint32_t flags,
				uint32_t timeout_s, hv_node_id target)
{
	struct operation *first = request_of(c, vm);
	struct op_spec spec = {.kind = OP_VM_REQUEST,
			       .vm = vm,
			       .target = target,
			       .timeout_s = timeout_s,
			       .flags = flags | OP_F_REQUEST(r),
			       .deadline_us = c->now_us + request_limit_us(c, vm, r, timeout_s)};

	if (repeats(c, first, &spec)) {
		vm_dirty(c, vm);
		return first;
	}
	request_end(c, vm, HV_SUPERSEDED, NULL);
	vm_dirty(c, vm);
	return op_begin(c, &spec, NULL);
}

static void end_with_reason(struct cluster *c, struct vm *vm, enum hv_rc rc)
{
	_cleanup_free_ char *text = reason_sentence(&vm->reason);

	request_end(c, vm, rc, text);
}

static bool awaits_room(const struct cluster *c, const struct vm *vm)
{
	return gate_open(c, GATE_START_AWAITS_ROOM) && preempt_makes_room(c, vm);
}

static void settle_start(struct cluster *c, struct vm *vm)
{
	const char *text = vm->reason.text;
	bool warns = !gate_open(c, GATE_CODES) && phrases_begins_with_warning(text);

	if (vm->state == VM_RUNNING || vm->state == VM_PAUSED)
		request_end(c, vm, HV_OK, warns ? text : NULL);
	else if (vm->state == VM_FAILED)
		end_with_reason(c, vm, HV_FAILED);
	else if (vm->state == VM_BLOCKED && !awaits_room(c, vm))
		end_with_reason(c, vm, HV_NO_CAPACITY);
	else if (vm->state == VM_STOPPED)
		end_with_reason(c, vm, HV_CANCELLED);
}

/* `done` notes that the former run has ended. */
static void settle_restart(struct cluster *c, struct vm *vm, struct operation *req)
{
	if (!vm->node || vm->state == VM_STARTING)
		op_progress(c, req, 1, 1);
	if (req->done)
		settle_start(c, vm);
	else if (vm->state == VM_RUNNING || vm->state == VM_PAUSED)
		end_with_reason(c, vm, HV_FAILED);
}

/* By stop and start: what is on its way to run again is waited for. */
static void settle_offline_move(struct cluster *c, struct vm *vm, const struct operation *req)
{
	_cleanup_free_ char *text = NULL;

	if (vm->state == VM_STOPPED || vm->state == VM_FAILED || vm->state == VM_BLOCKED ||
	    vm->state == VM_RECOVERING)
		end_with_reason(c, vm, vm->state == VM_RECOVERING ? HV_NODE_LOST : HV_FAILED);
	if (vm->state != VM_RUNNING)
		return;
	text = hv_xasprintf("it was started on %s", node_name(c, vm->node));
	request_end(c, vm, vm->node == req->target ? HV_OK : HV_FAILED,
		    vm->node == req->target ? NULL : text);
}

/* It does not run any more: what happened to it, and what comes next. Caller frees. */
static char *lost_on_the_way(struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *why = reason_sentence(&vm->reason);
	const char *node = node_name(c, vm->node);

	if (vm->state == VM_RECOVERING && local_place(c, vm) && !vm_copy_host(vm))
		return hv_xasprintf(
		    "%s was lost, and has the VM's disks: the VM waits for that host", node);
	if (vm->state == VM_RECOVERING && vm->managed)
		return hv_xasprintf("%s was lost before the VM had moved: the VM starts elsewhere "
				    "when %s is proven off",
				    node, node);
	if (vm->state == VM_STARTING)
		return hv_xasprintf(
		    "the VM ended before it had moved, and is being started again on %s", node);
	if (vm->state == VM_PENDING || vm->state == VM_BLOCKED || vm->state == VM_FAILED)
		return hv_xasprintf(
		    "the VM ended before it had moved, and will be started again: %s", why);
	return hv_xasprintf("it is %s now: %s", vm_state_name(vm->state), why);
}

static void settle_migrate(struct cluster *c, struct vm *vm, const struct operation *req)
{
	_cleanup_free_ char *text = NULL;
	bool up = vm->state == VM_RUNNING || vm->state == VM_PAUSED;

	if (req->flags & OP_F_OFFLINE)
		settle_offline_move(c, vm, req);
	else if (req->done && up)
		request_end(c, vm, HV_OK, NULL);
	else if (!up && vm->state != VM_MIGRATING && vm->state != VM_CHECKING &&
		 vm->state != VM_RESUMING) {
		text = lost_on_the_way(c, vm);
		request_end(c, vm, vm->state == VM_RECOVERING ? HV_NODE_LOST : HV_FAILED, text);
	}
}

static void settle_resume(struct cluster *c, struct vm *vm)
{
	if (vm->state == VM_RUNNING)
		request_end(c, vm, HV_OK, NULL);
	else if (vm->state != VM_RESUMING && (vm->state != VM_PAUSED || !vm->arriving))
		end_with_reason(c, vm, HV_FAILED);
}

static bool waits_for_a_person(struct cluster *c, const struct vm *vm)
{
	const struct node *n = node_get(c, vm->node);

	return vm->state == VM_FROZEN ||
	       (vm->state == VM_RECOVERING && n && fencing_waits_for_a_person(n));
}

void request_settle(struct cluster *c, struct vm *vm)
{
	struct operation *req = request_of(c, vm);

	if (!req)
		return;
	switch (op_request(req)) {
	case REQ_START:
		settle_start(c, vm);
		break;
	case REQ_RESTART:
		settle_restart(c, vm, req);
		break;
	case REQ_STOP:
		if (vm->state == VM_STOPPED && !vm->n_sought)
			request_end(c, vm, HV_OK, NULL);
		break;
	case REQ_MIGRATE:
		settle_migrate(c, vm, req);
		break;
	case REQ_PAUSE:
		if (vm->state == VM_PAUSED)
			request_end(c, vm, HV_OK, NULL);
		else if (vm->state != VM_RUNNING)
			end_with_reason(c, vm, HV_FAILED);
		break;
	case REQ_RESUME:
		settle_resume(c, vm);
		break;
	case REQ_SAVE:
		if (vm->state != VM_STOPPING)
			end_with_reason(c, vm, vm_is_saved(vm) ? HV_OK : HV_FAILED);
		break;
	case REQ_RESET: /* ended by its result, or when there is nothing to be reset any more */
		if (!vm->guest.asked && (!vm->op || op_get(c, vm->op)->kind != OP_VM_RESET))
			end_with_reason(c, vm, HV_FAILED);
		break;
	case REQ_REMOVE: /* ended by the removal */
	case REQ_NONE:
		break;
	}
	if (vm->request && whereabouts_held(c, vm))
		end_with_reason(c, vm, HV_HELD);
	if (vm->request && waits_for_a_person(c, vm)) {
		const struct node *n = node_get(c, vm->node);
		_cleanup_free_ char *text =
		    reason_sentence(vm->state == VM_FROZEN ? &vm->reason : &n->reason);

		request_end(c, vm, HV_HELD, text);
	}
}

static const char *goes_on(const struct vm *vm, enum vm_request r)
{
	switch (r) {
	case REQ_START:
	case REQ_RESTART:
		return "it is started as soon as that is possible";
	case REQ_STOP:
		return "the cluster goes on trying to stop it";
	case REQ_REMOVE:
		return "it is removed once it is stopped";
	case REQ_MIGRATE:
		return vm->target || vm->relocating ? "its move goes on"
						    : "the cluster does not try to move it again";
	case REQ_PAUSE:
		return "the cluster does not try to pause it again";
	case REQ_RESUME:
		return "it is resumed as soon as that is possible";
	case REQ_SAVE:
		return "it runs again afterwards";
	case REQ_RESET:
		return "the cluster does not try to reset it again";
	case REQ_NONE:
		break;
	}
	return "";
}

static void overdue(struct cluster *c, struct vm *vm, const struct operation *req)
{
	enum vm_request r = op_request(req);
	_cleanup_free_ char *why = reason_sentence(&vm->reason);
	_cleanup_free_ char *text =
	    hv_xasprintf("after %llu s it is %s (%s); %s",
			 (unsigned long long)((c->now_us - req->began_us) / HV_US_PER_S),
			 vm_state_name(vm->state), why, goes_on(vm, r));

	if (r == REQ_PAUSE && !vm_is_being_paused(c, vm))
		vm->want_paused = false; /* a pause is asked for once, not for ever */
	if (r == REQ_RESET)
		guest_ask_reset(c, vm, false);
	request_end(c, vm, HV_TIMEOUT, text);
}

/* Is this work that grows with size, on a host that will end it when it stalls? */
static bool is_long_work(const struct cluster *c, const struct operation *op)
{
	const struct node *n = op ? cluster_node(c, op->node) : NULL;

	if (!n || op->state != OP_RUNNING || op->cancel)
		return false;
	/* The work outlives a restart of clusterd, and a resume is its last moment. */
	if (!node_reachable(n) && n->state != NODE_MANAGER_DOWN && n->state != NODE_JOINING)
		return false;
	return op->kind == OP_VM_MIGRATE || op->kind == OP_VM_SAVE || op->kind == OP_VM_START ||
	       (op->kind == OP_VM_RESUME &&
		c->now_us < op->began_us + op->timeout_s * HV_US_PER_S &&
		!cluster_vm(c, op->vm)->tries);
}

static bool takes_part(const struct operation *migration, hv_node_id node)
{
	return migration->node == node || migration->target == node;
}

/* Does the request wait for long work: its VM's own, or a migration that has its place? */
static bool waits_for_long_work(const struct cluster *c, const struct vm *vm,
				const struct operation *req)
{
	if (vm->op || op_request(req) != REQ_MIGRATE)
		return is_long_work(c, cluster_op(c, vm->op));
	for (size_t i = 0; i < c->ops.count; i++) {
		const struct operation *op = c->ops.items[i];

		if (op->kind == OP_VM_MIGRATE && is_long_work(c, op) &&
		    (!(req->flags & OP_F_NAMED) || takes_part(op, vm->node) ||
		     takes_part(op, req->target)))
			return true;
	}
	return false;
}

/* All renewed requests are due at the same moment, so that one tick in the log serves them. */
static void renew(struct cluster *c, struct operation *req)
{
	const uint64_t every_us = REQUEST_SPARE_S * HV_US_PER_S;

	set_remove(&c->due, req);
	req->deadline_us = (c->now_us / every_us + 1) * every_us;
	set_add(&c->due, req);
	op_touch(c, req);
}

void request_overdue(struct cluster *c)
{
	while (c->due.count) {
		struct operation *req = c->due.items[0];
		struct vm *vm;

		if (req->deadline_us > c->now_us)
			return;
		vm = vm_get(c, req->vm);
		if (gate_open(c, GATE_STALL) && waits_for_long_work(c, vm, req))
			renew(c, req);
		else
			overdue(c, vm, req);
	}
}

static void begin_move(struct cluster *c, struct vm *vm, struct operation *req)
{
	bool live = vm->live_migration;

	if (req->flags & OP_F_SAVE) {
		if (vm_move_offline(c, vm, req->target, true, why_same(&vm->reason)))
			req->flags |= OP_F_OFFLINE;
		return;
	}
	if (vm_move_to(c, vm, req->target, req->id, why_same(&vm->reason)) && !live)
		req->flags |= OP_F_OFFLINE;
}

/* A guest that is paused cannot shut itself down, and would lose what it has in memory. */
static bool cannot_move(const struct vm *vm)
{
	return !vm->live_migration && vm->state == VM_PAUSED;
}

static void move_one(struct cluster *c, struct vm *vm, struct operation *req)
{
	hv_node_id target = req->target;
	const struct node *source = node_get(c, vm->node);
	enum fit fit;

	if (vm->op || req->done || (req->flags & OP_F_OFFLINE) || vm->stale_ops ||
	    (vm->state != VM_RUNNING && vm->state != VM_PAUSED))
		return;
	if (vm_held(vm)) {
		_cleanup_free_ char *text = why_sentence(vm_held_why(vm));

		request_end(c, vm, HV_REFUSED, text);
		return;
	}
	if ((req->flags & OP_F_SAVE) && (vm->state == VM_PAUSED || vm->intent == INTENT_STOPPED)) {
		request_end(c, vm, HV_REFUSED, "only a running VM is moved by save and restore");
		return;
	}
	if ((req->flags & OP_F_BALANCE) && (!vm->live_migration || balance_hindrance(c))) {
		request_end(c, vm, HV_CANCELLED, "it may no longer move for balance");
		return;
	}
	if (cannot_move(vm)) {
		request_end(c, vm, HV_REFUSED, "it is paused, and live migration is off for it");
		return;
	}
	if (rules_awaited(vm) || !node_reachable(source) ||
	    source->migrations_running >= c->tuning.migrate_parallel)
		return;
	if (req->flags & OP_F_NAMED)
		fit = placement_fit(c, vm, node_get(c, target), true);
	else
		fit = moves_pick_asked(c, vm, &target);
	if (fit == FIT_OK) {
		req->target = target;
		op_touch(c, req);
		begin_move(c, vm, req);
	} else if (fit != FIT_BUSY) {
		_cleanup_free_ char *text = placement_why_none(c, vm, true);

		request_end(c, vm, HV_NO_CAPACITY, text);
	}
}

void request_move(struct cluster *c)
{
	size_t count = c->movers.count;
	_cleanup_free_ struct vm **vms = hv_xmemdup(c->movers.items, count * sizeof(*vms));

	for (size_t i = 0; i < count; i++) {
		struct operation *req = request_of(c, vms[i]);

		if (req && op_request(req) == REQ_MIGRATE)
			move_one(c, vms[i], req);
	}
}
