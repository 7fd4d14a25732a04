/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/placement.h"

#include "resource/placement/fitness.h"
#include "resource/placement/followers.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"
#include "resource/state/migration_link.h"
#include "resource/state/vm_memory.h"

/* ---- filter */

static bool avoided(const struct vm *vm, hv_node_id id)
{
	for (size_t i = 0; i < vm->n_avoid; i++)
		if (vm->avoid[i] == id)
			return true;
	return false;
}

uint64_t placement_free_mib(const struct node *n)
{
	uint64_t used = n->mem_used_mib + n->stale_mem_mib;

	return n->mem_mib > used ? n->mem_mib - used : 0;
}

/* Cheaper than {0}, for the loop over all VMs and hosts. */
static void load_clear(struct load *l)
{
	memset(l, 0, offsetof(struct load, stock.at));
}

void load_add(struct load *l, const struct vm *vm, int sign)
{
	l->mem_mib += sign * (int64_t)vm_guaranteed_mib(vm);
	l->vcpus += sign * (int64_t)vm->vcpus;
	l->pages_mib[vm->pages] += sign * (int64_t)vm_guaranteed_mib(vm);
	if (vm_needs_stock(vm))
		stock_load_add(&l->stock, vm, sign);
}

int64_t placement_pages_free(const struct node *n, enum vm_pages pages)
{
	int64_t huge = (int64_t)(n->huge_mib < n->mem_mib ? n->huge_mib : n->mem_mib);

	/* Without a reserve the kernel may still make huge pages when they are asked for. */
	if (!huge || pages == PAGES_UNKNOWN)
		return INT64_MAX / 2;
	return (pages == PAGES_HUGE ? huge : (int64_t)n->mem_mib - huge) -
	       (int64_t)n->pages_mib[pages];
}

enum fit placement_room(const struct cluster *c, const struct node *n, const struct load *l)
{
	int64_t vcpus = (int64_t)n->cpus * c->tuning.vcpus_per_cpu;

	if (l->stock.count && (l->stock.overflows || stock_lacking(n, &l->stock)))
		return FIT_STOCK;
	if (l->mem_mib > (int64_t)placement_free_mib(n))
		return FIT_MEMORY;
	for (enum vm_pages p = PAGES_SMALL; p < PAGES_COUNT; p++)
		if (l->pages_mib[p] > 0 && l->pages_mib[p] > placement_pages_free(n, p))
			return FIT_MEMORY;
	if (c->tuning.vcpus_per_cpu && l->vcpus > 0 && n->vcpus_used + l->vcpus > vcpus)
		return FIT_CPU;
	return FIT_OK;
}

static enum fit fit_node(const struct node *n, bool despite_drain)
{
	if (n->state != NODE_ONLINE)
		return FIT_OFFLINE;
	if (n->quarantined)
		return FIT_QUARANTINED;
	if (n->log_lost_us)
		return FIT_NO_LOG;
	if (!node_unfenced(n) || n->nfs_held)
		return FIT_UNFENCED;
	if (n->in_transit || n->blocks_growth)
		return FIT_DRAINED;
	if ((n->admin != NODE_ACTIVE && !despite_drain) || n->leaving != NODE_STAYS)
		return FIT_DRAINED;
	return n->hypervisor_ok ? FIT_OK : FIT_HYPERVISOR;
}

bool placement_keeps_drained(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return n->admin == NODE_DRAINING && vm->reserved == n->id && vm->prefer == n->id &&
	       vm->crashes_here && !vm->recover_from && gate_open(c, GATE_CRASH_KEEPS_HOST);
}

/* The node, and what the VM needs of it wherever there is room. */
static enum fit fit_place(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	bool for_drill = n->admin == NODE_MAINTENANCE &&
			 drill_is_at(&c->roll, n->id, ROLL_STAGING) &&
			 drill_has_made(&c->roll, vm->uuid);
	enum fit fit = fit_node(n, for_drill || placement_keeps_drained(c, vm, n));

	if (fit == FIT_OK && storage_lacking_group(c, vm, n, NULL))
		return FIT_STORAGE;
	return fit;
}

bool placement_counts(const struct vm *vm)
{
	/* What is held runs on, though it is to stop. */
	if (vm_held(vm) && vm_is_up(vm))
		return true;
	return vm->intent == INTENT_STARTED && vm->state != VM_STOPPED &&
	       !(vm_is_waiting(vm) && rules_idle(vm));
}

bool placement_settled(const struct vm *vm)
{
	return vm_is_up(vm) || vm->state == VM_STARTING || vm->state == VM_CHECKING || vm->reserved;
}

/* The rule that ties `vm` to this member of its group, or any such rule of its own. */
static const struct rule *rule_of_tie(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (vm->rules[i]->kind == HV__RULE_KIND__RULE_TOGETHER && vm->rules[i]->hard)
			return vm->rules[i];
	return NULL;
}

static const struct rule *rule_of_following(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (vm->rules[i]->kind == HV__RULE_KIND__RULE_FOLLOW &&
		    vm->rules[i]->members[0] == vm)
			return vm->rules[i];
	return NULL;
}

/* Whom it follows is elsewhere, and does not come along with its group. */
static const struct rule *led_elsewhere(const struct vm *vm, const struct node *n)
{
	const struct vm *leader = rules_leader(vm);
	hv_node_id at = leader ? vm_goes_to(leader) : 0;

	if (!at || at == n->id || (leader->group && leader->group == vm->group))
		return NULL;
	return rule_of_following(vm);
}

bool placement_pinned(const struct vm *vm)
{
	return vm->devices && vm->live_migration && vm_is_up(vm);
}

/* It cannot leave where it is: the others do not leave it alone. */
static bool is_stuck(const struct vm *vm)
{
	return vm->node &&
	       (vm_held(vm) || placement_pinned(vm) || (vm->state == VM_STOPPING && vm->tries));
}

/* `vm` follows `leader` to where that arrives: where `vm` is now does not bind `leader`. */
static bool comes_after(const struct cluster *c, const struct vm *vm, const struct vm *leader)
{
	const struct vm *one = rules_leader(vm);

	while (one && one != leader)
		one = rules_leader(one);
	return one && !is_stuck(vm) && gate_open(c, GATE_LEADER_FIRST);
}

typedef const struct rule *(*forbids_fn)(const struct cluster *c, const struct vm *vm,
					 hv_node_id node);

/* The others of its group: what forbids them this node forbids it the whole group. */
static const struct rule *group_rule(const struct cluster *c, const struct vm *vm,
				     const struct node *n, bool migrate, forbids_fn forbids)
{
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];
		const struct rule *r;

		if (m == vm || !placement_counts(m) || vm_goes_to(m) == n->id)
			continue;
		/* What runs can leave with the others; what waits goes to where they are. */
		if (vm->node ? is_stuck(m)
			     : !migrate && placement_settled(m) && !comes_after(c, m, vm))
			return rule_of_tie(vm);
		r = forbids(c, m, n->id);
		r = r ? r : led_elsewhere(m, n);
		if (r)
			return r;
	}
	return NULL;
}

const struct rule *placement_rule(const struct cluster *c, const struct vm *vm,
				  const struct node *n, bool migrate)
{
	const struct vm *leader = rules_leader(vm);
	const struct rule *r;

	if (!vm->n_rules)
		return NULL;
	/* One that runs goes to where its leader has arrived, not before. */
	if (leader && vm->node && (rules_leader_moves(vm) || leader->node != n->id))
		return rule_of_following(vm);
	if (leader && vm_goes_to(leader) && vm_goes_to(leader) != n->id)
		return rule_of_following(vm);
	r = rule_forbids(c, vm, n->id);
	return r ? r : group_rule(c, vm, n, migrate, rule_forbids);
}

/* Its start failed here: its group takes it elsewhere, but not round and round. */
static bool waits_to_start_elsewhere(const struct cluster *c, const struct vm *m,
				     const struct node *n)
{
	return vm_is_waiting(m) && avoided(m, n->id) && m->attempts < c->n_nodes;
}

/* Room that a VM of higher rank waits for, where others make way for it. */
static const struct vm *reserved_for(const struct cluster *c, const struct vm *vm,
				     const struct node *n)
{
	/* A return after maintenance can wait, and would have yet another guest evicted. */
	bool returns = vm->home == n->id && vm_is_up(vm) && home_calls(c, vm) &&
		       node_takes_vms(cluster_node(c, vm->node)) && gate_open(c, GATE_CLAIMS_END);

	for (size_t i = 0; c->tuning.preemption && i < c->blocked.count; i++) {
		const struct vm *other = c->blocked.items[i];

		if (other->priority <= vm->priority && !returns)
			break;
		if (other->prefer == n->id)
			return other;
	}
	return NULL;
}

/* A VM that waits for a device does not keep the host from those that need none. */
static void load_add_rival(struct load *l, const struct vm *vm, const struct vm *rival)
{
	load_add(l, rival, +1);
	if (vm_needs_stock(rival) && !vm_needs_stock(vm))
		stock_load_add(&l->stock, rival, -1);
}

/* Room for it and all of its group that is not there yet, beside `load`. */
static enum fit fit_with_group(const struct cluster *c, const struct vm *vm, const struct node *n,
			       struct load load)
{
	const struct vm *first = reserved_for(c, vm, n);
	bool avoids = false;
	enum fit fit;

	if (vm_goes_to(vm) != n->id)
		load_add(&load, vm, +1);
	if (first && vm_goes_to(vm) != n->id)
		load_add_rival(&load, vm, first);
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];

		if (m == vm || !placement_counts(m) || vm_goes_to(m) == n->id)
			continue;
		load_add(&load, m, +1);
		avoids |= waits_to_start_elsewhere(c, m, n);
	}
	fit = placement_room(c, n, &load);
	return fit == FIT_OK && avoids ? FIT_AVOIDED : fit;
}

static bool is_expected(const struct vm *other, const struct vm *vm, const struct node *n,
			bool any_priority)
{
	return other != vm && other->prefer == n->id && other->node != n->id &&
	       (any_priority || other->priority >= vm->priority) &&
	       (!vm->group || other->group != vm->group);
}

/* Else two VMs that want the same room would stop in turns, and neither would ever get it. */
static void add_stopped(const struct cluster *c, const struct vm *vm, const struct node *n,
			bool any_priority, struct load *load)
{
	for (size_t i = 0; i < c->ready.count; i++) {
		const struct vm *other = c->ready.items[i];

		if (!other->reserved && !other->relocating &&
		    is_expected(other, vm, n, any_priority))
			load_add_rival(load, vm, other);
	}
}

/* VMs that have been stopped to be started there would be started where they were, and stopped again. */
void placement_add_expected(const struct cluster *c, const struct vm *vm, const struct node *n,
			    struct load *load)
{
	/* A VM that runs can wait for other room, however important it is. */
	bool yields = vm_is_up(vm) && gate_open(c, GATE_RESTART_MOVES);

	if (yields || (vm->node && !vm->live_migration && gate_open(c, GATE_STOCK)))
		add_stopped(c, vm, n, yields, load);
	if (!c->relocating.count || !gate_open(c, GATE_RELOCATE_ROOM))
		return;
	for (size_t i = 0; i < c->relocating.count; i++) {
		const struct vm *other = c->relocating.items[i];

		if (is_expected(other, vm, n, yields))
			load_add_rival(load, vm, other);
	}
}

static enum fit fit_if_able(const struct cluster *c, const struct vm *vm, const struct node *n,
			    bool migrate)
{
	struct load load;
	enum fit fit;

	load_clear(&load);
	if (migrate && n->id == vm->node)
		return FIT_HERE;
	fit = fit_place(c, vm, n);
	if (fit == FIT_OK && migrate && n->bad_link) /* to start there is better than not to run */
		return FIT_BAD_LINK;
	if (fit == FIT_OK && vm->n_rules && placement_rule(c, vm, n, migrate))
		fit = FIT_RULE;
	if (fit == FIT_OK && migrate && placement_pinned(vm))
		fit = FIT_PINNED;
	if (fit == FIT_OK && vm->reserved != n->id)
		placement_add_expected(c, vm, n, &load);
	if (fit == FIT_OK && (vm->n_rules || c->tuning.preemption)) {
		fit = fit_with_group(c, vm, n, load);
	} else if (fit == FIT_OK) {
		if (vm->reserved != n->id)
			load_add(&load, vm, +1);
		fit = placement_room(c, n, &load);
	}
	if (fit != FIT_OK)
		return fit;
	if (vm->retry_us && vm_refused(vm, n->id) && vm_obstacle(vm, n->id))
		return FIT_AVOIDED;
	if (migrate ? vm->retry_us && vm_refused(vm, n->id) : avoided(vm, n->id))
		return FIT_AVOIDED;
	if (migrate ? !migration_slot_is_free(c, n) : n->starts_running >= c->tuning.start_parallel)
		return FIT_BUSY;
	return storage_awaited(c, vm, n) || local_host_is_busy(c, vm, n) ? FIT_BUSY : FIT_OK;
}

/* ---- hosts that cannot start the VM; fitness.h says when one is tried nevertheless */

static bool has_room(enum fit fit)
{
	return fit == FIT_OK || fit == FIT_BUSY || fit == FIT_AVOIDED;
}

static bool has_stock(const struct vm *vm, const struct node *n)
{
	return !vm_needs_stock(vm) || stock_ever_suffices(n, vm);
}

/* `or_later`: a host that lacks nothing but room counts too. */
static bool fit_host_takes(const struct cluster *c, const struct vm *vm, bool migrate,
			   bool or_later)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		enum fit fit;

		if (fitness_bar(c, vm, c->nodes[i], migrate, NULL) != BAR_NONE)
			continue;
		fit = fit_if_able(c, vm, c->nodes[i], migrate);
		if (fit == FIT_OK || fit == FIT_BUSY ||
		    (or_later && fit_lacks_room(fit) && has_stock(vm, c->nodes[i])))
			return true;
	}
	return false;
}

static bool move_is_tried(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct operation *req = cluster_op(c, vm->request);
	const struct node *own = cluster_node(c, vm->node);
	bool asked = req && op_request(req) == REQ_MIGRATE;
	bool must_leave = !node_takes_vms(own) || storage_fault_of(vm, own);

	if (asked && (req->flags & OP_F_NAMED))
		return req->target == n->id;
	return (asked || (must_leave && vm->live_migration)) && !fit_host_takes(c, vm, true, false);
}

static bool is_tried(const struct cluster *c, const struct vm *vm, const struct node *n,
		     bool migrate, enum fitness_bar bar)
{
	bool asked = vm->request || vm->task;

	if (c->verdicts_final || bar == BAR_VENDOR)
		return false;
	if (vm->node)
		return migrate && bar == BAR_VERDICT && move_is_tried(c, vm, n);
	/* admin_vm_start() has asked for --force where it is needed. Preemption sets `prefer`, too. */
	if (vm->request && vm->prefer == n->id &&
	    (vm->state != VM_BLOCKED || !gate_open(c, GATE_START_AWAITS_ROOM)))
		return true;
	return bar == BAR_VERDICT && (asked || vm->attempts) &&
	       !fit_host_takes(c, vm, false, !asked);
}

enum fit placement_fit(const struct cluster *c, const struct vm *vm, const struct node *n,
		       bool migrate)
{
	enum fit fit = fit_if_able(c, vm, n, migrate);
	enum fitness_bar bar =
	    has_room(fit) || fit_lacks_room(fit) ? fitness_bar(c, vm, n, migrate, NULL) : BAR_NONE;

	if (bar == BAR_COPY && vm->node && (fit_lacks_room(fit) || local_move_is_wanted(c, vm, n)))
		return fit;
	return bar == BAR_NONE || (has_room(fit) && is_tried(c, vm, n, migrate, bar)) ? fit
										      : FIT_UNFIT;
}

bool placement_barred(const struct cluster *c, const struct vm *vm, const struct node *n,
		      bool migrate)
{
	return !has_stock(vm, n) || (migrate && placement_pinned(vm)) ||
	       storage_lacking_group(c, vm, n, NULL) || placement_rule(c, vm, n, migrate) ||
	       fitness_bar(c, vm, n, migrate, NULL) > BAR_COPY;
}

bool placement_stays(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return fit_place(c, vm, n) == FIT_OK && !placement_rule(c, vm, n, false) &&
	       !avoided(vm, n->id);
}

bool placement_but_for_room(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return has_stock(vm, n) && placement_stays(c, vm, n) &&
	       fitness_bar(c, vm, n, false, NULL) == BAR_NONE;
}

/* A rival whose stop has failed is not waited for. */
static bool rivals_leave(const struct vm *vm, const struct node *n)
{
	bool any = false;

	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];

		for (size_t k = 0; r->kind == HV__RULE_KIND__RULE_APART && r->hard && k < r->n_vms;
		     k++) {
			const struct vm *other = r->members[k];
			bool stops = other->state == VM_STOPPING && !is_stuck(other);

			if (other == vm || (other->node != n->id && vm_goes_to(other) != n->id))
				continue;
			if (other->prefer == n->id || (!stops && vm_goes_to(other) == n->id))
				return false;
			any = true;
		}
	}
	return any && !rule_excludes(vm, n->id);
}

bool placement_but_for_rivals(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return has_stock(vm, n) && fit_place(c, vm, n) == FIT_OK && !avoided(vm, n->id) &&
	       !rules_leader(vm) && !vm->group && rivals_leave(vm, n) &&
	       fitness_bar(c, vm, n, false, NULL) == BAR_NONE;
}

bool placement_but_for_verdict(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return fitness_bar(c, vm, n, false, NULL) == BAR_VERDICT &&
	       has_room(fit_if_able(c, vm, n, false)) && !fit_host_takes(c, vm, false, true);
}

/* ---- groups */

bool placement_fits_group(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	if (fit_place(c, vm, n) != FIT_OK || (placement_pinned(vm) && vm->node != n->id) ||
	    fitness_bar(c, vm, n, true, NULL) != BAR_NONE ||
	    (vm_goes_to(vm) != n->id && rule_forbids_later(c, vm, n->id)))
		return false;
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];

		if ((m == vm || placement_counts(m)) &&
		    (rule_excludes(m, n->id) || led_elsewhere(m, n)))
			return false;
	}
	return !group_rule(c, vm, n, true, rule_forbids_later) &&
	       fit_with_group(c, vm, n, followers_load(vm, n->id)) == FIT_OK;
}

/* Would a VM that `vm` must be apart from keep it from starting again on its node? */
static bool has_rival(const struct cluster *c, const struct vm *vm)
{
	return gate_open(c, GATE_RIVALS) && rule_forbids_later(c, vm, vm->node);
}

bool placement_called_back(const struct cluster *c, const struct vm *vm)
{
	const struct node *here = cluster_node(c, vm->node);
	bool any = false, goes_first = false;

	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];

		if (m == vm || !placement_counts(m) || !placement_settled(m) ||
		    comes_after(c, m, vm))
			continue;
		/* One that leaves may come back, one that comes is as good as there. */
		if (m->node != vm->node && vm_goes_to(m) != vm->node)
			return false;
		any = true;
		goes_first |= m->live_migration;
	}
	return any && here && fit_place(c, vm, here) == FIT_OK && !rule_excludes(vm, here->id) &&
	       (goes_first || !(led_elsewhere(vm, here) || has_rival(c, vm)));
}

bool home_calls(const struct cluster *c, const struct vm *vm)
{
	const struct node *home = cluster_node(c, vm->home);

	return home && vm->node != vm->home && node_reachable(home) && node_takes_vms(home);
}
