/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/preempt.h"

#include "resource/controller/moves.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/level.h"
#include "resource/state/vm_memory.h"

#define FAILED_PAUSE_US (600 * HV_US_PER_S)
#define FAILED_PAUSE_MAX_US (4 * 3600 * HV_US_PER_S)

/* Who would have to leave a node. */
struct eviction {
	const struct node *n;
	struct vm *victims[HV_MAX_EVICTIONS];
	size_t count;
	int32_t priority; /* the highest of theirs */
};

static bool leaves(const struct vm *vm, const struct node *n)
{
	return vm->node == n->id && (vm->target || vm->state == VM_STOPPING);
}

/* A node's room once its departing VMs have left. Its `stock` is the gain less the needs of `vm`. */
static struct load room_of(const struct cluster *c, const struct node *n, const struct vm *vm)
{
	struct load r = {.mem_mib = (int64_t)n->mem_mib - (int64_t)n->mem_used_mib -
				    (int64_t)n->stale_mem_mib,
			 .vcpus = INT32_MAX};

	stock_load_add(&r.stock, vm, -1);
	for (enum vm_pages p = 0; p < PAGES_COUNT; p++)
		r.pages_mib[p] = placement_pages_free(n, p);
	if (c->tuning.vcpus_per_cpu)
		r.vcpus = (int64_t)n->cpus * c->tuning.vcpus_per_cpu - n->vcpus_used;
	for (size_t i = 0; i < n->owned.count; i++)
		if (leaves(n->owned.items[i], n))
			load_add(&r, n->owned.items[i], +1);
	return r;
}

static bool enough_size(const struct load *r, const struct vm *vm)
{
	return r->mem_mib >= (int64_t)vm_guaranteed_mib(vm) && r->vcpus >= vm->vcpus &&
	       r->pages_mib[vm->pages] >= (int64_t)vm_guaranteed_mib(vm);
}

static bool enough(const struct node *n, const struct load *r, const struct vm *vm)
{
	struct stock_load needs = {0};

	stock_load_merge(&needs, &r->stock, -1);
	return enough_size(r, vm) && !stock_lacking(n, &needs);
}

/* Another node can take it. */
static bool can_go(struct cluster *c, const struct vm *victim, hv_node_id *ret_target)
{
	bool tried = victim->live_migration && victim->migrate_attempts;

	return !victim->group && !tried && placement_pick(c, victim, true, ret_target) == FIT_OK;
}

/* Stopping `victim` would stop `vm`, or a VM that matters as much. */
static bool is_needed(const struct cluster *c, const struct vm *victim, const struct vm *vm)
{
	return rules_carries(victim, vm->priority) ||
	       (gate_open(c, GATE_RESERVATION) && rules_carries_waiting(victim, vm));
}

/* Who needs it is not disturbed when it leaves live. */
static bool gives_way(struct cluster *c, const struct vm *victim, const struct vm *vm)
{
	hv_node_id target;

	return !is_needed(c, victim, vm) || (victim->live_migration && can_go(c, victim, &target));
}

/* `vm` follows it, or one of its group, also through others, and would have to go where that goes.
 */
static bool leads_directly(const struct vm *low, const struct vm *vm)
{
	const struct vm *leader = rules_leader(vm);

	while (leader && leader != low && (!leader->group || leader->group != low->group))
		leader = rules_leader(leader);
	return leader;
}

static void add_leader(struct set *leaders, const struct vm *vm)
{
	const struct vm *leader = rules_leader(vm);

	if (leader)
		set_add(leaders, (void *)leader);
}

/* The same, where one of those that `vm` follows has to be with a VM that follows `low`. */
static bool leads(const struct cluster *c, const struct vm *low, const struct vm *vm)
{
	struct set leaders;
	bool found;

	if (!gate_open(c, GATE_LEADERS_STAY) || !rules_leader(vm))
		return leads_directly(low, vm);
	set_init(&leaders, vm_cmp_name);
	add_leader(&leaders, vm);
	for (size_t before = 0; leaders.count > before;) {
		before = leaders.count;
		for (size_t i = 0; i < leaders.count; i++) {
			const struct vm *one = leaders.items[i];

			add_leader(&leaders, one);
			for (size_t k = 0; one->group && k < one->group->n_vms; k++)
				set_add(&leaders, one->group->vms[k]);
		}
	}
	found = set_find(&leaders, low);
	set_done(&leaders);
	return found;
}

/* From the lowest rank upwards until there is room, then without those that were not needed. */
static bool plan(struct cluster *c, const struct vm *vm, const struct node *n, struct eviction *ret)
{
	struct load room = room_of(c, n, vm);
	size_t kept = 0;

	*ret = (struct eviction){.n = n, .priority = INT32_MIN};
	for (size_t i = n->by_rank.count; i-- > 0 && !enough(n, &room, vm);) {
		struct vm *low = n->by_rank.items[i];

		if (low->priority >= vm->priority || ret->count == HV_MAX_EVICTIONS)
			break;
		if (enough_size(&room, vm) && !vm_needs_stock(low))
			continue;
		if (leaves(low, n) || !moves_free(c, low) || moves_enough(c, low) ||
		    leads(c, low, vm) || !gives_way(c, low, vm))
			continue;
		load_add(&room, low, +1);
		ret->victims[ret->count++] = low;
	}
	if (!enough(n, &room, vm))
		return false;
	for (size_t i = ret->count; i-- > 0;) {
		load_add(&room, ret->victims[i], -1);
		if (enough(n, &room, vm)) {
			ret->victims[i] = NULL;
			continue;
		}
		load_add(&room, ret->victims[i], +1);
		if (ret->victims[i]->priority > ret->priority)
			ret->priority = ret->victims[i]->priority;
	}
	for (size_t i = 0; i < ret->count; i++)
		if (ret->victims[i])
			ret->victims[kept++] = ret->victims[i];
	ret->count = kept;
	return true;
}

static bool gentler(const struct eviction *a, const struct eviction *b)
{
	if (a->priority != b->priority)
		return a->priority < b->priority;
	return a->count < b->count;
}

static void evict(struct cluster *c, struct vm *victim, const struct vm *vm)
{
	struct why why = WHY(PREEMPTED, .subject = vm->name);
	const struct node *n = node_get(c, victim->node);
	hv_node_id target = 0;

	if (can_go(c, victim, &target)) {
		if (!victim->live_migration || n->migrations_running < c->tuning.migrate_parallel)
			moves_begin(c, victim, target, why);
	} else if (victim->state == VM_RUNNING && !is_needed(c, victim, vm) &&
		   vm_relocate(c, victim, why)) {
		moves_count(c, victim);
	}
}

/* The VMs of a host that was lost while `vm` waited may have a better claim to the room. */
static bool waits_for_failover(const struct cluster *c, const struct vm *vm)
{
	if (!gate_open(c, GATE_RESERVATION) || vm->recover_from || !c->vms_in_state[VM_RECOVERING])
		return false;
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->owned.count && c->nodes[i]->away_us > vm->since_us)
			return true;
	return false;
}

/* A VM whose start fails everywhere would stop the same guests at each retry, so it pauses. */
static bool rests_after_failure(struct cluster *c, const struct vm *vm)
{
	uint64_t pause_us = backoff_us(FAILED_PAUSE_US, FAILED_PAUSE_MAX_US, vm->attempts);

	return moves_pause_evictions(c, vm) && moves_rest_until(c, vm->since_us + pause_us);
}

/* Only VMs that it must be apart from keep it off this host, and their shutdown or move has begun. */
static bool rivals_leave(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct load room = room_of(c, n, vm);

	return gate_open(c, GATE_CLAIMS_END) && placement_but_for_rivals(c, vm, n) &&
	       enough(n, &room, vm);
}

/* False: nothing is to be evicted for it now. */
static bool choose(struct cluster *c, const struct vm *vm, struct eviction *best)
{
	struct eviction e;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (placement_but_for_room(c, vm, n) && plan(c, vm, n, &e) &&
		    (!best->n || gentler(&e, best)))
			*best = e;
	}
	for (size_t i = 0; vm->n_rules && best->count && i < c->n_nodes; i++)
		if (rivals_leave(c, vm, c->nodes[i]))
			*best = (struct eviction){.n = c->nodes[i]};
	return best->n != NULL;
}

/* Else the room that is free there would be kept from all VMs of lower priority, for nothing. */
static void end_claim(struct cluster *c, struct vm *vm)
{
	if (!vm->prefer || vm->reserved || !gate_open(c, GATE_CLAIMS_END))
		return;
	vm_prefer(c, vm, 0);
	c->freed = true;
}

void preempt_for(struct cluster *c, struct vm *vm)
{
	struct eviction best = {0};

	if (!c->tuning.preemption || c->arm != ARMED || waits_for_failover(c, vm))
		return;
	if (vm->group || rests_after_failure(c, vm) || !choose(c, vm, &best)) {
		end_claim(c, vm);
		return;
	}
	vm_prefer(c, vm, best.n->id);
	for (size_t i = 0; i < best.count; i++)
		evict(c, best.victims[i], vm);
}

bool preempt_makes_room(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->prefer);

	if (!n || !c->tuning.preemption || vm->reason.code == REASON_NEEDS || !node_reachable(n))
		return false;
	for (size_t i = 0; i < n->owned.count; i++)
		if (leaves(n->owned.items[i], n))
			return true;
	return false;
}
