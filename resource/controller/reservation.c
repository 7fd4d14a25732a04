/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/reservation.h"

#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

static bool wants_room(const struct vm *vm)
{
	return (vm->state == VM_PENDING || vm->state == VM_BLOCKED) &&
	       vm->intent == INTENT_STARTED && !vm_held_outside(vm) && !vm->n_sought;
}

/* The VM without which `vm` does not run by this rule; NULL: none. */
static struct vm *needed(const struct rule *r, const struct vm *vm)
{
	bool must = r->kind == HV__RULE_KIND__RULE_FOLLOW ||
		    (r->kind == HV__RULE_KIND__RULE_AFTER && r->mandatory);

	return must && r->members[0] == vm ? r->members[1] : NULL;
}

static bool needs_will_run(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct vm *other = needed(vm->rules[i], vm);

		if (other &&
		    (other->intent != INTENT_STARTED ||
		     !(placement_settled(other) || other->relocating) || !needs_will_run(other)))
			return false;
	}
	return true;
}

/* NULL: the VM has no possible host, or several. */
static const struct node *only_host(const struct cluster *c, const struct vm *vm)
{
	const struct node *found = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		if (!placement_but_for_room(c, vm, c->nodes[i]))
			continue;
		if (found)
			return NULL;
		found = c->nodes[i];
	}
	return found;
}

static bool has_one_host(const struct cluster *c, const struct vm *vm)
{
	return only_host(c, vm) != NULL;
}

static bool needs_stock(const struct cluster *c, const struct vm *vm)
{
	return vm_needs_stock(vm);
}

/* Within each priority, so that a VM with a choice does not take the only room of another. */
static void put_first(const struct cluster *c, void **vms, size_t count,
		      bool (*is_tied)(const struct cluster *c, const struct vm *vm))
{
	for (size_t i = 0, front = 0; i < count; i++) {
		struct vm *vm = vms[i];

		if (vm->priority != ((const struct vm *)vms[front])->priority)
			front = i;
		if (!is_tied(c, vm))
			continue;
		memmove(vms + front + 1, vms + front, (i - front) * sizeof(*vms));
		vms[front++] = vm;
	}
}

static bool fits(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	enum fit fit = placement_fit(c, vm, n, false);

	return fit == FIT_OK || fit == FIT_BUSY;
}

static bool holds(const struct cluster *c, const struct vm *vm)
{
	return fits(c, vm, cluster_node(c, vm->reserved)) && wants_room(vm) && needs_will_run(vm) &&
	       (!vm->prefer || vm->prefer == vm->reserved);
}

static bool is_in_service(const struct node *n)
{
	return node_reachable(n) && node_takes_vms(n);
}

static bool is_served(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->reserved);

	return is_in_service(n) || (placement_keeps_drained(c, vm, n) && fits(c, vm, n));
}

static bool is_for_pause(const struct cluster *c, const struct vm *vm)
{
	return vm->reserved && vm->retry_us && !vm->recover_from && gate_open(c, GATE_RESTART_ROOM);
}

static bool is_for_restart(const struct cluster *c, const struct vm *vm)
{
	if (is_for_pause(c, vm))
		return true;
	if (vm->reserved && placement_keeps_drained(c, vm, cluster_node(c, vm->reserved)))
		return true;
	return vm->reserved && vm->reserved == vm->prefer && !vm->recover_from &&
	       (vm->task || (vm->restarts && gate_open(c, GATE_RESTART_ROOM)) ||
		(vm->request && op_request(cluster_op(c, vm->request)) == REQ_RESTART)) &&
	       gate_open(c, GATE_STOCK);
}

/* A task may take hours, and a pause minutes, so such a VM is in no queue of starts. */
static bool is_queued(const struct cluster *c, const struct vm *vm)
{
	return !is_for_pause(c, vm) && !(vm->task && is_for_restart(c, vm));
}

bool reservations_queued(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; (!n || n->reservations) && i < c->reserving.count; i++) {
		const struct vm *vm = c->reserving.items[i];

		if ((!n || vm->reserved == n->id) && is_queued(c, vm))
			return true;
	}
	return false;
}

struct set reservations_renew(struct cluster *c)
{
	struct set waiting;

	set_init(&waiting, vm_cmp_rank);
	for (size_t i = 0; i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		if (!wants_room(vm))
			continue;
		if (!is_for_restart(c, vm) || !is_served(c, vm) || !holds(c, vm))
			vm_set_reserved(c, vm, 0);
		set_append(&waiting, vm);
	}
	set_sort(&waiting);
	if (gate_open(c, GATE_STOCK))
		put_first(c, waiting.items, waiting.count, needs_stock);
	if (gate_open(c, GATE_ONE_HOST_FIRST))
		put_first(c, waiting.items, waiting.count, has_one_host);
	return waiting;
}

struct tied_vms reservations_tied(const struct cluster *c, const struct set *waiting)
{
	struct tied_vms tied = {0};

	for (size_t i = 0; i < waiting->count && tied.count < ARRAY_SIZE(tied.at); i++) {
		struct vm *vm = waiting->items[i];
		const struct node *n = vm->devices && !vm->group ? only_host(c, vm) : NULL;

		if (n && fits(c, vm, n))
			tied.at[tied.count++] = (struct tied_vm){vm, n};
	}
	return tied;
}

/* The VM's host if the tied VMs had their room already; 0: none would be left. */
static hv_node_id pick_beside(struct cluster *c, const struct vm *vm, const struct tied_vms *tied)
{
	struct vm *tried[TIED_VMS_MAX];
	size_t count = 0;
	hv_node_id node;

	for (const struct tied_vm *t = tied->at; t < tied->at + tied->count; t++) {
		if (t->vm == vm || t->vm->reserved || !wants_room(t->vm) ||
		    !needs_will_run(t->vm) || !fits(c, t->vm, t->host))
			continue;
		vm_set_reserved(c, t->vm, t->host->id);
		tried[count++] = t->vm;
	}
	node = count ? placement_pick_queue(c, vm) : 0;
	while (count)
		vm_set_reserved(c, tried[--count], 0);
	return node;
}

static hv_node_id pick(struct cluster *c, const struct vm *vm, const struct tied_vms *tied)
{
	hv_node_id node = vm->devices && !vm->prefer ? pick_beside(c, vm, tied) : 0;

	return node ? node : placement_pick_queue(c, vm);
}

static void reserve(struct cluster *c, struct vm *vm, const struct tied_vms *tied)
{
	if (vm->reserved || !wants_room(vm))
		return;
	for (size_t i = 0; i < vm->n_rules; i++)
		if (needed(vm->rules[i], vm))
			reserve(c, needed(vm->rules[i], vm), tied);
	if (needs_will_run(vm))
		vm_set_reserved(c, vm, pick(c, vm, tied));
}

bool reservation_make(struct cluster *c, struct vm *vm, const struct tied_vms *tied)
{
	reserve(c, vm, tied);
	for (size_t i = 0; vm->reserved && vm->group && i < vm->group->n_vms; i++)
		reserve(c, vm->group->vms[i], tied);
	return vm->reserved != 0;
}

void reservation_keep(struct cluster *c, struct vm *vm, hv_node_id node)
{
	/* The review would end it, but only after claims have been refused for that room. */
	if (gate_open(c, GATE_ZONES) && !needs_will_run(vm))
		return;
	if (gate_open(c, GATE_RESERVATION) && wants_room(vm) && !vm->prefer)
		vm_set_reserved(c, vm, node);
}

void reservation_for_restart(struct cluster *c, struct vm *vm, hv_node_id node)
{
	const struct node *n = cluster_node(c, node);

	if (gate_open(c, GATE_STOCK) && c->arm == ARMED && vm->prefer == node && is_in_service(n) &&
	    wants_room(vm) && needs_will_run(vm) && fits(c, vm, n))
		vm_set_reserved(c, vm, node);
}

void reservation_for_pause(struct cluster *c, struct vm *vm)
{
	if (!gate_open(c, GATE_RESTART_ROOM) || vm->recover_from)
		return;
	if (vm->prefer)
		reservation_for_restart(c, vm, vm->prefer);
	else if (c->arm == ARMED && wants_room(vm) && needs_will_run(vm))
		vm_set_reserved(c, vm, placement_pick_queue(c, vm));
}

void reservation_after_crash(struct cluster *c, struct vm *vm, hv_node_id node, bool has_grown)
{
	const struct node *n = cluster_node(c, node);
	struct load load = {0};
	enum fit room;

	if (!gate_open(c, GATE_CRASH_KEEPS_HOST) || c->arm != ARMED || vm->reserved ||
	    vm->prefer != node || !node_reachable(n) || !wants_room(vm) || !needs_will_run(vm) ||
	    placement_pick_queue(c, vm))
		return;
	load_add(&load, vm, +1);
	room = placement_room(c, n, &load);
	/* vcpus_per_cpu may have been lowered while it ran. */
	if (room != FIT_OK && (room != FIT_CPU || has_grown))
		return;
	vm_set_reserved(c, vm, node);
	if (!fits(c, vm, n))
		vm_set_reserved(c, vm, 0);
}

void reservations_drain_begins(struct cluster *c, const struct node *n)
{
	for (size_t i = c->reserving.count; i-- > 0;) {
		struct vm *vm = c->reserving.items[i];

		if (!placement_keeps_drained(c, vm, n))
			continue;
		vm_set_reserved(c, vm, 0);
		c->reserve_anew = true;
	}
}

bool reservations_hold_drain(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; n->reservations && i < c->reserving.count; i++)
		if (placement_keeps_drained(c, c->reserving.items[i], n))
			return true;
	return false;
}

void reservation_resized(struct cluster *c, struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->reserved);

	if (!n || !gate_open(c, GATE_STOCK))
		return;
	vm_set_reserved(c, vm, 0);
	if (fits(c, vm, n))
		vm_set_reserved(c, vm, n->id);
}

void reservation_start_failed(struct cluster *c, const struct vm *vm)
{
	const struct vm *lowest =
	    c->reserving.count ? c->reserving.items[c->reserving.count - 1] : NULL;

	c->reserve_anew |= lowest && lowest->priority < vm->priority;
}

/* 0: the node is not waited for. */
static uint64_t patience_ends_us(const struct cluster *c, const struct node *n)
{
	uint64_t latest_us = 0;

	if (n->starts_running < c->tuning.start_parallel)
		return 0;
	for (size_t i = c->ops.count; i-- > 0 && !latest_us;) {
		const struct operation *op = c->ops.items[i];

		if (op->kind == OP_VM_START && op->state == OP_RUNNING && op->node == n->id)
			latest_us = op->began_us;
	}
	return latest_us + RESERVATION_PATIENCE_US;
}

static bool node_gives_up(const struct cluster *c, const struct node *n)
{
	uint64_t ends_us = patience_ends_us(c, n);

	return ends_us && ends_us <= c->now_us;
}

/* From the lowest rank upwards, since that one leaves where room has become short. */
static bool drop(struct cluster *c, hv_node_id node)
{
	size_t before = c->reserving.count;

	for (size_t i = before; i-- > 0;) {
		struct vm *vm = c->reserving.items[i];

		if (node ? vm->reserved == node && is_queued(c, vm) : !holds(c, vm))
			vm_set_reserved(c, vm, 0);
	}
	return c->reserving.count < before;
}

void reservations_review(struct cluster *c)
{
	for (size_t i = 0; c->reserving.count && i < c->n_nodes; i++)
		if (c->nodes[i]->reservations && node_gives_up(c, c->nodes[i]))
			drop(c, c->nodes[i]->id);
	while (c->freed && drop(c, 0))
		continue;
}

static uint64_t round_limit_us(const struct cluster *c)
{
	return c->round_us + c->tuning.stop_timeout_s * HV_US_PER_S + RESERVATION_PATIENCE_US;
}

static bool under_way(const struct cluster *c)
{
	const uint32_t *in = c->vms_in_state;

	return reservations_queued(c, NULL) || in[VM_STARTING] || in[VM_STOPPING] ||
	       in[VM_MIGRATING] || in[VM_RESUMING];
}

static bool round_ends(struct cluster *c)
{
	bool new = c->round_us == c->now_us, late = c->now_us >= round_limit_us(c);
	bool in_vain = !c->blocked.count || (new && !c->tuning.preemption && !c->relocating.count);

	/* Rules have yet to be looked at in this step, and may stop VMs. */
	if (!c->round_us || c->dirty.count || c->noticed.count ||
	    (under_way(c) && !late && !in_vain))
		return false;
	c->round_us = 0;
	c->freed = true;
	return !new && !late && !in_vain;
}

static bool a_host_drops_out(const struct cluster *c)
{
	for (size_t i = 0; c->reserving.count && i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (!n->reservations || is_in_service(n))
			continue;
		for (size_t k = 0; k < c->reserving.count; k++) {
			const struct vm *vm = c->reserving.items[k];

			if (vm->reserved == n->id && !is_served(c, vm))
				return true;
		}
	}
	return false;
}

static struct vm *first_claimant(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < c->blocked.count; i++) {
		struct vm *vm = c->blocked.items[i];

		if (vm->prefer == n->id && !vm->reserved)
			return vm;
	}
	return NULL;
}

/* Claims are granted strictly by rank, so the result does not depend on which eviction ends first. */
static void grant_claims(struct cluster *c, const struct node *n)
{
	struct vm *vm;

	while ((vm = first_claimant(c, n)) && !vm->group && wants_room(vm) && needs_will_run(vm)) {
		if (!fits(c, vm, n) || node_gives_up(c, n))
			return;
		vm_set_reserved(c, vm, n->id);
	}
}

bool reservations_due(struct cluster *c)
{
	if (c->reserve_anew || a_host_drops_out(c))
		return true;
	for (size_t i = 0; c->round_us && c->freed && c->tuning.preemption && i < c->n_nodes; i++)
		grant_claims(c, c->nodes[i]);
	return round_ends(c);
}

bool reservations_hold_moves(const struct cluster *c)
{
	return c->tuning.preemption && c->round_us && c->round_us != c->now_us;
}

uint64_t reservations_deadline_us(const struct cluster *c)
{
	uint64_t first_us = c->round_us ? round_limit_us(c) : 0;

	for (size_t i = 0; c->reserving.count && i < c->n_nodes; i++) {
		uint64_t ends_us =
		    reservations_queued(c, c->nodes[i]) ? patience_ends_us(c, c->nodes[i]) : 0;

		if (ends_us && (!first_us || ends_us < first_us))
			first_us = ends_us;
	}
	return first_us;
}
