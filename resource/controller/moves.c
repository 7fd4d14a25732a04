/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/moves.h"

#include "resource/controller/balance.h"
#include "resource/controller/reservation.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/followers.h"
#include "resource/placement/placement.h"
#include "resource/placement/rivals.h"
#include "resource/placement/rule.h"
#include "resource/placement/zone_spread.h"
#include "resource/state/level.h"

bool moves_free(struct cluster *c, const struct vm *vm)
{
	const struct node *n = node_get(c, vm->node);

	return !vm->op && !vm->stale_ops && !vm_rests(vm) && !vm->request && !rules_awaited(vm) &&
	       !vm->lock && vm->managed && vm->intent == INTENT_STARTED && node_reachable(n) &&
	       (vm->state == VM_RUNNING || (vm->state == VM_PAUSED && vm->live_migration)) &&
	       vm->reason.code != REASON_UNKNOWN && !vm_in_task(vm);
}

void moves_begin(struct cluster *c, struct vm *vm, hv_node_id target, struct why why)
{
	if (moves_enough(c, vm))
		vm_reason(c, vm, WHY(RESTLESS));
	else if (vm_move_to(c, vm, target, 0, why))
		moves_count(c, vm);
}

bool moves_partner_rests(struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];

		if (m != vm && m->node == vm->node && moves_enough(c, m))
			return true;
	}
	return false;
}

bool moves_in_vain(struct cluster *c, const struct vm *vm)
{
	return !vm->live_migration && (placement_called_back(c, vm) || moves_partner_rests(c, vm));
}

void moves_leave(struct cluster *c, struct vm *vm, struct why why)
{
	hv_node_id target = 0;

	if (!vm->live_migration || !moves_free(c, vm) ||
	    node_get(c, vm->node)->migrations_running >= c->tuning.migrate_parallel)
		return;
	if (placement_pick(c, vm, true, &target) == FIT_OK)
		vm_move_to(c, vm, target, 0, why);
}

enum fit moves_pick_asked(struct cluster *c, struct vm *vm, hv_node_id *ret_target)
{
	enum fit fit = placement_pick(c, vm, true, ret_target);

	if (fit != FIT_AVOIDED || !vm->n_refused)
		return fit;
	vm->n_refused = 0;
	vm_touch(c, vm);
	return placement_pick(c, vm, true, ret_target);
}

/* A drain moves what is on its node by itself. */
static bool may_move(struct cluster *c, const struct vm *vm)
{
	const struct node *n = node_get(c, vm->node);

	return moves_free(c, vm) && node_takes_vms(n) && !reservations_hold_moves(c) &&
	       n->migrations_running < c->tuning.migrate_parallel;
}

static void move_to(struct cluster *c, struct vm *vm, hv_node_id target, struct why why)
{
	if (placement_fit(c, vm, node_get(c, target), true) == FIT_OK && !moves_in_vain(c, vm))
		moves_begin(c, vm, target, why);
}

/* By stop and start, or not at all for now: graceful, and its node must be able to. */
static bool stop(struct cluster *c, struct vm *vm, struct why why)
{
	bool free = vm->state == VM_RUNNING && !vm->op && !vm_held(vm) &&
		    vm->intent == INTENT_STARTED && node_reachable(node_get(c, vm->node));

	if (free)
		vm_relocate(c, vm, why);
	return free;
}

/* To where more of those that follow it can be. True: that is under way, or will be soon. */
static bool move_for_followers(struct cluster *c, struct vm *vm)
{
	hv_node_id target = 0;
	enum fit fit;

	if (vm->group || !may_move(c, vm) || !followers_left_behind(c, vm, vm->node))
		return vm->target || vm->relocating;
	fit = placement_pick(c, vm, true, &target);
	if ((fit != FIT_OK && fit != FIT_BUSY) ||
	    followers_left_behind(c, vm, target) >= followers_left_behind(c, vm, vm->node))
		return false;
	if (fit == FIT_OK)
		move_to(c, vm, target, WHY(FOLLOWERS));
	return true;
}

/* Whom it follows is where it cannot be, and does not come. */
static void stop_follower(struct cluster *c, struct vm *vm, const struct rule *broken)
{
	struct vm *leader = broken->members[1];

	if (!move_for_followers(c, leader))
		stop(c, vm, WHY(NEEDS, .subject = leader->name));
}

/* Is it being shut down to start elsewhere, or can it spare `vm` a restart by leaving live? */
static bool rival_goes(struct cluster *c, const struct vm *rival, const struct vm *vm)
{
	hv_node_id target;
	enum fit fit;

	if (rival->relocating)
		return rival->prefer && rival->prefer != rival->node;
	if (vm->live_migration || !rival->live_migration || rival->priority != vm->priority ||
	    rival->group || rules_tied(rival) || !may_move(c, rival) || moves_enough(c, rival))
		return false;
	fit = placement_pick(c, rival, true, &target);
	return fit == FIT_OK || fit == FIT_BUSY;
}

/* The broken rule is mended without a move of `vm`. */
static bool rivals_go(struct cluster *c, const struct vm *vm, const struct rule *broken)
{
	if (broken->kind != HV__RULE_KIND__RULE_APART || !gate_open(c, GATE_RESTART_MOVES))
		return false;
	for (size_t i = 0; i < broken->n_vms; i++) {
		const struct vm *rival = broken->members[i];

		if (rival != vm && vm_goes_to(rival) == vm->node && !rival_goes(c, rival, vm))
			return false;
	}
	return true;
}

/* It is moved to repair what is broken, or to where its rules are better off. */
static void move_alone(struct cluster *c, struct vm *vm, const struct rule *broken)
{
	hv_node_id target = 0;
	enum fit fit = placement_pick(c, vm, true, &target);
	struct standing here, there;

	if (broken && (rivals_leave(c, vm, broken) || rivals_go(c, vm, broken)))
		return;
	if (fit != FIT_OK) {
		if (fit != FIT_BUSY && broken && broken->kind == HV__RULE_KIND__RULE_FOLLOW)
			stop_follower(c, vm, broken);
		return;
	}
	if (broken) {
		move_to(c, vm, target,
			WHY(RULE, .subject = broken->name,
			    .text = WITH_HOST(c, "it cannot stay on its ", "")));
		return;
	}
	if (move_for_followers(c, vm) ||
	    followers_left_behind(c, vm, target) > followers_left_behind(c, vm, vm->node))
		return;
	here = rules_standing(c, vm, vm->node);
	there = rules_standing(c, vm, target);
	if (vm->failback && standing_cmp_nodes(&there, &here) > 0)
		move_to(c, vm, target, WHY(PREFERRED, .subject = node_name(c, target)));
	else if (!c->tuning.sticky && vm->live_migration && !rules_tied(vm) &&
		 standing_cmp_nodes(&there, &here) == 0 && there.soft > here.soft)
		move_to(c, vm, target, WHY(BALANCE, .text = "its soft rules prefer this"));
	else if (there.zones > here.zones && standing_cmp(&there, &here) > 0 &&
		 zone_spread_allows(c, vm))
		move_to(c, vm, target,
			WHY(BALANCE, .text = "VMs that are to be apart share a zone"));
}

/* Before a VM stops to leave a rival, those of its group leave that can move live, though nothing is
 * wrong with where they are. */
static void send_ahead(struct cluster *c, const struct vm *vm, hv_node_id home,
		       const struct rule *r)
{
	if (vm->live_migration || r->kind != HV__RULE_KIND__RULE_APART ||
	    !gate_open(c, GATE_RIVALS))
		return;
	for (size_t i = 0; i < vm->group->n_vms; i++) {
		struct vm *m = vm->group->vms[i];

		if (m->node == vm->node && m->live_migration && may_move(c, m))
			move_to(c, m, home,
				WHY(RULE, .subject = r->name, .text = "its group moves away"));
	}
}

static void move_with_group(struct cluster *c, struct vm *vm)
{
	hv_node_id home = placement_group_home(c, vm);
	const struct rule *r = rule_broken(vm);

	if (!home && r && r->kind == HV__RULE_KIND__RULE_FOLLOW)
		stop_follower(c, vm, r);
	if (!home || home == vm->node)
		return;
	if (r) {
		send_ahead(c, vm, home, r);
		move_to(c, vm, home, WHY(RULE, .subject = r->name, .text = "its group gathers"));
	} else if (followers_left_behind(c, vm, home) <= followers_left_behind(c, vm, vm->node))
		move_to(c, vm, home, WHY(PREFERRED, .subject = node_name(c, home)));
}

/* Its drain would move it, and cannot. */
static void stop_on_drained(struct cluster *c, struct vm *vm)
{
	const struct rule *broken = rule_broken(vm);
	hv_node_id target;
	enum fit fit;

	if (!broken || broken->kind != HV__RULE_KIND__RULE_FOLLOW || !moves_free(c, vm) ||
	    node_takes_vms(node_get(c, vm->node)))
		return;
	fit = placement_pick(c, vm, vm->live_migration, &target);
	if (fit != FIT_OK && fit != FIT_BUSY)
		stop_follower(c, vm, broken);
}

static void settle_one(struct cluster *c, struct vm *vm)
{
	const struct vm *other = NULL;

	if (rule_stops(vm, &other)) {
		stop(c, vm, WHY(NEEDS, .subject = other->name));
		return;
	}
	if (!may_move(c, vm)) {
		stop_on_drained(c, vm);
		return;
	}
	if (vm->group)
		move_with_group(c, vm);
	else
		move_alone(c, vm, rule_broken(vm));
}

static void settle_uneasy(struct cluster *c)
{
	_cleanup_free_ struct vm **vms = NULL;
	struct set order;

	/* Of two that may not be together, the one of lower rank moves. */
	set_init(&order, vm_cmp_rank);
	for (size_t i = 0; i < c->uneasy.count; i++)
		set_append(&order, c->uneasy.items[i]);
	set_sort(&order);
	vms = (struct vm **)order.items;
	for (size_t i = order.count; i-- > 0;) {
		/* What the former ones did counts for the next, and maybe for one of the former. */
		c->unsettled |= rules_look(c);
		if (vms[i]->uneasy)
			settle_one(c, vms[i]);
	}
}

void moves_settle(struct cluster *c)
{
	bool look = c->freed || c->unsettled;

	c->unsettled = false;
	if (c->arm == ARMED && look && c->uneasy.count)
		settle_uneasy(c);
	balance_settle(c);
}
