/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/rule.h"

#include "resource/placement/readiness.h"
#include "resource/state/level.h"
#include "resource/state/sought.h"
#include "resource/state/zone.h"

#define KIND(r, name) ((r)->kind == HV__RULE_KIND__RULE_##name)

bool vm_is_up(const struct vm *vm)
{
	return vm->state == VM_RUNNING || vm->state == VM_PAUSED || vm->state == VM_MIGRATING ||
	       vm->state == VM_RESUMING;
}

bool vm_is_waiting(const struct vm *vm)
{
	return vm->state == VM_PENDING || vm->state == VM_BLOCKED || vm->state == VM_FAILED;
}

static const struct rule_node *rule_lists(const struct rule *r, hv_node_id node)
{
	for (size_t i = 0; i < r->n_nodes; i++)
		if (r->nodes[i].node == node)
			return &r->nodes[i];
	return NULL;
}

/* ---- hard rules */

const struct rule *rule_excludes(const struct vm *vm, hv_node_id node)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];

		if (KIND(r, NODES) && r->hard && !rule_lists(r, node))
			return r;
		if (KIND(r, BAN) && rule_lists(r, node))
			return r;
	}
	return NULL;
}

/* Is it there, may it be there, or is it coming? */
static bool vm_occupies(const struct cluster *c, const struct vm *vm, hv_node_id node)
{
	if (vm->node == node || vm->seen_on == node || vm->target == node || vm->reserved == node)
		return true;
	for (size_t i = 0; vm->stale_ops && i < c->stale.count; i++) {
		const struct operation *op = c->stale.items[i];

		if (op->node == node && strcmp(op->vm, vm->uuid) == 0)
			return true;
	}
	return false;
}

static bool is_leaving(const struct vm *vm, hv_node_id node)
{
	return vm->node == node && vm->target && vm->target != node;
}

/*
 * `other` is being shut down, or has just been, to start on this node, and would stay down without it. As with room,
 * only a waiting VM of higher priority comes first.
 */
static bool restarts_on(const struct cluster *c, const struct vm *other, hv_node_id node,
			const struct vm *vm)
{
	if (other->prefer != node || other->intent != INTENT_STARTED ||
	    !gate_open(c, GATE_RESTART_MOVES))
		return false;
	if (vm->node)
		return vm_goes_to(vm) != node && (other->relocating || other->state == VM_PENDING);
	return other->relocating && vm->reserved != node && other->priority >= vm->priority;
}

static const struct rule *forbids(const struct cluster *c, const struct vm *vm, hv_node_id node,
				  bool later)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];

		if (!KIND(r, APART) || !r->hard)
			continue;
		for (size_t k = 0; k < r->n_vms; k++) {
			const struct vm *other = r->members[k];
			bool stays =
			    vm_occupies(c, other, node) && !(later && is_leaving(other, node));

			if (other != vm && (stays || restarts_on(c, other, node, vm)))
				return r;
		}
	}
	return rule_excludes(vm, node);
}

const struct rule *rule_forbids(const struct cluster *c, const struct vm *vm, hv_node_id node)
{
	return forbids(c, vm, node, false);
}

const struct rule *rule_forbids_later(const struct cluster *c, const struct vm *vm, hv_node_id node)
{
	return forbids(c, vm, node, gate_open(c, GATE_RIVALS));
}

/* A partner that leaves is no reason to leave as well. */
static bool partner_stays(const struct rule *r, const struct vm *vm, hv_node_id node)
{
	for (size_t k = 0; k < r->n_vms; k++)
		if (r->members[k] != vm && vm_goes_to(r->members[k]) == node)
			return true;
	return false;
}

static bool partner_elsewhere(const struct rule *r, const struct vm *vm, hv_node_id node)
{
	for (size_t k = 0; k < r->n_vms; k++) {
		const struct vm *other = r->members[k];

		if (other != vm && vm_is_up(other) && vm_goes_to(other) != node)
			return true;
	}
	return false;
}

bool vm_has_arrived(const struct vm *vm)
{
	return vm->state == VM_RUNNING || vm->state == VM_PAUSED;
}

bool rule_is_broken(const struct rule *r, const struct vm *vm)
{
	hv_node_id node = vm_goes_to(vm);

	if (!vm->node || !(r->hard || KIND(r, FOLLOW)))
		return false;
	if (KIND(r, APART))
		return partner_stays(r, vm, node);
	if (KIND(r, TOGETHER))
		return partner_elsewhere(r, vm, node);
	/* A leader that has not arrived yet may come back. */
	if (KIND(r, FOLLOW))
		return r->members[0] == vm && vm_has_arrived(r->members[1]) &&
		       r->members[1]->node != node;
	if (KIND(r, NODES))
		return !rule_lists(r, node);
	return KIND(r, BAN) && rule_lists(r, node);
}

const struct rule *rule_broken(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (rule_is_broken(vm->rules[i], vm))
			return vm->rules[i];
	return NULL;
}

/* ---- dependence */

/* The VM that this rule makes it depend on, NULL none. */
static const struct vm *depends_on(const struct rule *r, const struct vm *vm)
{
	bool depends = KIND(r, FOLLOW) || KIND(r, AFTER);

	return depends && r->members[0] == vm ? r->members[1] : NULL;
}

/* Will it not run, so that who follows it cannot either? One that just starts anew is waited for.
 */
static bool is_out(const struct vm *vm)
{
	return vm->intent == INTENT_STOPPED || vm->state == VM_STOPPED || vm->state == VM_BLOCKED ||
	       vm->state == VM_FAILED;
}

static bool starts_anew(const struct vm *vm)
{
	return vm->state == VM_PENDING || vm->state == VM_STARTING ||
	       (vm->state == VM_STOPPING && vm->relocating);
}

/* What needs one that must stop itself is the first to stop. */
const struct rule *rule_stops(const struct vm *vm, const struct vm **ret_needs)
{
	const struct vm *further;

	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct vm *other = depends_on(r, vm);

		*ret_needs = other;
		if (!other || (KIND(r, AFTER) && !r->mandatory))
			continue;
		if (is_out(other) || rule_stops(other, &further))
			return r;
		if (KIND(r, AFTER) && starts_anew(other))
			return r;
	}
	return NULL;
}

bool rules_idle(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct vm *other = depends_on(r, vm);

		if (other && (KIND(r, FOLLOW) || r->mandatory) &&
		    (other->intent == INTENT_STOPPED || rules_idle(other)))
			return true;
	}
	return false;
}

static bool is_due(const struct cluster *c, const struct vm *vm)
{
	return vm->intent == INTENT_STARTED && !whereabouts_stuck(c, vm) &&
	       (vm->state == VM_STOPPED || vm->state == VM_STARTING ||
		(vm->state == VM_PENDING && !vm->retry_us));
}

/* It needs one that has ended, and is to be stopped for that. A stop that fails holds nobody up. */
static bool stops_first(const struct cluster *c, const struct vm *vm)
{
	if (vm->state == VM_STOPPING)
		return vm->tries == 0;
	return vm->state == VM_RUNNING && !vm_held(vm) && node_reachable(cluster_node(c, vm->node));
}

/* What it needs itself just starts anew, and may find no place: then it has to stop. */
static bool is_shaky(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct vm *other = depends_on(r, vm);

		if (other && (KIND(r, FOLLOW) || r->mandatory) &&
		    (starts_anew(other) || is_shaky(other)))
			return true;
	}
	return false;
}

enum start_order rules_start_order(const struct cluster *c, const struct vm *vm,
				   const struct vm **ret_other)
{
	const struct rule *holds;
	enum start_order order = START_FREE;
	const struct vm *further;

	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct vm *other = depends_on(r, vm);

		if (KIND(r, AFTER) && r->mandatory && !other && stops_first(c, r->members[0])) {
			*ret_other = r->members[0];
			order = START_TURN;
		}
		if (!other)
			continue;
		if (KIND(r, FOLLOW) || r->mandatory) {
			*ret_other = other;
			if (!vm_is_up(other) || other->intent != INTENT_STARTED ||
			    rule_stops(other, &further))
				return START_NEEDS;
			/* Where it will be is known when it has arrived. */
			if ((KIND(r, FOLLOW) && !vm_has_arrived(other)) || is_shaky(other))
				order = START_TURN;
			continue;
		}
		if (is_due(c, other)) {
			*ret_other = other;
			order = START_TURN;
		}
	}
	holds = order == START_FREE ? readiness_holds(c, vm) : NULL;
	if (holds)
		*ret_other = holds->members[1];
	return holds ? START_TURN : order;
}

/* ---- leaders and followers */

static bool on_its_way(const struct vm *vm)
{
	return vm->state == VM_STARTING || vm->state == VM_MIGRATING || vm->state == VM_RESUMING ||
	       vm->state == VM_CHECKING;
}

const struct vm *rules_leader(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (KIND(vm->rules[i], FOLLOW) && vm->rules[i]->members[0] == vm)
			return vm->rules[i]->members[1];
	return NULL;
}

hv_node_id rules_leader_node(const struct vm *vm)
{
	const struct vm *leader = rules_leader(vm);

	return leader ? vm_goes_to(leader) : 0;
}

const struct vm *rule_follower(const struct rule *r, const struct vm *vm)
{
	return KIND(r, FOLLOW) && r->members[1] == vm ? r->members[0] : NULL;
}

bool rules_leader_moves(const struct vm *vm)
{
	const struct vm *leader = rules_leader(vm);

	return leader && !vm_has_arrived(leader);
}

bool rules_leader_comes(const struct vm *vm)
{
	const struct vm *leader = rules_leader(vm);

	return leader &&
	       (on_its_way(leader) || leader->state == VM_PENDING || leader->state == VM_STOPPING);
}

/* One that needs it, also through others, starts just now. */
static bool is_needed_now(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];

		if (KIND(r, AFTER) && r->mandatory && r->members[1] == vm &&
		    (r->members[0]->state == VM_STARTING || is_needed_now(r->members[0])))
			return true;
	}
	return false;
}

bool rules_awaited(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct vm *f = rule_follower(r, vm);

		if (f && vm->node &&
		    (f->target == vm->node || (f->state == VM_STARTING && f->node == vm->node)))
			return true;
	}
	/* To leave it would have to stop, and who needs it before it has even started. */
	return !vm->live_migration && is_needed_now(vm);
}

bool rules_carries(const struct vm *vm, int32_t priority)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct vm *other = r->members[0];

		if (depends_on(r, other) != vm || (KIND(r, AFTER) && !r->mandatory))
			continue;
		if (other->state == VM_STARTING ||
		    (vm_is_up(other) &&
		     (other->priority >= priority || rules_carries(other, priority))))
			return true;
	}
	return false;
}

bool rules_carries_waiting(const struct vm *vm, const struct vm *waiting)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct vm *other = r->members[0];
		bool returns = other->reserved || other->state == VM_RECOVERING;

		if (depends_on(r, other) != vm || (KIND(r, AFTER) && !r->mandatory))
			continue;
		if (other == waiting || (returns && other->priority >= waiting->priority) ||
		    ((returns || vm_is_up(other)) && rules_carries_waiting(other, waiting)))
			return true;
	}
	return false;
}

bool rules_tied(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (KIND(vm->rules[i], FOLLOW))
			return true;
	return false;
}

/* ---- who stops first */

const struct vm *rule_holds_stop(const struct rule *r, const struct vm *vm)
{
	const struct vm *other = r->members[0];
	bool ours = KIND(r, FOLLOW) || (KIND(r, AFTER) && r->mandatory);

	/* A paused one would never stop by itself, and does not run; one that is not managed is a
	 * person's affair. */
	if (ours && r->members[1] == vm && other->state != VM_PAUSED && other->managed &&
	    (vm_is_up(other) || other->state == VM_STARTING || other->state == VM_STOPPING ||
	     other->state == VM_CHECKING))
		return other;
	return NULL;
}

bool rules_hold_stop(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (rule_holds_stop(vm->rules[i], vm))
			return true;
	return false;
}

bool rules_hold_restart(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct vm *other = r->members[0], *needs;

		if (depends_on(r, other) != vm || !rule_stops(other, &needs))
			continue;
		if (stops_first(c, other) ||
		    (on_its_way(other) && node_reachable(cluster_node(c, other->node))))
			return true;
	}
	return false;
}

/* ---- how well a node suits */

/* Soft rules about other VMs: does coming here go against it? */
static bool goes_against(const struct rule *r, const struct vm *vm, hv_node_id node)
{
	if (r->hard)
		return false;
	if (KIND(r, APART))
		return partner_stays(r, vm, node);
	return KIND(r, TOGETHER) && partner_elsewhere(r, vm, node) && !partner_stays(r, vm, node);
}

static int64_t rivals_in_zone(const struct cluster *c, const struct rule *r, const struct vm *vm,
			      hv_node_id node)
{
	const char *zone = KIND(r, APART) ? zone_of_host(c, node) : NULL;
	int64_t count = 0;

	for (size_t k = 0; zone && k < r->n_vms; k++)
		count += r->members[k] != vm && (!vm->group || r->members[k]->group != vm->group) &&
			 zone_same(zone, zone_of_host(c, vm_goes_to(r->members[k])));
	return count;
}

struct standing rules_standing(const struct cluster *c, const struct vm *vm, hv_node_id node)
{
	struct standing s = {0};

	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct rule_node *n = KIND(r, NODES) ? rule_lists(r, node) : NULL;

		s.listed += n != NULL;
		s.priority += n ? n->priority : 0;
		s.soft -= goes_against(r, vm, node);
		s.zones -= rivals_in_zone(c, r, vm, node);
	}
	return s;
}

static int cmp(int64_t a, int64_t b)
{
	return a < b ? -1 : a > b;
}

int standing_cmp_nodes(const struct standing *a, const struct standing *b)
{
	int by_list = cmp(a->listed, b->listed);

	return by_list ? by_list : cmp(a->priority, b->priority);
}

int standing_cmp(const struct standing *a, const struct standing *b)
{
	int by = standing_cmp_nodes(a, b);

	by = by ? by : cmp(a->soft, b->soft);
	return by ? by : cmp(a->zones, b->zones);
}

bool rules_node_worse(const struct cluster *c, const struct vm *vm, hv_node_id node,
		      hv_node_id than)
{
	struct standing a = rules_standing(c, vm, node), b = rules_standing(c, vm, than);

	return standing_cmp_nodes(&a, &b) < 0;
}
