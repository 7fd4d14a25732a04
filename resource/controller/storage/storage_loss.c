/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/storage/storage_loss.h"

#include "resource/controller/fence/fencing.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/fence/member_fence.h"
#include "resource/controller/moves.h"
#include "resource/placement/fitness.h"
#include "resource/placement/placement.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/storage_list.h"
#include "resource/controller/vm/vm_machine.h"

/* ---- a node tells */

/* A host that is apart cannot tell its faults, so each storage of its VMs may have one. */
static bool may_fail_unsaid(const struct cluster *c, const struct node *n, const char *path)
{
	if (!gate_open(c, GATE_HUNG_HOST) || !node_is_spared(n))
		return false;
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];

		for (size_t k = 0; k < vm->n_storage; k++)
			if (storage_lies_in(vm->storage[k], path))
				return true;
	}
	return false;
}

/* Of the other nodes on which that storage fails; NULL: any storage. */
static void renew_grace(struct cluster *c, const struct node *but, const char *path)
{
	for (size_t i = 0; i < c->n_nodes && gate_open(c, GATE_MEMBER_FENCE); i++) {
		struct node *n = c->nodes[i];

		if (n == but)
			continue;
		if (path ? !storage_fault_at(n, path) && !may_fail_unsaid(c, n, path)
			 : !n->n_bad_storage)
			continue;
		n->storage_grace_us = c->now_us + STORAGE_GRACE_US;
		node_touch(c, n);
	}
}

void storage_await_news(struct cluster *c)
{
	renew_grace(c, NULL, NULL);
}

static void tell_new(struct cluster *c, const struct node *n, Hv__StorageSeen *const *list,
		     size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!storage_fault_at(n, list[i]->path) ||
		    storage_fault_at(n, list[i]->path)->hangs != list[i]->hangs)
			journal_why(
			    c, SEV_ERROR, "node", n->name, "storage good", "storage bad",
			    WHY(STORAGE_BAD, .subject = list[i]->path, .text = list[i]->text));
}

static bool listed(const char *path, Hv__StorageSeen *const *list, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(list[i]->path, path) == 0)
			return true;
	return false;
}

/* Guests that waited for it are not judged by their silence while they did. */
static void guests_had_trouble(struct cluster *c, const struct node *n,
			       Hv__StorageSeen *const *list, size_t count)
{
	for (size_t i = 0; n->n_bad_storage && i < n->owned.count; i++) {
		struct vm *vm = n->owned.items[i];
		bool had = storage_fault_of(vm, n), has = false;

		for (size_t k = 0; had && k < vm->n_storage; k++)
			has |= listed(vm->storage[k], list, count);
		if (had && !has)
			guest_storage_works(c, vm);
	}
}

void storage_seen(struct cluster *c, struct node *n, Hv__StorageSeen *const *list, size_t count)
{
	tell_new(c, n, list, count);
	for (size_t i = 0; i < count; i++)
		if (!storage_fault_at(n, list[i]->path))
			vm_migrations_reconsider(c, n);
	for (size_t i = 0; i < n->n_bad_storage; i++) {
		if (listed(n->bad_storage[i].path, list, count))
			continue;
		renew_grace(c, n, n->bad_storage[i].path);
		journal_why(c, SEV_NOTICE, "node", n->name, "storage bad", "storage good",
			    WHY(STORAGE_GOOD, .subject = n->bad_storage[i].path));
	}
	guests_had_trouble(c, n, list, count);
	storage_set(n, list, count);
}

/* ---- leaving */

bool storage_hangs(const struct vm *vm, const struct node *n, bool for_long)
{
	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage_fault *f = storage_fault_at(n, vm->storage[i]);

		if (f && f->hangs && (!for_long || f->lasts))
			return true;
	}
	return false;
}

/* No host takes the guest live, for its device or its CPU's vendor, but one could boot it. */
static bool needs_boot_elsewhere(const struct cluster *c, const struct vm *vm)
{
	bool boots = false;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		enum fit fit = placement_fit(c, vm, n, true);

		if (fit == FIT_OK || fit == FIT_BUSY || n->id == vm->target)
			return false;
		boots |= (fit == FIT_PINNED ||
			  (fit == FIT_UNFIT && fitness_bar(c, vm, n, true, NULL) == BAR_VENDOR)) &&
			 placement_fit(c, vm, n, false) == FIT_OK;
	}
	return boots;
}

static bool cannot_leave(const struct cluster *c, const struct node *n, const struct vm *vm)
{
	const struct storage_fault *fault = storage_fault_of(vm, n);

	if (storage_hangs(vm, n, false))
		return storage_hangs(vm, n, true);
	if (vm_fills(vm)) /* no migration is tried, so the fill's failures count */
		return vm->task->repeats >= c->tuning.drain_tries;
	if (fault && fault->lasts && vm->live_migration && needs_boot_elsewhere(c, vm))
		return true;
	return vm->retry_us && vm->migrate_attempts >= c->tuning.drain_tries;
}

/* A migration may go to a node that could not start the VM. */
static bool starts_elsewhere(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		enum fit fit = placement_fit(c, vm, c->nodes[i], true);

		if ((fit == FIT_OK || fit == FIT_AVOIDED) &&
		    fitness_bar(c, vm, c->nodes[i], false, NULL) == BAR_NONE)
			return true;
	}
	return false;
}

/* Nothing else is proof that it has ended there. */
static bool fence_for(struct cluster *c, struct node *n, const struct vm *vm)
{
	hv_node_id target;
	enum fit fit = placement_pick(c, vm, true, &target);
	/* A VM that cannot come live can be started there. */
	bool elsewhere = fit == FIT_OK || (fit == FIT_AVOIDED && vm->n_refused);

	elsewhere = (elsewhere && starts_elsewhere(c, vm)) || needs_boot_elsewhere(c, vm);
	if (!elsewhere || !member_fence_want(c, n, WHY(STORAGE_FENCE, .subject = vm->name)))
		return false;
	/* Nodes had their turn in this step: its own fence begins, and another's that it ran. */
	for (size_t i = 0; i < c->n_nodes; i++)
		fencing_settle(c, c->nodes[i]);
	return true;
}

static void leave(struct cluster *c, const struct node *n, struct vm *vm)
{
	const struct storage_fault *fault = storage_fault_of(vm, n);

	if (fault && !storage_hangs(vm, n, false) && vm->state == VM_RUNNING)
		moves_leave(c, vm, WHY(STORAGE_LEFT, .subject = fault->path));
}

static void fence_one(struct cluster *c, struct node *n)
{
	size_t count = n->by_rank.count;
	_cleanup_free_ struct vm **vms = hv_xmemdup(n->by_rank.items, count * sizeof(*vms));

	for (size_t i = 0; i < count; i++)
		if (cannot_leave(c, n, vms[i]) && vms[i]->managed && !vms[i]->lock &&
		    storage_fault_of(vms[i], n) && fence_for(c, n, vms[i]))
			return;
}

static void leave_one(struct cluster *c, struct node *n)
{
	size_t count = n->by_rank.count;
	_cleanup_free_ struct vm **vms = hv_xmemdup(n->by_rank.items, count * sizeof(*vms));

	for (size_t i = 0; i < count; i++)
		leave(c, n, vms[i]);
}

/* A drain moves what is on its node by itself. */
static bool concerned(const struct node *n)
{
	return n->n_bad_storage && (node_takes_vms(n) || n->log_lost_us);
}

/* A host that is still joining has not said whether its fault lasts. */
static bool has_fresh_fault(const struct cluster *c, const struct node *n)
{
	return !gate_open(c, GATE_MEMBER_FENCE) ||
	       (n->state == NODE_ONLINE && c->now_us >= n->storage_grace_us);
}

void storage_fence(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && c->tuning.storage_loss == STORAGE_FENCE_NODE; i++)
		if (concerned(c->nodes[i]) && has_fresh_fault(c, c->nodes[i]))
			fence_one(c, c->nodes[i]);
}

uint64_t storage_deadline_us(const struct cluster *c, const struct node *n)
{
	bool waits = (c->tuning.storage_loss == STORAGE_FENCE_NODE && n->n_bad_storage) ||
		     (gate_open(c, GATE_HUNG_HOST) && node_is_spared(n));

	return waits && n->storage_grace_us > c->now_us ? n->storage_grace_us : 0;
}

void storage_settle(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && c->tuning.storage_loss != STORAGE_STAY; i++)
		if (concerned(c->nodes[i]))
			leave_one(c, c->nodes[i]);
}
