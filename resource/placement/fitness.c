/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/fitness.h"

#include "proto/device_models.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#include <stdio.h>

hv_node_id fitness_disk_host(const struct vm *vm)
{
	return !vm->node && vm->fitness.disk_host ? vm->fitness.disk_host : journal_vm_node(vm);
}

bool fitness_disk_host_is_guessed(const struct vm *vm)
{
	return vm->fitness.guessed_host && vm->fitness.guessed_host == vm->fitness.disk_host;
}

bool fitness_may_have_local_disk(const struct cluster *c, const struct vm *vm)
{
	bool known = vm->fitness.definition == vm_definition(vm);

	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(c, vm->storage[i]);

		if (s && !s->marker && (!known || (vm->fitness.disk_places & 1U << i)))
			return true;
	}
	return local_place(c, vm);
}

/* Until a new definition is checked, the disks are taken to be where those of the former one were. */
const char *fitness_unshared_place(const struct cluster *c, const struct vm *vm,
				   const struct node *n)
{
	hv_node_id last = fitness_disk_host(vm);

	for (size_t i = 0; last && last != n->id && i < vm->n_storage; i++) {
		const struct storage *s = vm->fitness.disk_places & 1U << i
					      ? cluster_storage_of(c, vm->storage[i])
					      : NULL;

		if (s && !s->marker && storage_kind_has(s->kind, CAN_SHARE) &&
		    storage_standing(s, n) == STANDING_LOCAL)
			return vm->storage[i];
	}
	return NULL;
}

static const char *foreign_place(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const char *place = fitness_unshared_place(c, vm, n);
	hv_node_id last = fitness_disk_host(vm);

	return place || !last || last == n->id ? place : local_place(c, vm);
}

bool fitness_lacks_disk(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return foreign_place(c, vm, n);
}

bool fitness_same_device(const struct vm *a, const struct vm *b)
{
	return device_models_overlap(a->fitness.devices, b->fitness.devices) &&
	       strcmp(a->uuid, b->uuid) != 0;
}

/* The host's verdict says so only seconds later, and never in a forecast. */
static enum fitness_bar bar_of_devices(const struct vm *vm, const struct node *n,
				       char why[FITNESS_WHY_SIZE])
{
	for (size_t i = 0; vm->fitness.devices && vm->node != n->id && i < n->owned.count; i++) {
		if (!fitness_same_device(vm, n->owned.items[i]))
			continue;
		if (why)
			snprintf(why, FITNESS_WHY_SIZE, "another VM has its passed-through device");
		return BAR_VERDICT;
	}
	return BAR_NONE;
}

static enum fitness_bar bar_of(const struct cluster *c, const struct vm *vm, const struct node *n,
			       char why[FITNESS_WHY_SIZE])
{
	const char *place = foreign_place(c, vm, n);
	const char *obstacle = vm->fitness.n_unfit ? vm_verdict(vm, n) : NULL;
	const struct node *last = place ? cluster_node(c, fitness_disk_host(vm)) : NULL;
	const char *of_last = last ? vm_verdict(vm, last) : NULL;

	/* The obstacle of that host may be that it lacks the disk: an edit can name any file. */
	if (why && of_last && *of_last)
		snprintf(why, FITNESS_WHY_SIZE, "it is tied to %s, because %.200s is not shared",
			 last->name, place);
	else if (place && why)
		snprintf(why, FITNESS_WHY_SIZE, "its disk is on %s, in %.200s, which is not shared",
			 last ? last->name : "a removed host", place);
	if (place)
		return BAR_LOCAL_DISK;
	if (!obstacle || !*obstacle)
		return bar_of_devices(vm, n, why);
	if (why)
		snprintf(why, FITNESS_WHY_SIZE, "%s", obstacle);
	return BAR_VERDICT;
}

enum fitness fitness_of(const struct cluster *c, const struct vm *vm, const struct node *n,
			char why[FITNESS_WHY_SIZE])
{
	if (bar_of(c, vm, n, why) != BAR_NONE)
		return FITNESS_UNFIT;
	return vm_verdict(vm, n) ? FITNESS_FIT : FITNESS_UNCHECKED;
}

uint64_t fitness_checkers(const struct cluster *c)
{
	uint64_t hosts = 0;

	/* A host gets its bit with its first verdict. Until then it has one that no VM has. */
	for (size_t i = 0; gate_open(c, GATE_FITNESS) && i < c->n_nodes; i++)
		if (node_reachable(c->nodes[i]))
			hosts |= c->nodes[i]->fitness_bit ? c->nodes[i]->fitness_bit : 1ULL << 32;
	return hosts;
}

bool fitness_lacks_storage(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct vm stopped = {
	    .storage = vm->storage, .n_storage = vm->n_storage, .media_places = vm->media_places};

	return storage_lacking(c, &stopped, n, NULL);
}

bool fitness_awaited_from(const struct cluster *c, uint64_t checkers, const struct vm *vm)
{
	uint64_t checked = vm->fitness.definition == vm_definition(vm) ? vm->fitness.checked : 0;

	for (size_t i = 0; (checkers & ~checked) && i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (!(checked & n->fitness_bit) && node_reachable(n) &&
		    !fitness_lacks_storage(c, vm, n))
			return true;
	}
	return false;
}

bool fitness_awaited(const struct cluster *c, const struct vm *vm)
{
	return fitness_awaited_from(c, fitness_checkers(c), vm);
}

static bool has_fit_host(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_takes_vms(c->nodes[i]) &&
		    fitness_of(c, vm, c->nodes[i], NULL) == FITNESS_FIT)
			return true;
	return false;
}

/*
 * The guest runs although its own host has the same obstacle. So the obstacle is in the next
 * definition only, which a live migration does not use. A dead uplink is passed over only if the
 * guest must leave, and no host has a link.
 */
static bool runs_in_spite(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct node *own = cluster_node(c, vm->node);

	if (!own || !vm->live_migration)
		return false;
	/* Hosts word a dead link differently, and the target checks the rest for itself. */
	if (vm->uplink.fault)
		return !node_takes_vms(own) && !has_fit_host(c, vm);
	return vm_verdicts_agree(vm, own, n);
}

/* The host's verdict says nothing here: it lacks the disks. */
static enum fitness_bar bar_of_carrying(const struct cluster *c, const struct vm *vm,
					const struct node *n, char why[FITNESS_WHY_SIZE])
{
	const char *hindrance = local_hindrance(c, vm, n);

	if (why)
		snprintf(why, FITNESS_WHY_SIZE, "%s",
			 hindrance ? hindrance
				   : "its local disks are copied only by 'vm migrate' or a drain");
	return hindrance ? BAR_LOCAL_DISK : BAR_COPY;
}

static bool task_bars(const struct vm *vm, const struct node *n, char why[FITNESS_WHY_SIZE])
{
	for (size_t i = 0; vm->task && i < vm->task->n_barred; i++) {
		if (vm->task->barred[i] != n->id)
			continue;
		if (why)
			snprintf(why, FITNESS_WHY_SIZE,
				 "it cannot run the VM as the snapshot has it");
		return true;
	}
	return false;
}

static enum fitness_bar bar_of_member(const struct cluster *c, const struct vm *vm,
				      const struct node *n, bool migrate, bool moves,
				      char why[FITNESS_WHY_SIZE])
{
	bool there = vm->node == n->id || vm->target == n->id;
	enum fitness_bar bar = there ? BAR_NONE : bar_of(c, vm, n, why);

	if (bar == BAR_LOCAL_DISK && migrate && vm->node && !fitness_unshared_place(c, vm, n))
		bar = bar_of_carrying(c, vm, n, why);
	if (!there && bar < BAR_VENDOR && task_bars(vm, n, why))
		return BAR_VENDOR;
	if (!there && bar < BAR_VENDOR && (moves || vm->saved.cpu_vendor) &&
	    vendor_bars(c, vm, n, moves, why))
		return BAR_VENDOR;
	return bar == BAR_VERDICT && migrate && runs_in_spite(c, vm, n) ? BAR_NONE : bar;
}

enum fitness_bar fitness_bar(const struct cluster *c, const struct vm *vm, const struct node *n,
			     bool migrate, char why[FITNESS_WHY_SIZE])
{
	/* Moves by save are placed like starts. A VM that has lost its storage cannot be saved. */
	bool moves = migrate || (!vm->live_migration && vm->node && vm_is_up(vm) &&
				 !storage_fault_of(vm, cluster_node(c, vm->node)));
	enum fitness_bar most = bar_of_member(c, vm, n, migrate, moves, why);

	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];
		char own[FITNESS_WHY_SIZE];
		enum fitness_bar bar =
		    m != vm && placement_counts(m)
			? bar_of_member(c, m, n, migrate, moves, why ? own : NULL)
			: BAR_NONE;

		if (bar <= most)
			continue;
		most = bar;
		if (why)
			snprintf(why, FITNESS_WHY_SIZE, "VM %.63s of its group: %.300s", m->name,
				 own);
	}
	return most;
}
