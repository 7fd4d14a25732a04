/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All VMs that wait: placed where they can be, blocked with the reason where they cannot. */
#include "resource/controller/fence/nfs_release.h"
#include "resource/controller/preempt.h"
#include "resource/controller/reservation.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/fence/zone_wait.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/placement.h"
#include "resource/placement/readiness.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

#include <stdio.h>

#define QUEUE_TEXT(c) WITH_HOST(c, "the ", "s that can run it are busy with other starts")

static bool start_slot_free(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (node_reachable(n) && node_takes_vms(n) &&
		    n->starts_running < c->tuning.start_parallel)
			return true;
	}
	return false;
}

static bool any_place(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_reachable(c->nodes[i]) && node_takes_vms(c->nodes[i]))
			return true;
	return false;
}

/* NULL: the VM does not wait for a decision on its host copy. */
static char *why_not_on_copy(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *why =
	    copy_is_needed(c, vm) && !vm_takes_copy(vm) ? copy_why_waiting(c, vm) : NULL;

	if (why && !cluster_node(c, vm->copy->source) && gate_open(c, GATE_CODES))
		return vm->copy->rounds.damage
			   ? hv_xasprintf("the host with its disks was removed: %s", why)
			   : hv_xasprintf("the host with its disks was removed, so it waits for "
					  "'hvcluster replica failover' to its replica on %s: %s",
					  node_name(c, vm->copy->host), why);
	if (why && vm->copy->rounds.damage)
		return hv_xasprintf("it waits for %s: %s", node_name(c, vm->copy->source), why);
	return why ? hv_xasprintf("it waits for %s, or for 'hvcluster replica failover' to its "
				  "%s on %s: %s",
				  node_name(c, vm->copy->source), WORDED(c, "replica", "copy"),
				  node_name(c, vm->copy->host), why)
		   : NULL;
}

static void block(struct cluster *c, struct vm *vm)
{
	_cleanup_free_ char *text = NULL;
	const struct vm *other = NULL;
	struct why why;

	if (rules_start_order(c, vm, &other) == START_NEEDS) {
		why = WHY(NEEDS, .subject = other->name);
	} else if (vm->reason.code == REASON_PREEMPTED) {
		why = why_same(&vm->reason);
	} else if ((text = why_not_on_copy(c, vm))) {
		why = WHY(REPLICA, .text = text);
	} else {
		text = placement_why_none(c, vm, false);
		why = WHY(NO_NODE_FITS, .text = text);
	}
	if (vm->state == VM_BLOCKED)
		vm_reason(c, vm, why);
	else
		vm_move(c, vm, VM_BLOCKED, why);
	if (vm->request && gate_open(c, GATE_START_AWAITS_ROOM))
		vm_touch(c, vm); /* the room that its request waits for may no longer be made */
	if (why.code != REASON_NEEDS && !c->round_us)
		preempt_for(c, vm);
}

/* Where its start failed last; or that of one that it has to be with, for which nothing is left. */
static struct why why_failed(const struct cluster *c, const struct vm *vm)
{
	if (vm->n_avoid)
		return WHY(START_FAILED, .subject = node_name(c, vm->avoid[vm->n_avoid - 1]));
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];

		if (m->n_avoid)
			return WHY(PARTNER_FAILED, .subject = m->name,
				   .text = node_name(c, m->avoid[m->n_avoid - 1]));
	}
	return why_same(&vm->reason);
}

/* Where its start has failed it is tried again, after the pause; and so are those that it has to be
 * with, which may be waiting for it. */
static void forgive(struct cluster *c, struct vm *vm)
{
	vm->n_avoid = 0;
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++) {
		struct vm *m = vm->group->vms[i];

		if (!m->n_avoid || !vm_is_waiting(m))
			continue;
		m->n_avoid = 0;
		vm_touch(c, m);
	}
}

static void fail(struct cluster *c, struct vm *vm)
{
	uint64_t pause =
	    backoff_us(c->tuning.start_retry_us, c->tuning.start_retry_max_us, vm->attempts);
	struct why why = why_same(&vm->reason);

	if (why.code != REASON_START_FAILED) /* it had to wait meanwhile */
		why = why_failed(c, vm);
	forgive(c, vm);
	vm_move(c, vm, VM_FAILED, why);
	vm_set_retry(c, vm, c->now_us + pause);
}

static void wait_turn(struct cluster *c, struct vm *vm)
{
	const struct vm *other = NULL;
	_cleanup_free_ char *text = NULL;
	const struct rule *r = readiness_holds(c, vm);

	if (r) {
		readiness_waits(c, vm);
		vm_reason(
		    c, vm,
		    WHY(NOT_READY, .subject = r->members[1]->name, .text = readiness_awaits(c, r)));
		return;
	}
	if (rules_start_order(c, vm, &other) == START_TURN && other == rules_leader(vm))
		text = hv_xasprintf(WITH_HOST(c, "it starts on the ", " that VM %s moves to"),
				    other->name);
	else if (rules_start_order(c, vm, &other) == START_TURN)
		text = hv_xasprintf(vm_is_up(other) || other->state == VM_STOPPING
					? "VM %s, which needs it, stops first"
					: "it starts after VM %s",
				    other->name);
	vm_reason(c, vm, WHY(QUEUED, .text = text));
}

static const char *why_busy(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_reachable(c->nodes[i]) && storage_awaited(c, vm, c->nodes[i]))
			return "the hosts have yet to show that they have its storage";
	return QUEUE_TEXT(c);
}

/* One VM that is PENDING and not pausing. False: too many operations, no use to go on. */
static bool place(struct cluster *c, struct vm *vm)
{
	hv_node_id node = 0;
	char text[160];

	switch (placement_pick(c, vm, false, &node)) {
	case FIT_OK:
		if (nfs_release_awaited(c, vm)) {
			vm_reason(c, vm, WHY(LOCK_WAIT, .subject = node_name(c, vm->recover_from)));
			return true;
		}
		placement_describe(c, vm, node_get(c, node), FIT_OK, text, sizeof(text));
		return vm_start_on(c, vm, node, text);
	case FIT_BUSY:
		vm_reason(c, vm, WHY(QUEUED, .text = why_busy(c, vm)));
		return true;
	case FIT_AVOIDED:
		if (vm_stays_after_all(c, vm))
			return place(c, vm);
		fail(c, vm);
		return true;
	case FIT_TURN:
		wait_turn(c, vm);
		return true;
	case FIT_HERE:
	case FIT_OFFLINE:
	case FIT_DRAINED:
	case FIT_QUARANTINED:
	case FIT_NO_LOG:
	case FIT_BAD_LINK:
	case FIT_UNFENCED:
	case FIT_HYPERVISOR:
	case FIT_STORAGE:
	case FIT_UNFIT:
	case FIT_RULE:
	case FIT_PINNED:
	case FIT_STOCK:
	case FIT_MEMORY:
	case FIT_CPU:
	case FIT_NEEDS:
		break;
	}
	block(c, vm);
	return true;
}

static struct vm **copy_of(const struct set *s, size_t *ret_count)
{
	*ret_count = s->count;
	return hv_xmemdup(s->items, s->count * sizeof(struct vm *));
}

static void reconsider_blocked(struct cluster *c)
{
	size_t count;
	_cleanup_free_ struct vm **vms = copy_of(&c->blocked, &count);

	for (size_t i = 0; i < count; i++) {
		enum fit fit;
		hv_node_id node;

		if (vms[i]->state != VM_BLOCKED || (c->round_us && !vms[i]->reserved))
			continue;
		fit = placement_pick(c, vms[i], false, &node);
		if (fit == FIT_OK || fit == FIT_BUSY || fit == FIT_AVOIDED || fit == FIT_TURN)
			vm_move(c, vms[i], VM_PENDING, why_same(&vms[i]->reason));
		else
			block(c, vms[i]);
	}
}

/* A VM that was evicted in this round waits for the next, like those that it made way for. */
static bool made_way(const struct cluster *c, const struct vm *vm)
{
	return c->round_us && vm->reason.code == REASON_PREEMPTED && !vm->reserved && !vm->prefer;
}

/* Those that came to wait in this step and were not reached: the others know it already. */
static void say_queued(struct cluster *c)
{
	for (size_t i = 0; i < c->n_touched_vms; i++) {
		struct vm *vm = c->touched_vms[i];

		if (vm->gone || !vm->ready || vm->reason.code == REASON_STALE_COPY)
			continue;
		if (made_way(c, vm) && !vm->stale_ops)
			block(c, vm);
		else
			vm_reason(c, vm, WHY(QUEUED, .text = QUEUE_TEXT(c)));
	}
}

/* Left pending, it would take whatever room is free when its turn comes, which no forecast knows. */
static bool awaits_turn_without_room(const struct cluster *c, const struct vm *vm)
{
	hv_node_id node;

	return gate_open(c, GATE_ZONES) && vm->n_rules && vm->ready && !vm->stale_ops &&
	       placement_pick(c, vm, false, &node) == FIT_TURN && !placement_pick_queue(c, vm);
}

static void reserve_all(struct cluster *c)
{
	struct set waiting = reservations_renew(c);
	const struct tied_vms tied = reservations_tied(c, &waiting);

	c->reserve_anew = false;
	c->round_us = 0;
	for (size_t i = 0; i < waiting.count; i++) {
		struct vm *vm = waiting.items[i];

		/* Blocked now, it claims room by preemption before VMs of lower rank get it. */
		if (reservation_make(c, vm, &tied))
			continue;
		if (vm->state == VM_BLOCKED || awaits_turn_without_room(c, vm))
			block(c, vm);
		else if (vm->ready && !vm->stale_ops)
			place(c, vm);
	}
	c->round_us = c->now_us;
	/* Moves for rules begin only with a round, so they get their turn even if it has begun nothing. */
	c->unsettled |=
	    c->tuning.preemption && c->uneasy.count && gate_open(c, GATE_MOVES_IN_ROUND);
	set_done(&waiting);
}

void placement_settle(struct cluster *c)
{
	if (zone_wait_settle(c))
		return;
	if (reservations_due(c))
		reserve_all(c);
	reservations_review(c);
	if (c->freed) {
		c->freed = false;
		reconsider_blocked(c);
	}
	/* In order of rank, until every slot is taken; placing one takes it out of the set. */
	for (size_t i = 0; i < c->ready.count;) {
		struct vm *vm = c->ready.items[i];

		if (any_place(c) && !start_slot_free(c)) {
			say_queued(c);
			return;
		}
		if (vm->stale_ops)
			vm_reason(c, vm, WHY(STALE_COPY, .subject = WITH_HOST(c, "another ", "")));
		else if (made_way(c, vm))
			block(c, vm);
		else if (!place(c, vm))
			return;
		i += vm->ready;
	}
}
