/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/vm_machine.h"

#include "resource/controller/vm/carry.h"
#include "resource/controller/maintenance/drain_deaths.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/moves.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/vm/outage.h"
#include "resource/controller/vm/overlay.h"
#include "resource/controller/reservation.h"
#include "resource/controller/maintenance/roll_tied.h"
#include "resource/controller/vm/route.h"
#include "resource/controller/vm/saved.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/readiness.h"
#include "resource/state/failover.h"
#include "resource/state/guest_facts.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/overlay_list.h"
#include "resource/state/snapshot_vms.h"

#include <stdio.h>

#define TO(s) (1u << VM_##s)

/* The machine: for each state, which states may follow. */
static const uint32_t vm_next[STATE_COUNT_VM] = {
    [VM_STOPPED] = TO(PENDING) | TO(RUNNING) | TO(PAUSED) | TO(STOPPING),
    [VM_PENDING] = TO(STARTING) | TO(STOPPED) | TO(BLOCKED) | TO(FAILED) | TO(RUNNING) |
		   TO(PAUSED) | TO(STOPPING),
    [VM_FAILED] = TO(PENDING) | TO(STOPPED) | TO(RUNNING) | TO(STOPPING),
    [VM_BLOCKED] = TO(PENDING) | TO(STOPPED) | TO(RUNNING) | TO(STOPPING),
    [VM_STARTING] = TO(RUNNING) | TO(RESUMING) | TO(PENDING) | TO(STOPPED) | TO(CHECKING) |
		    TO(STOPPING) | TO(RECOVERING) | TO(FROZEN),
    [VM_RUNNING] = TO(STOPPING) | TO(MIGRATING) | TO(PAUSED) | TO(RESUMING) | TO(CHECKING) |
		   TO(RECOVERING) | TO(FROZEN) | TO(PENDING) | TO(STOPPED),
    [VM_PAUSED] = TO(RUNNING) | TO(RESUMING) | TO(MIGRATING) | TO(STOPPING) | TO(CHECKING) |
		  TO(RECOVERING) | TO(FROZEN) | TO(PENDING) | TO(STOPPED),
    [VM_MIGRATING] = TO(RESUMING) | TO(RUNNING) | TO(PAUSED) | TO(CHECKING) | TO(RECOVERING) |
		     TO(FROZEN) | TO(PENDING) | TO(STOPPED),
    [VM_RESUMING] = TO(RUNNING) | TO(PAUSED) | TO(STOPPING) | TO(RECOVERING) | TO(FROZEN) |
		    TO(PENDING) | TO(STOPPED) | TO(CHECKING),
    [VM_STOPPING] =
	TO(STOPPED) | TO(PENDING) | TO(RUNNING) | TO(CHECKING) | TO(RECOVERING) | TO(FROZEN),
    [VM_CHECKING] = TO(RUNNING) | TO(PAUSED) | TO(RESUMING) | TO(STOPPING) | TO(RECOVERING) |
		    TO(FROZEN) | TO(PENDING) | TO(STOPPED),
    [VM_RECOVERING] = TO(RUNNING) | TO(PAUSED) | TO(RESUMING) | TO(CHECKING) | TO(PENDING) |
		      TO(FROZEN) | TO(STOPPED),
    [VM_FROZEN] = TO(RUNNING) | TO(PAUSED) | TO(RESUMING) | TO(CHECKING) | TO(PENDING) |
		  TO(STOPPED) | TO(STOPPING) | TO(RECOVERING) | TO(FROZEN),
};

bool vm_move_allowed(enum vm_state from, enum vm_state to)
{
	return vm_next[from] & (1u << to);
}

static enum severity vm_severity(enum vm_state to)
{
	if (to == VM_FAILED)
		return SEV_ERROR;
	if (to == VM_RECOVERING || to == VM_BLOCKED || to == VM_CHECKING)
		return SEV_WARNING;
	return to == VM_RUNNING || to == VM_STOPPED ? SEV_NOTICE : SEV_INFO;
}

/* A guest may have written to its local disks there without ever being seen to run. */
static void tie_to_host(const struct cluster *c, struct vm *vm)
{
	if (vm->state == VM_RUNNING || vm->state == VM_PAUSED)
		vm->fitness.guessed_host = 0;
	else if (!vm->fitness.disk_host && !vm->downtime.node && gate_open(c, GATE_DISK_GUESS))
		vm->fitness.guessed_host = vm->node;
	vm->fitness.disk_host = vm->node;
}

/* A task's pause, as for the switch to a moved disk, does not end the uptime that people see. */
static void keep_uptime(const struct cluster *c, struct vm *vm, enum vm_state to, struct why why)
{
	bool pauses = vm->state == VM_RUNNING && to == VM_PAUSED && why.code == REASON_TASK;
	bool resumes = (vm->state == VM_PAUSED || vm->state == VM_RESUMING) &&
		       (to == VM_RESUMING || to == VM_RUNNING);

	if (!pauses && !resumes)
		vm->ran_since_us = 0;
	else if (pauses && !vm->ran_since_us && gate_open(c, GATE_RUNS_ON))
		vm->ran_since_us = vm->since_us;
}

void vm_move(struct cluster *c, struct vm *vm, enum vm_state to, struct why why)
{
	hv_assert(!vm->gone);
	hv_assert(vm_move_allowed(vm->state, to));
	route_journal(c, vm, to, vm_severity(to), why);
	drain_vm_moves(c, vm, to, why);
	keep_uptime(c, vm, to, why);
	reason_copy(&vm->reason, why, c->now_us);
	guest_moves(c, vm, to);
	readiness_vm_moves(c, vm, to);
	saved_state_changes(c, vm, to);
	moves_end_pause(c, vm);
	vm->departure = DEPART_STOP;
	vm_set_state(c, vm, to);
	vm_set_retry(c, vm, 0);
	vm->since_us = c->now_us;
	vm->tries = 0;
	if (to != VM_STOPPING)
		vm_set_relocating(c, vm, false);
	if (to == VM_RUNNING || to == VM_PAUSED || to == VM_STOPPED)
		vm->roll_host = 0;
	vm->given_up = false;
	if (to == VM_RUNNING)
		overlay_settled(vm);
	if (vm->node && to != VM_STARTING && local_place(c, vm))
		tie_to_host(c, vm);
	outage_update(c, vm);
	/* Whoever waits for room may have it from this one, now that it can be moved. */
	if (to == VM_RUNNING && c->tuning.preemption && c->blocked.count)
		c->freed = true;
}

void vm_reason(struct cluster *c, struct vm *vm, struct why why)
{
	enum reason_news news = reason_renew(c, &vm->reason, why);

	/* Touched VMs are looked at again, which a sentence must not cause. */
	if (news == REASON_IS_NEW)
		vm_touch(c, vm);
	else if (news == REASON_IS_REWORDED)
		snapshot_vm_changed(c, vm);
}

uint64_t backoff_us(uint64_t base, uint64_t max, uint32_t times)
{
	uint32_t shift = times ? times - 1 : 0;
	uint64_t pause = base << (shift < 20 ? shift : 20);

	return pause < max ? pause : max;
}

void vm_again_later(struct cluster *c, struct vm *vm, struct why why)
{
	if (vm->tries < UINT32_MAX)
		vm->tries++;
	vm_reason(c, vm, why);
	vm_set_retry(c, vm,
		     c->now_us + backoff_us(c->tuning.start_retry_us, c->tuning.start_retry_max_us,
					    vm->tries));
	vm_touch(c, vm);
}

bool vm_is_being_paused(struct cluster *c, const struct vm *vm)
{
	return vm->op &&
	       (!gate_open(c, GATE_RESUME_ONCE) || op_get(c, vm->op)->kind == OP_VM_PAUSE);
}

/* ---- facts */

void vm_running(struct cluster *c, struct vm *vm, struct why why)
{
	failover_vm_settled(c, vm, true, HV_OK);
	moves_spend(c, vm);
	moves_end_pause(c, vm);
	vm->arriving = false;
	vm->attempts = 0;
	vm->local_tries = 0;
	vm->relocations = 0;
	vm->n_avoid = 0;
	vm->seen_on = 0;
	vm->recover_from = 0;
	vm->lock_wait_us = 0;
	vm->prefer = 0;
	vm_touch(c, vm);
	if (vm->state != VM_RUNNING)
		vm_move(c, vm, VM_RUNNING, why);
	else
		vm_reason(c, vm, why);
}

void vm_destroy_copy(struct cluster *c, struct vm *vm, hv_node_id node)
{
	const struct node *n = node_get(c, node);
	char from[HV_NAME_MAX + 16];

	if (!n || n->state == NODE_OFFLINE)
		return; /* proven: nothing of ours runs there */
	for (size_t i = 0; vm->stale_ops && i < c->stale.count; i++) {
		const struct operation *op = c->stale.items[i];

		if (op->node == node && strcmp(op->vm, vm->uuid) == 0)
			return;
	}
	snprintf(from, sizeof(from), "copy on %s", n->name);
	op_begin(c, &(struct op_spec){.kind = OP_VM_DESTROY, .vm = vm, .node = node}, NULL);
	journal_why(c, SEV_WARNING, "vm", vm->name, from, "destroying",
		    WHY(STALE_COPY, .subject = n->name));
	vm_dirty(c, vm);
}

void vm_prefer(struct cluster *c, struct vm *vm, hv_node_id node)
{
	if ((vm->node ? vm->node : vm->prefer) != node) {
		vm->local_tries = 0;
		vm->crashes_here = 0;
	}
	vm->prefer = node;
	vm_touch(c, vm);
}

void vm_adopt(struct cluster *c, struct vm *vm, hv_node_id node)
{
	struct why why = WHY(ADOPTED, .subject = node_name(c, node));

	vm_prefer(c, vm, node);
	vm_set_node(c, vm, node);
	vm->prefer = 0;
	vm->epoch++;
	if (vm->intent == INTENT_STARTED || vm_held(vm))
		vm_running(c, vm, why);
	else
		vm_move(c, vm, VM_STOPPING, why);
}

/* The owner does not have it, but a running copy was seen elsewhere: it was moved behind our back.
 */
static bool vm_follow(struct cluster *c, struct vm *vm)
{
	hv_node_id seen = vm->seen_on;

	vm->seen_on = 0;
	if (!seen || !node_is_member(node_get(c, seen)))
		return false;
	vm_set_node(c, vm, seen);
	vm->epoch++;
	vm_reason(c, vm, WHY(ADOPTED, .subject = node_name(c, seen)));
	return true;
}

/* Proven stopped and meant to run: elsewhere, or on its old node when that is back. */
static void vm_waits(struct cluster *c, struct vm *vm, hv_node_id was, struct why why)
{
	const struct node *n = node_get(c, was);

	if (vm->relocating && roll_tied_waits(c, vm)) {
		vm->prefer = was;
		vm_move(c, vm, VM_FROZEN, WHY(ROLL_TIED, .subject = n->name));
		return;
	}
	if (vm->roll_host || !node_shutdown_freezes(n)) {
		vm_move(c, vm, VM_PENDING, why);
		return;
	}
	vm->prefer = was;
	vm_move(c, vm, VM_FROZEN, WHY(FROZEN, .subject = n->name));
}

/* Any other VM that is stopped to be started again is moved without live migration. */
static bool explains_stop(const struct cluster *c, struct why why)
{
	return why.code == REASON_PREEMPTED || why.code == REASON_NEEDS ||
	       why.code == REASON_ROLL_TIED ||
	       (why.code == REASON_NODE_STOPPING && gate_open(c, GATE_SITE));
}

void vm_absent(struct cluster *c, struct vm *vm, struct why why)
{
	hv_node_id target = vm->target, was = vm->node;
	bool planned = vm->relocating;

	hv_assert(vm->op == 0);
	if (vm->state == VM_CHECKING && vm_follow(c, vm))
		return;
	if (vm->state == VM_RECOVERING || vm->state == VM_FROZEN)
		overlay_doubt(c, vm);
	carry_end(c, vm, vm->node);
	vm_set_node(c, vm, 0);
	if (vm->next_size.mem_mib && !vm_is_saved(vm)) /* a restored guest has its former size */
		vm_set_size(c, vm, vm->next_size);
	vm->awaits_start = vm->awaits_start && vm_is_saved(vm);
	if (target)
		vm_destroy_copy(c, vm, target);
	vm->arriving = false;
	vm->want_paused = false;
	vm->migrate_attempts = 0;
	vm->n_refused = 0;
	vm_touch(c, vm);
	if (vm->relocating && !vm->task && !explains_stop(c, why) &&
	    !(vm->request && op_request(request_of(c, vm)) == REQ_RESTART))
		why = WHY(OFFLINE_MOVE, .subject = node_name(c, was));
	if (vm->intent == INTENT_STARTED) {
		vm_waits(c, vm, was, why);
		if (why.code == REASON_NEEDS)
			reservation_keep(c, vm, was);
		else if (planned && why.code != REASON_PREEMPTED)
			reservation_for_restart(c, vm, was);
		return;
	}
	vm_set_home(c, vm, 0);
	failover_vm_settled(c, vm, false, HV_CANCELLED);
	vm->recover_from = 0;
	vm_move(c, vm, VM_STOPPED, why);
}

struct why vm_held_why(const struct vm *vm)
{
	if (vm_in_task(vm))
		return WHY(TASK, .text = vm->task ? vm->task->summary : "copy to another VM");
	if (vm_takes_copy(vm))
		return WHY(REPLICA, .text = "it is failing over to its copy");
	if (!vm_held_outside(vm) && vm_start_barred(vm))
		return WHY(REPLICA_WAITS, .subject = vm->replica->site, .text = vm->name);
	return vm->managed ? WHY(LOCKED, .text = vm->lock) : WHY(UNMANAGED);
}

struct why vm_why_recovering(const struct cluster *c, const struct vm *vm)
{
	if (!vm->managed)
		return WHY(UNMANAGED); /* no one fences for it */
	return WHY(WAIT_FENCE, .subject = node_name(c, vm->node));
}

void vm_unlock(struct cluster *c, struct vm *vm, struct why why)
{
	if (!vm->lock)
		return;
	journal_why(c, SEV_NOTICE, "vm", vm->name, "locked", "unlocked", why);
	vm_set_lock(c, vm, NULL);
}

void vm_owner_lost(struct cluster *c, struct vm *vm)
{
	hv_node_id target = vm->target, seen = vm->seen_on, owner = vm->node;

	if (vm->op)
		op_end(c, op_get(c, vm->op), HV_NODE_LOST, NULL);
	carry_end(c, vm, vm->node);
	vm->seen_on = 0;
	/* The target's paused copy is never resumed: the source may have run on. */
	if (target)
		vm_destroy_copy(c, vm, target);
	if (seen && vm->managed)
		vm_destroy_copy(c, vm, seen);
	failover_vm_settled(c, vm, false, HV_NODE_LOST); /* in the record of an earlier loss */
	vm->migrate_attempts = 0;
	vm->n_refused = 0;
	if (node_shutdown_freezes(node_get(c, owner))) {
		if (vm->state != VM_FROZEN)
			vm_move(c, vm, VM_FROZEN, WHY(FROZEN, .subject = node_name(c, owner)));
		return;
	}
	vm->prefer = 0; /* what was asked for ends with its host */
	vm->recover_from = owner;
	vm->lock_wait_us = 0;
	if (vm->state != VM_RECOVERING)
		vm_move(c, vm, VM_RECOVERING, vm_why_recovering(c, vm));
}
