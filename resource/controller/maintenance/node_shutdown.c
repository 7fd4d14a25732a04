/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/node_shutdown.h"

#include "resource/controller/fence/arm.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/maintenance/guest_stop.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/fence/node_reset.h"
#include "resource/controller/node_state.h"
#include "resource/controller/vm/obstacle.h"
#include "resource/controller/replica/last_round.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/rule.h"
#include "resource/state/failover.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/migration_link.h"
#include "resource/state/operation.h"

#include <stdio.h>

static const char *leaving_word(enum node_leaving to)
{
	return to == NODE_REBOOTS ? "it reboots" : "it shuts down";
}

static bool setting_freezes(const struct cluster *c, enum node_leaving to)
{
	switch (c->tuning.node_shutdown) {
	case SHUTDOWN_FREEZE:
		return true;
	case SHUTDOWN_CONDITIONAL:
		return to == NODE_REBOOTS;
	case SHUTDOWN_FAILOVER:
	case SHUTDOWN_MIGRATE:
		break;
	}
	return false;
}

static void leaving_move(struct cluster *c, struct node *n, enum node_leaving to, struct why why)
{
	if (n->leaving == to)
		return;
	journal_why(c, SEV_NOTICE, "node", n->name, node_leaving_name(n->leaving),
		    node_leaving_name(to), why);
	n->leaving = to;
	if (to == NODE_STAYS)
		n->going = GOING_NOT;
	else
		node_expect_boot(c, n, true);
	c->freed = true;
	node_touch(c, n);
}

static void leaving_op_end(struct cluster *c, struct node *n, enum hv_rc rc, const char *text)
{
	if (n->leaving_op)
		op_end(c, op_get(c, n->leaving_op), rc, text);
	n->leaving_op = 0;
	node_touch(c, n);
}

/* ---- frozen */

/* Back, and has not reported: what it still has of them it will say. */
static void owned_thaw(struct cluster *c, struct node *n)
{
	for (size_t i = 0; i < n->owned.count; i++) {
		struct vm *vm = n->owned.items[i];

		if (vm->state == VM_FROZEN)
			vm_move(c, vm, VM_RECOVERING, WHY(NODE_RETURNED, .subject = n->name));
	}
}

void node_shutdown_thaw(struct cluster *c, struct node *n, bool back)
{
	bool any = n->frozen;

	n->frozen = false;
	node_touch(c, n);
	if (node_is_member(n))
		owned_thaw(c, n);
	for (size_t i = 0; any && c->vms_in_state[VM_FROZEN] && i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		if (vm->state != VM_FROZEN || vm->node || vm->prefer != n->id || vm->roll_host)
			continue;
		if (!back)
			vm->prefer = 0;
		if (vm->intent == INTENT_STARTED)
			vm_move(c, vm, VM_PENDING, why_same(&vm->reason));
	}
}

/* Those that may still run there: from now on they wait for proof. */
static void recover_frozen(struct cluster *c, struct node *n)
{
	size_t count = n->owned.count;
	_cleanup_free_ struct vm **owned = hv_xmemdup(n->owned.items, count * sizeof(*owned));

	failover_open(c, n, 0);
	for (size_t i = 0; i < count; i++)
		vm_owner_lost(c, owned[i]);
}

static void frozen_over(struct cluster *c, struct node *n)
{
	struct why why = WHY(FROZEN_OVER, .subject = n->name);

	journal_why(c, SEV_WARNING, "node", n->name, "frozen", "not waited for", why);
	node_shutdown_thaw(c, n, false);
	n->deadline_us = 0;
	node_reason(c, n, why);
	if (n->state == NODE_LOST && n->owned.count)
		recover_frozen(c, n);
}

void node_shutdown_give_up(struct cluster *c, struct node *n)
{
	if (n->frozen)
		frozen_over(c, n);
}

/*
 * Only frozen_timeout_s gives such a host a deadline. One that outlives the wait stays due, and has
 * the coordinator write ticks without end. Below level 19 it does.
 */
static bool has_stale_deadline(const struct cluster *c, const struct node *n)
{
	return n->deadline_us && !n->frozen && is_armed(c) &&
	       (n->state == NODE_OFFLINE || n->state == NODE_ONLINE) && gate_open(c, GATE_POWER_ON);
}

void node_shutdown_timer(struct cluster *c, struct node *n)
{
	bool waits = n->state == NODE_LOST || n->state == NODE_OFFLINE ||
		     (n->state == NODE_ONLINE && !n->leaving_op);

	if (has_stale_deadline(c, n)) {
		n->deadline_us = 0;
		node_touch(c, n);
	}
	if (!n->frozen || !waits || !c->tuning.frozen_timeout_us)
		return;
	if (!n->deadline_us) {
		n->deadline_us = c->now_us + c->tuning.frozen_timeout_us;
		node_touch(c, n);
	} else if (c->now_us >= n->deadline_us) {
		frozen_over(c, n);
	}
}

/* ---- announced, taken back */

hv_op_id node_shutdown_begin(struct cluster *c, struct node *n, bool reboot, const char *actor)
{
	enum node_leaving to = reboot ? NODE_REBOOTS : NODE_SHUTS_DOWN;
	bool frozen = setting_freezes(c, to);
	struct operation *op = n->leaving_op ? op_get(c, n->leaving_op) : NULL;

	if (!op)
		op =
		    op_begin(c, &(struct op_spec){.kind = OP_NODE_SHUTDOWN, .target = n->id}, NULL);
	if (!op)
		return 0;
	leaving_move(c, n, to, WHY(ADMIN, .subject = actor));
	node_reason(c, n, WHY(NODE_STOPPING, .subject = n->name, .text = leaving_word(to)));
	if (n->frozen && !frozen)
		node_shutdown_thaw(c, n, false);
	n->frozen = frozen;
	n->leaving_op = op->id;
	vm_migrations_reconsider(c, n);
	op_progress(c, op, 0, (uint32_t)n->owned.count);
	node_touch(c, n);
	return op->id;
}

hv_op_id node_shutdown_now(struct cluster *c, struct node *n, bool reboot, const char *actor)
{
	bool announced = n->leaving != NODE_STAYS, frozen = n->frozen;

	if (!node_shutdown_begin(c, n, announced ? n->leaving == NODE_REBOOTS : reboot, actor))
		return 0;
	if (announced && !frozen)
		n->frozen = false;
	n->going = GOING_BUSY;
	return n->leaving_op;
}

void node_shutdown_release(struct cluster *c, struct node *n)
{
	if (node_has_work(n))
		leaving_op_end(c, n, HV_HELD, "the host stops by itself what is left");
	else
		leaving_op_end(c, n, HV_OK, NULL);
	if (is_armed(c))
		node_shutdown_timer(c, n);
}

void node_shutdown_cancel(struct cluster *c, struct node *n, const char *actor)
{
	for (size_t i = 0; i < n->owned.count; i++) {
		struct vm *vm = n->owned.items[i];

		if (vm->op) /* a guest that may still run on is let run on */
			vm_set_relocating(c, vm, false);
		rules_notice(c, vm); /* who needs it does not wait for it to come back */
		vm_touch(c, vm);
		vm_dirty(c, vm);
	}
	leaving_op_end(c, n, HV_CANCELLED, "the announcement was taken back");
	leaving_move(c, n, NODE_STAYS, WHY(ADMIN, .subject = actor));
	if (node_is_member(n))
		node_expect_boot(c, n, false);
	if (n->frozen && n->state == NODE_LOST)
		frozen_over(c, n);
	node_shutdown_thaw(c, n, true);
	n->deadline_us = n->state == NODE_ONLINE ? 0 : n->deadline_us;
	node_reason(c, n, WHY(ADMIN, .subject = actor));
}

/* ---- what is left there */

/* The stop resumes a paused guest. Before level 7 it could not, so that guest was destroyed. */
static void stop_away(struct cluster *c, struct node *n, struct vm *vm)
{
	struct why why = WHY(NODE_STOPPING, .subject = n->name, .text = leaving_word(n->leaving));
	bool paused = vm->state == VM_PAUSED;

	if (paused)
		vm_move(c, vm, VM_STOPPING, why);
	else
		vm_relocate(c, vm, why);
	vm_set_relocating(c, vm, true);
	vm->tries = paused && !gate_open(c, GATE_SITE);
}

static enum drain_item shut_down(struct cluster *c, struct node *n, struct vm *vm, char **ret_why)
{
	free(steal_ptr(*ret_why));
	if (n->going) {
		struct why why =
		    WHY(NODE_STOPPING, .subject = n->name, .text = leaving_word(n->leaving));

		return guest_stop(c, vm, why) ? ITEM_MOVING : ITEM_STUCK;
	}
	if (vm->op || vm->intent == INTENT_STOPPED || vm->stale_ops ||
	    (vm->retry_us && !obstacles_hold(vm) && !vm->too_busy))
		return ITEM_MOVING;
	if (vm_in_task(vm) && n->hypervisor_ok)
		return ITEM_MOVING;
	if (vm->state != VM_RUNNING && vm->state != VM_PAUSED && vm->tries < DRAIN_STUCK_TRIES)
		return ITEM_MOVING;
	if (vm->lock || !n->hypervisor_ok || (vm->state != VM_RUNNING && vm->state != VM_PAUSED)) {
		*ret_why = vm->lock ? hv_xasprintf("locked: %s", vm->lock)
			   : !n->hypervisor_ok
			       ? hv_xasprintf("libvirt on %s does not answer", n->name)
			       : reason_sentence(&vm->reason);
		return ITEM_STUCK;
	}
	stop_away(c, n, vm);
	return ITEM_MOVING;
}

/* A follower has no other host while its leader is still here. */
static bool leader_goes_first(const struct cluster *c, const struct node *n, const struct vm *vm)
{
	const struct vm *leader = rules_leader(vm);
	_cleanup_free_ char *why = NULL;

	return gate_open(c, GATE_FOLLOWER_WAITS) && leader && leader->node == n->id &&
	       leader->managed &&
	       (drain_item(c, n, leader, &why) != ITEM_STUCK || leader_goes_first(c, n, leader));
}

/* One VM of a host that is to go down. *ret_why (STUCK only): caller frees. */
static enum drain_item leave_one(struct cluster *c, struct node *n, struct vm *vm, char **ret_why)
{
	bool live = c->tuning.node_shutdown == SHUTDOWN_MIGRATE && !n->frozen && is_armed(c);
	struct why why = WHY(NODE_STOPPING, .subject = n->name, .text = leaving_word(n->leaving));
	enum drain_item item;

	*ret_why = NULL;
	if (!live || !vm->live_migration)
		return shut_down(c, n, vm, ret_why);
	item = drain_item(c, n, vm, ret_why);
	if (item == ITEM_READY && migration_slot_is_free(c, n))
		drain_one(c, n, vm, n->leaving_op, why);
	if (item == ITEM_STUCK && leader_goes_first(c, n, vm))
		return ITEM_MOVING;
	/* It cannot go: shut down in order is better than losing power. */
	return item == ITEM_STUCK ? shut_down(c, n, vm, ret_why) : item;
}

/* site_release() ends the operation. A task's step may take hours, and is repeated after the boot. */
static void going_update(struct cluster *c, struct node *n, bool vms_busy)
{
	bool busy =
	    vms_busy || (n->hypervisor_ok && (n->incoming.count || n->stale_ops || n->keepers ||
					      (node_has_claims(n) && !n->owned.count) ||
					      (node_has_steps(n) && is_armed(c))));
	enum node_going to = busy ? GOING_BUSY : GOING_READY;

	if (n->going == to)
		return;
	n->going = to;
	node_touch(c, n);
}

static void finish(struct cluster *c, struct node *n, uint32_t left, uint32_t stuck,
		   const char *text)
{
	struct operation *op = op_get(c, n->leaving_op);
	_cleanup_free_ char *held = NULL;

	if (op->total < left)
		op_progress(c, op, 0, left);
	op_progress(c, op, op->total - left, op->total);
	if (n->going) {
		going_update(c, n, left > stuck || last_rounds_hold(c, n));
		return;
	}
	if (left == 0 && !n->incoming.count && !n->stale_ops && !node_has_steps(n) &&
	    !last_rounds_hold(c, n)) {
		leaving_op_end(c, n, HV_OK, NULL);
	} else if (left && left == stuck) {
		held =
		    stuck > 1 ? hv_xasprintf("%s; and %u more", text, stuck - 1) : hv_xstrdup(text);
		journal_why(c, SEV_WARNING, "node", n->name, node_leaving_name(n->leaving), "held",
			    WHY(HELD, .text = held));
		leaving_op_end(c, n, HV_HELD, held);
	}
	node_shutdown_timer(c, n); /* it is waited for from here on */
}

void node_shutdown_settle(struct cluster *c, struct node *n)
{
	size_t count = n->by_rank.count;
	_cleanup_free_ struct vm **vms = NULL;
	_cleanup_free_ char *first = NULL;
	uint32_t left = 0, stuck = 0;

	if (n->leaving == NODE_STAYS || n->state != NODE_ONLINE || (n->drain_op && is_armed(c)))
		return;
	for (size_t i = 0; i < n->incoming.count; i++) {
		const struct vm *vm = n->incoming.items[i];

		if (vm->op)
			op_cancel(c, op_get(c, vm->op));
	}
	vms = hv_xmemdup(n->by_rank.items, count * sizeof(*vms));
	for (size_t i = 0; i < count; i++) {
		_cleanup_free_ char *why = NULL;

		if (!vms[i]->managed)
			continue; /* whoever manages it knows what is to be done */
		left++;
		if (leave_one(c, n, vms[i], &why) != ITEM_STUCK)
			continue;
		stuck++;
		if (!first && why)
			first = hv_xasprintf("vm %s: %s", vms[i]->name, why);
	}
	if (n->leaving_op)
		finish(c, n, left, stuck, first);
}

/* ---- gone, and back */

void node_goodbye(struct cluster *c, const Hv__NodeGoodbye *ev)
{
	struct node *n = node_get(c, ev->node);

	if (!gate_open(c, GATE_NODE_LIST) || !node_is_member(n) ||
	    n->incarnation != ev->incarnation || !node_may_say_goodbye(n) || node_has_work(n))
		return;
	n->said_goodbye = true;
	node_expect_boot(c, n, true);
	node_touch(c, n);
}

static void freeze_owned(struct cluster *c, struct node *n)
{
	size_t count = n->owned.count;
	_cleanup_free_ struct vm **owned = hv_xmemdup(n->owned.items, count * sizeof(*owned));

	for (size_t i = 0; i < count; i++)
		vm_owner_lost(c, owned[i]);
}

bool node_shutdown_left(struct cluster *c, struct node *n)
{
	bool empty = !node_has_work(n);

	if (n->fence_wanted || n->leaving == NODE_STAYS)
		return false;
	leaving_op_end(c, n, empty ? HV_OK : HV_NODE_LOST,
		       empty ? NULL : "it went down before its VMs were shut down");
	if (empty && !n->barrier) {
		node_move(c, n, NODE_OFFLINE, WHY(WENT_DOWN, .subject = n->name));
	} else if (n->frozen) {
		node_move(c, n, NODE_LOST, WHY(WENT_DOWN, .subject = n->name));
		freeze_owned(c, n);
	} else {
		return false;
	}
	node_shutdown_timer(c, n);
	return true;
}

void node_shutdown_returned(struct cluster *c, struct node *n)
{
	leaving_op_end(c, n, HV_NODE_LOST, "it went down before its VMs were shut down");
	leaving_move(c, n, NODE_STAYS, WHY(NODE_RETURNED, .subject = n->name));
	for (size_t i = 0; i < n->owned.count; i++) {
		struct vm *vm = n->owned.items[i];

		if (vm->state != VM_FROZEN)
			continue;
		vm_prefer(c, vm, n->id);
	}
}
