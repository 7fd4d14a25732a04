/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/followers.h"

#include "resource/placement/fitness.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

#define FAMILY_MAX 64 /* of a larger one the rest is not asked */

/* VMs that are on one node or do not run: a group, or one alone. */
struct unit {
	size_t begin, end; /* of `vms` */
	size_t leader;	   /* the unit of the one that it follows; the first one follows nobody */
};

struct family {
	const struct vm *vms[FAMILY_MAX];
	struct unit units[FAMILY_MAX];
	size_t n_vms, n_units;
};

static void add(struct family *f, const struct vm *vm)
{
	for (size_t i = 0; i < f->n_vms; i++)
		if (f->vms[i] == vm)
			return;
	if (f->n_vms < FAMILY_MAX)
		f->vms[f->n_vms++] = vm;
}

static void add_unit(struct family *f, const struct vm *vm, size_t leader)
{
	size_t begin = f->n_vms;

	add(f, vm);
	if (f->n_vms == begin)
		return;
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++)
		if (placement_counts(vm->group->vms[i]))
			add(f, vm->group->vms[i]);
	f->units[f->n_units++] = (struct unit){begin, f->n_vms, leader};
}

static void add_followers(struct family *f, const struct vm *vm, size_t leader)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];

		if (r->kind == HV__RULE_KIND__RULE_FOLLOW && r->members[1] == vm &&
		    r->members[0]->intent != INTENT_STOPPED)
			add_unit(f, r->members[0], leader);
	}
}

static void gather(struct family *f, const struct vm *vm)
{
	f->n_vms = f->n_units = 0;
	add_unit(f, vm, 0);
	for (size_t u = 0; u < f->n_units; u++)
		for (size_t i = f->units[u].begin; i < f->units[u].end; i++)
			add_followers(f, f->vms[i], u);
}

static void unit_load(const struct family *f, const struct unit *u, struct load *load, int sign)
{
	for (size_t i = u->begin; i < u->end; i++)
		load_add(load, f->vms[i], sign);
}

static bool unit_may(const struct cluster *c, const struct family *f, const struct unit *u,
		     hv_node_id node)
{
	const struct node *n = cluster_node(c, node);

	for (size_t i = u->begin; i < u->end; i++)
		if (rule_forbids(c, f->vms[i], node) ||
		    (placement_pinned(f->vms[i]) && f->vms[i]->node != node) ||
		    (n && fitness_bar(c, f->vms[i], n, true, NULL) != BAR_NONE))
			return false;
	return true;
}

int64_t followers_left_behind(const struct cluster *c, const struct vm *vm, hv_node_id node)
{
	const struct node *n = cluster_node(c, node);
	bool away[FAMILY_MAX] = {false};
	struct load load = {0};
	int64_t lonely = 0;
	struct family f;

	if (!vm->n_rules)
		return 0;
	gather(&f, vm);
	for (size_t i = 0; i < f.n_vms; i++)
		if (vm_goes_to(f.vms[i]) == node)
			load_add(&load, f.vms[i], -1);
	for (size_t i = 0; i < f.n_units; i++) {
		const struct unit *u = &f.units[i];

		unit_load(&f, u, &load, +1);
		away[i] = i && (away[u->leader] || !unit_may(c, &f, u, node) ||
				placement_room(c, n, &load) != FIT_OK);
		if (!away[i])
			continue;
		unit_load(&f, u, &load, -1);
		lonely += (int64_t)(u->end - u->begin);
	}
	return lonely;
}

/* Unlike unit_may(), this counts on rivals that leave, and on local disks that move along. */
static bool can_come(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return !rule_forbids_later(c, vm, n->id) && !placement_pinned(vm) &&
	       !storage_lacking_group(c, vm, n, NULL) &&
	       fitness_bar(c, vm, n, vm->live_migration, NULL) <= BAR_VERDICT;
}

const struct vm *followers_stranded(const struct cluster *c, const struct vm *vm, hv_node_id node)
{
	const struct node *n = cluster_node(c, node);
	struct load load = {0};
	struct family f;

	if (!vm->n_rules || !n || !gate_open(c, GATE_FOLLOWERS_HOLD))
		return NULL;
	gather(&f, vm);
	placement_add_expected(c, vm, n, &load);
	for (size_t i = 0; i < f.n_vms; i++) {
		const struct vm *m = f.vms[i];
		bool follows = i >= f.units[0].end;

		if (!vm_is_up(m) || vm_goes_to(m) != vm->node)
			continue;
		load_add(&load, m, +1);
		if (follows && (!can_come(c, m, n) || placement_room(c, n, &load) != FIT_OK))
			return m;
	}
	return NULL;
}

struct load followers_load(const struct vm *vm, hv_node_id node)
{
	struct load load = {0};
	struct family f;

	gather(&f, vm);
	for (size_t i = f.units[0].end; i < f.n_vms; i++)
		if (vm_goes_to(f.vms[i]) == node)
			load_add(&load, f.vms[i], -1);
	return load;
}
