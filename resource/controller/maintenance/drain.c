/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/drain.h"

#include "base/plural.h"
#include "resource/controller/maintenance/drain_deaths.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/node_state.h"
#include "resource/controller/reservation.h"
#include "resource/controller/vm/obstacle.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/followers.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/migration_link.h"
#include "resource/state/operation.h"

#include <stdio.h>

#define HELD_NAMED 8 /* VMs that are named in one sentence */
static enum drain_item stuck(char **ret_why, char *why)
{
	*ret_why = why;
	return ITEM_STUCK;
}

/* A VM that failed `drain_tries` rounds is named as stuck; it is tried again after its pause. */
static enum drain_item rests(const struct cluster *c, const struct vm *vm, char **ret_why)
{
	return vm->migrate_attempts >= c->tuning.drain_tries
		   ? stuck(ret_why, why_compared(c, why_same(&vm->reason)))
		   : ITEM_MOVING;
}

/* The other host to which its leader goes or has gone; 0: none. */
static hv_node_id called_to(const struct vm *vm)
{
	const struct vm *leader = vm_is_up(vm) && !vm->target ? rules_leader(vm) : NULL;
	hv_node_id to;

	if (!leader)
		return 0;
	to = leader->relocating ? leader->prefer : vm_goes_to(leader);
	return to == vm->node ? 0 : to;
}

/* A follower can go nowhere else, and is stopped if others take the room beside its leader. */
static bool follower_goes_first(const struct cluster *c, const struct node *n, hv_node_id target)
{
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *other = n->owned.items[i];
		_cleanup_free_ char *why = NULL;

		if (called_to(other) == target && !vm_rests(other) && !vm_in_task(other) &&
		    drain_item(c, n, other, &why) != ITEM_STUCK)
			return true;
	}
	return false;
}

/* A host that goes down stops a follower anyway, so its leader leaves. */
static enum drain_item has_target(const struct cluster *c, const struct node *n,
				  const struct vm *vm, hv_node_id target, char **ret_why)
{
	const struct vm *left = n->leaving == NODE_STAYS ? followers_stranded(c, vm, target) : NULL;

	if (left)
		return stuck(
		    ret_why,
		    hv_xasprintf("VM %s must stay with it, and cannot come along: stop that VM",
				 left->name));
	if (gate_open(c, GATE_FOLLOWERS_HOLD) && !called_to(vm) &&
	    follower_goes_first(c, n, target))
		return ITEM_MOVING;
	return ITEM_READY;
}

enum drain_item drain_item(const struct cluster *c, const struct node *n, const struct vm *vm,
			   char **ret_why)
{
	hv_node_id target;
	enum fit fit;

	*ret_why = NULL;
	if (vm->op || (vm_in_task(vm) && n->hypervisor_ok))
		return ITEM_MOVING;
	if (vm_held(vm))
		return stuck(ret_why, why_compared(c, vm_held_why(vm)));
	if (rules_awaited(vm) || rules_leader_comes(vm))
		return ITEM_MOVING;
	if (!n->hypervisor_ok)
		return stuck(ret_why, hv_xasprintf("libvirt on %s does not answer", n->name));
	if (vm->state != VM_RUNNING && vm->state != VM_PAUSED)
		return vm->tries < DRAIN_STUCK_TRIES
			   ? ITEM_MOVING
			   : stuck(ret_why, why_compared(c, why_same(&vm->reason)));
	if (vm->intent == INTENT_STOPPED || vm->stale_ops)
		return ITEM_MOVING;
	if (!vm->live_migration && vm->state == VM_PAUSED)
		return stuck(ret_why, hv_xstrdup("it is paused, and live migration is off for it"));
	if (vm_rests(vm))
		return rests(c, vm, ret_why);
	fit = placement_pick(c, vm, vm->live_migration, &target);
	if (fit == FIT_OK)
		return has_target(c, n, vm, target, ret_why);
	if (fit == FIT_BUSY)
		return ITEM_MOVING;
	if (fit == FIT_AVOIDED && vm->retry_us && !obstacles_hold(vm))
		return rests(c, vm, ret_why);
	return stuck(ret_why, placement_why_none(c, vm, vm->live_migration));
}

/* A guest has survived its migration once it runs at the target. Only the first resume is waited for. */
static bool resumes_elsewhere(const struct cluster *c, const struct node *n)
{
	if (!c->vms_in_state[VM_RESUMING] || !gate_open(c, GATE_DRAIN_DEATHS))
		return false;
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->state == VM_RESUMING && vm->route_source == n->id && vm->op && !vm->tries)
			return true;
	}
	return false;
}

void drain_begin(struct cluster *c, struct node *n, const char *actor)
{
	bool is_new = n->admin != NODE_DRAINING;
	struct operation *op;

	if (is_new)
		drain_forget_deaths(c, n);
	for (size_t i = 0; i < n->owned.count; i++) {
		struct vm *vm = n->owned.items[i];

		if (!vm->migrate_attempts)
			continue;
		vm->migrate_attempts = 0;
		vm->n_refused = 0;
		if (vm->state == VM_RUNNING || vm->state == VM_PAUSED)
			vm_set_retry(c, vm, 0);
		vm_touch(c, vm);
	}
	op = op_begin(c, &(struct op_spec){.kind = OP_NODE_DRAIN, .target = n->id}, NULL);
	if (op)
		op_progress(c, op, 0, (uint32_t)n->owned.count);
	n->drain_op = op ? op->id : 0;
	node_reason(c, n, WHY(DRAIN, .subject = n->name));
	node_admin_move(c, n, NODE_DRAINING, WHY(ADMIN, .subject = actor));
	if (is_new)
		reservations_drain_begins(c, n);
	node_touch(c, n);
}

void drain_cancel(struct cluster *c, struct node *n, const char *actor)
{
	if (n->drain_op)
		op_end(c, op_get(c, n->drain_op), HV_CANCELLED, "the host was resumed");
	n->drain_op = 0;
	node_reason(c, n, WHY(ADMIN, .subject = actor));
	node_admin_move(c, n, NODE_ACTIVE, WHY(ADMIN, .subject = actor));
	node_touch(c, n);
}

static void drain_done(struct cluster *c, struct node *n)
{
	_cleanup_free_ char *deaths = drain_deaths_text(n);

	if (deaths)
		journal(c, SEV_ERROR, "node", n->name, "draining", "guest died", deaths);
	if (n->drain_op)
		op_end(c, op_get(c, n->drain_op), deaths ? HV_FAILED : HV_OK, deaths);
	n->drain_op = 0;
	node_reason(c, n, WHY(DRAINED, .subject = n->name));
	node_admin_move(c, n, NODE_MAINTENANCE, WHY(DRAINED, .subject = n->name));
	node_touch(c, n);
}

/* "vm a: cause; vm b: cause; and 4 more" */
static char *held_text(const struct cluster *c, const struct node *n)
{
	char *buf = hv_xcalloc(1, HV_TEXT_MAX + 1);
	size_t len = 0, named = 0, left = 0;

	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];
		_cleanup_free_ char *why = NULL;

		if (drain_item(c, n, vm, &why) != ITEM_STUCK)
			continue;
		if (named == HELD_NAMED ||
		    len + strlen(why) + strlen(vm->name) + 40 > HV_TEXT_MAX) {
			left++;
			continue;
		}
		len += (size_t)snprintf(buf + len, HV_TEXT_MAX - len, "%svm %s: %s",
					named ? "; " : "", vm->name, why);
		named++;
	}
	if (left)
		snprintf(buf + len, HV_TEXT_MAX - len, "%s%zu VM%s%s", named ? "; and " : "", left,
			 plural(left), named ? " more" : "");
	return buf;
}

static void drain_held(struct cluster *c, struct node *n)
{
	_cleanup_free_ char *text = held_text(c, n);

	node_reason(c, n, WHY(HELD, .text = text));
	if (!n->drain_op)
		return;
	journal_why(c, SEV_WARNING, "node", n->name, "draining", "held", WHY(HELD, .text = text));
	op_end(c, op_get(c, n->drain_op), HV_HELD, text);
	n->drain_op = 0;
	node_touch(c, n);
}

/* By stop and start: as many at a time as would be migrated live. */
static bool offline_slot_free(const struct cluster *c, const struct node *n)
{
	uint32_t busy = 0;

	for (size_t i = 0; i < n->owned.count; i++)
		busy += ((const struct vm *)n->owned.items[i])->relocating;
	return busy < c->tuning.migrate_parallel;
}

void drain_one(struct cluster *c, struct node *n, struct vm *vm, hv_op_id parent, struct why why)
{
	hv_node_id target = 0;

	if (placement_pick(c, vm, vm->live_migration, &target) != FIT_OK)
		return;
	if (vm_migration_held(vm) || (!vm->live_migration && !offline_slot_free(c, n)))
		return;
	if (c->tuning.maintenance_return && !vm->home)
		vm_set_home(c, vm, n->id);
	vm_move_to(c, vm, target, parent, why);
}

/* Begin what may begin; true if anything is, or soon will be, on its way. */
static bool drain_move(struct cluster *c, struct node *n)
{
	/* A backup that reads a VM which cannot leave must not hide that. */
	bool moving = n->incoming.count || n->task_steps || (node_has_steps(n) && !n->owned.count);

	if (!migration_slot_is_free(c, n))
		return true;
	for (size_t i = 0; i < n->by_rank.count && migration_slot_is_free(c, n); i++) {
		_cleanup_free_ char *why = NULL;
		enum drain_item item = drain_item(c, n, n->by_rank.items[i], &why);

		if (item == ITEM_READY)
			drain_one(c, n, n->by_rank.items[i], n->drain_op,
				  WHY(DRAIN, .subject = n->name));
		moving |= item != ITEM_STUCK;
	}
	return moving;
}

void drain_settle(struct cluster *c, struct node *n)
{
	struct operation *op = n->drain_op ? op_get(c, n->drain_op) : NULL;
	uint32_t left = (uint32_t)n->owned.count;

	if (n->admin != NODE_DRAINING)
		return;
	if (op)
		op_progress(c, op, op->total > left ? op->total - left : 0,
			    op->total > left ? op->total : left);
	if (!n->owned.count && reservations_hold_drain(c, n))
		return;
	if (!n->owned.count && !n->incoming.count && !node_has_steps(n)) {
		if (node_has_claims(n) && gate_open(c, GATE_DRAIN_CLAIMS))
			node_reason(c, n, WHY(HOLDS_VOLUMES, .subject = n->name));
		else if (!resumes_elsewhere(c, n))
			drain_done(c, n);
		return;
	}
	if (n->state != NODE_ONLINE)
		return;
	if (!drain_move(c, n))
		drain_held(c, n);
}
