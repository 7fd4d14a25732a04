/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/storage.h"

#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/state/level.h"

/* ---- faults of storage, and the VMs that they concern */

const struct storage_fault *storage_fault_at(const struct node *n, const char *path)
{
	size_t from = 0, to = n->n_bad_storage;

	while (from < to) {
		size_t at = from + (to - from) / 2;
		int order = strcmp(n->bad_storage[at].path, path);

		if (order == 0)
			return &n->bad_storage[at];
		if (order < 0)
			from = at + 1;
		else
			to = at;
	}
	return NULL;
}

const struct storage_fault *storage_fault_of(const struct vm *vm, const struct node *n)
{
	const struct storage_fault *found = NULL;

	for (size_t i = 0; n->n_bad_storage && i < vm->n_storage && !found; i++)
		found = storage_fault_at(n, vm->storage[i]);
	return found;
}

/* ---- a storage on a host */

static const struct {
	const char *word;
	bool usable;
	const char *text;
} standings[] = {
#define X(NAME, word, usable, text) {word, usable, text},
    STORAGE_STANDINGS(X)
#undef X
};

enum storage_standing storage_standing(const struct storage *s, const struct node *n)
{
	const struct storage_sight *sight = storage_sight(s, n->id);

	if (!storage_is_for(s, n->name))
		return STANDING_EXCLUDED;
	if (storage_fault_at(n, s->place))
		return STANDING_FAILS;
	/* The gate has just opened, and the host's first word is on its way. */
	if (!n->storage_boot)
		return STANDING_ASSUMED;
	if (!sight || !sight->current)
		return STANDING_WAITING;
	if (!sight->works)
		return STANDING_FAILS;
	if (s->marker && sight->marker == s->marker)
		return STANDING_SHOWN;
	if (sight->inherited && (s->marker || s->look_us || !sight->marker))
		return STANDING_ASSUMED;
	if (s->look_us)
		return STANDING_WAITING;
	return s->marker ? STANDING_DIFFERS : STANDING_LOCAL;
}

bool storage_standing_usable(enum storage_standing standing)
{
	return standings[standing].usable;
}

const char *storage_standing_word(enum storage_standing standing)
{
	return standings[standing].word;
}

const char *storage_standing_text(const struct storage *s, const struct node *n)
{
	enum storage_standing standing = storage_standing(s, n);
	const struct storage_fault *fault = storage_fault_at(n, s->place);
	const struct storage_sight *sight = storage_sight(s, n->id);

	for (size_t i = 0; !storage_kind_has(s->kind, CAN_SHARE) && i < s->n_sights; i++)
		if (standing == STANDING_LOCAL && local_is_shared(s, n->id, s->sights[i].node))
			return "another host has the same folder: add the storage again without "
			       "--local";
	if (standing != STANDING_FAILS)
		return standings[standing].text;
	return fault ? fault->text : sight->text ? sight->text : standings[standing].text;
}

const struct storage *storage_looked_at(const struct cluster *c, const struct node *n,
					const Hv__StorageSight *seen)
{
	const struct storage *s = cluster_storage_by_place(c, seen->place);

	if (!s || !storage_is_for(s, n->name))
		return NULL;
	return strcmp(s->source ? s->source : "", seen->source) == 0 ? s : NULL;
}

/* ---- a VM on a host */

/* A VM starts with an empty drive, but a running one has the medium open. */
static bool can_do_without(const struct vm *vm, size_t place)
{
	return !vm->node && (vm->media_places & 1U << place);
}

/* Why the node does not have the place; NULL: it has, or has yet to look. */
static const char *why_lacking(const struct cluster *c, const char *place, const struct node *n)
{
	const struct storage_fault *fault = storage_fault_at(n, place);
	const struct storage *s = fault ? NULL : cluster_storage_of(c, place);
	enum storage_standing standing;

	if (!s)
		return fault ? fault->text : NULL;
	standing = storage_standing(s, n);
	if (standing == STANDING_WAITING || storage_standing_usable(standing))
		return NULL;
	return storage_standing_text(s, n);
}

const char *storage_lacking(const struct cluster *c, const struct vm *vm, const struct node *n,
			    const char **ret_why)
{
	for (size_t i = 0; i < vm->n_storage; i++) {
		const char *why = can_do_without(vm, i) ? NULL : why_lacking(c, vm->storage[i], n);

		if (!why)
			continue;
		if (ret_why)
			*ret_why = why;
		return vm->storage[i];
	}
	return NULL;
}

uint32_t storage_count_lacking(const struct cluster *c, const struct node *n)
{
	uint32_t count = 0;

	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		enum storage_standing standing = storage_standing(cluster_storage_at(c, i), n);

		count += standing != STANDING_WAITING && !storage_standing_usable(standing);
	}
	return count;
}

bool storage_excludes(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(c, vm->storage[i]);

		if (s && !can_do_without(vm, i) && !storage_is_for(s, n->name))
			return true;
	}
	return false;
}

bool storage_lacks_medium(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	for (size_t i = 0; i < vm->n_storage; i++)
		if (can_do_without(vm, i) && why_lacking(c, vm->storage[i], n))
			return true;
	return false;
}

const char *storage_lacking_group(const struct cluster *c, const struct vm *vm,
				  const struct node *n, const char **ret_why)
{
	const char *found = storage_lacking(c, vm, n, ret_why);

	for (size_t i = 0; !found && vm->group && i < vm->group->n_vms; i++)
		if (placement_counts(vm->group->vms[i]))
			found = storage_lacking(c, vm->group->vms[i], n, ret_why);
	return found;
}

static void cut_last_part(char *path)
{
	size_t len = strlen(path);

	while (len && path[len] != '/')
		len--;
	path[len] = '\0';
}

const struct storage *storage_of_path(const struct cluster *c, const char *path)
{
	_cleanup_free_ char *folder = hv_xstrdup(path);

	storage_place_tidy(folder);
	cut_last_part(folder);
	/* As among a VM's places, the parent stands for a VM's own folder. */
	if (gate_open(c, GATE_VM_FOLDERS) && storage_is_vm_folder(folder) &&
	    !cluster_storage_of(c, folder))
		cut_last_part(folder);
	return cluster_storage_of(c, folder);
}

const struct storage *storage_lacking_files(const struct cluster *c, char *const *paths,
					    size_t count, const struct node *n)
{
	for (size_t i = 0; i < count; i++) {
		const struct storage *s = storage_of_path(c, paths[i]);

		if (s && why_lacking(c, s->place, n))
			return s;
	}
	return NULL;
}

static bool awaits(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(c, vm->storage[i]);

		if (s && storage_standing(s, n) == STANDING_WAITING)
			return true;
	}
	return false;
}

bool storage_awaited(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	bool found = awaits(c, vm, n);

	for (size_t i = 0; !found && vm->group && i < vm->group->n_vms; i++)
		found = placement_counts(vm->group->vms[i]) && awaits(c, vm->group->vms[i], n);
	return found;
}

bool storage_disks_pass(const struct cluster *c, const struct vm *vm, storage_test *test,
			const void *user)
{
	bool any = false;

	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(c, vm->storage[i]);

		if (vm->media_places & 1U << i)
			continue;
		if (!s || !test(s, vm->storage[i], user))
			return false;
		any = true;
	}
	return any && !local_place(c, vm);
}

static bool is_shown_by(const struct storage *s, const char *place, const void *node)
{
	return storage_standing(s, node) == STANDING_SHOWN && !storage_fault_at(node, place);
}

bool storage_is_reached(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->state == NODE_ONLINE && n->hypervisor_ok &&
		    storage_disks_pass(c, vm, is_shown_by, n))
			return true;
	}
	return false;
}

bool storage_works_on(const struct storage *s, const struct node *n)
{
	return node_reachable(n) && (!s || storage_standing_usable(storage_standing(s, n)));
}

/* If no host has the storage, one that should have it reports the work that stays behind. */
hv_node_id storage_caretaker(const struct cluster *c, const struct storage *s)
{
	hv_node_id reporter = 0;

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (storage_works_on(s, n))
			return n->id;
		if (!reporter && node_reachable(n) && storage_is_for(s, n->name))
			reporter = n->id;
	}
	return reporter;
}
