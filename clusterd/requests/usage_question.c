/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/usage_question.h"

#include "clusterd/grants/sight.h"
#include "clusterd/requests/kept_cache.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"

#include <string.h>

#define SNAPSHOT_FILES_ASKED 2000 /* at once; question and reply must each fit in a frame */

static Hv__KeptFile *add_file(Hv__UsageQuestion *q, const char *path, bool raw)
{
	Hv__KeptFile *file = MESSAGE_NEW(kept_file);

	message_set(&file->path, path);
	file->raw = raw;
	MESSAGE_APPEND(q, kept, file);
	return file;
}

/* A disk that was replaced while the VM ran stands before its successor. */
static bool is_attached(const struct kept_list *list, const struct kept *k)
{
	for (const struct kept *later = k + 1; later < list->at + list->count; later++)
		if (kept_is_device(later) && strcmp(later->target, k->target) == 0)
			return false;
	return kept_is_device(k) && !k->detached;
}

static void add_kept(Hv__UsageQuestion *q, const struct vm *vm, const struct kept_list *list,
		     const struct kept *k)
{
	Hv__KeptFile *file = add_file(q, k->path, k->raw);

	if (*k->pool)
		message_set(&file->pool, k->pool);
	if (k->image)
		message_set(&file->image, k->image);
	if (!is_attached(list, k))
		return;
	message_set(&file->vm, vm->name);
	message_set(&file->target, k->target);
	file->disk = k->kind == KEPT_DISK;
	file->written = file->disk && k->use != KEPT_READ_ONLY;
}

static void add_saved(Hv__UsageQuestion *q, const struct kept_list *list, const char *name)
{
	_cleanup_free_ char *path = name ? kept_beside(list, name) : NULL;

	if (path)
		add_file(q, path, true);
}

static void add_disks(Hv__UsageQuestion *q, const struct vm *vm, const struct kept_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		if (is_attached(list, &list->at[i]))
			add_kept(q, vm, list, &list->at[i]);
}

static void add_vm(Hv__UsageQuestion *q, const struct vm *vm, const struct kept_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		add_kept(q, vm, list, &list->at[i]);
	/* Each layer is named, so only the chain below the lowest has to be followed. */
	for (size_t i = 0; i < vm->snapshots.n_files; i++) {
		const struct snapshot_file *f = &vm->snapshots.files[i];

		add_file(q, f->path, !f->format || f->backing || strcmp(f->format, "raw") == 0);
	}
	for (size_t i = 0; i < vm->n_overlays; i++)
		add_file(q, vm->overlays[i], false);
	for (size_t i = 0; vm->task && i < vm->task->n_claims; i++)
		add_file(q, vm->task->claims[i], false);
	add_saved(q, list, vm->saved.file);
	add_saved(q, list, vm->saved.leftover);
}

/* ---- storages, and the host */

/* A new storage is worth a try before all hosts have looked at it. */
static bool lacks(const struct node *n, const struct storage *s)
{
	enum storage_standing standing = storage_standing(s, n);

	return (!storage_standing_usable(standing) && standing != STANDING_WAITING) ||
	       storage_fault_at(n, s->place);
}

static bool can_measure(const struct cluster *c, const struct node *n, const struct vm *vm,
			const struct storage *only)
{
	return n && n->state == NODE_ONLINE && !(vm && storage_lacking(c, vm, n, NULL)) &&
	       !(only && lacks(n, only));
}

/* A running VM's host has the latest sizes. */
const struct node *usage_host(const struct view *v, const struct vm *vm, const struct storage *only)
{
	const struct node *owner =
			      vm ? cluster_node(v->c, local_place(v->c, vm) ? fitness_disk_host(vm)
									    : vm->node)
				 : NULL,
			  *self = cluster_node(v->c, v->self);

	if (can_measure(v->c, owner, vm, only))
		return owner;
	if ((!vm && !only) || can_measure(v->c, self, vm, only))
		return self;
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		if (can_measure(v->c, cluster_node_at(v->c, i), vm, only))
			return cluster_node_at(v->c, i);
	return self;
}

static bool is_storage_of(const struct cluster *c, const struct vm *vm, const struct storage *s)
{
	for (size_t i = 0; i < vm->n_storage; i++)
		if (storage_lies_in(vm->storage[i], s->place) &&
		    cluster_storage_of(c, vm->storage[i]) == s)
			return true;
	return false;
}

/* The question about one VM touches no storage of others, which might hang. */
static void add_storages(Hv__UsageQuestion *q, const struct cluster *c, const struct vm *vm,
			 const struct node *host)
{
	for (size_t i = 0; i < host->n_bad_storage; i++)
		MESSAGE_APPEND(q, failing, hv_xstrdup(host->bad_storage[i].path));
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);
		Hv__UsagePlace *place;

		if (vm && !is_storage_of(c, vm, s))
			continue;
		if (lacks(host, s))
			MESSAGE_APPEND(q, failing, hv_xstrdup(s->place));
		place = MESSAGE_NEW(usage_place);
		message_set(&place->name, s->name);
		message_set(&place->place, s->place);
		MESSAGE_APPEND(q, storages, place);
	}
}

/* ---- snapshots */

static void add_snapshot_file(Hv__UsageQuestion *q, const struct vm *vm,
			      const struct vm_snapshot *s, const struct snapshot_file *f)
{
	Hv__KeptFile *file = add_file(q, f->path, true);

	message_set(&file->vm, vm->name);
	file->target = hv_xasprintf(USAGE_SNAPSHOT "%s", s->name);
}

static bool lacks_overlays(const struct snapshot_tree *t, const struct vm_snapshot *s)
{
	for (size_t d = 0; d < s->n_disks; d++)
		if (storage_at_has(snapshot_file_get(t, s->disks[d].file)->path, CAN_SNAPSHOT))
			return true;
	return false;
}

/* The overlays of a snapshot's images have what was written after it. */
static void add_snapshots(Hv__UsageQuestion *q, const struct vm *vm)
{
	const struct snapshot_tree *t = &vm->snapshots;

	for (const struct vm_snapshot *s = t->items; s && s < t->items + t->n_items; s++) {
		if (lacks_overlays(t, s))
			continue;
		add_snapshot_file(q, vm, s, snapshot_file_get(t, s->definition));
		if (s->memory)
			add_snapshot_file(q, vm, s, snapshot_file_get(t, s->memory));
		for (size_t d = 0; d < s->n_disks; d++)
			for (size_t i = 0; i < t->n_files; i++)
				if (t->files[i].backing == s->disks[d].file)
					add_snapshot_file(q, vm, s, &t->files[i]);
	}
}

static bool sees_files(const struct cluster *c, const struct node *host, const struct vm *vm)
{
	return local_place(c, vm) ? fitness_disk_host(vm) == host->id
				  : !storage_lacking(c, vm, host, NULL);
}

/* With those of further VMs, so that thousands of them need few questions. */
static void add_snapshots_from(Hv__UsageQuestion *q, const struct view *v, const struct vm *first,
			       const struct node *host)
{
	add_snapshots(q, first);
	for (size_t i = cluster_vm_lower_bound(v->c, first->name);
	     i < cluster_vm_count(v->c) && q->n_kept < SNAPSHOT_FILES_ASKED; i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (vm->snapshots.n_items && sight_has_vm(v, vm) && sees_files(v->c, host, vm))
			add_snapshots(q, vm);
	}
}

/* ---- the question */

enum hv_rc usage_check_reach(const struct view *v, const struct vm *vm, Hv__ControlResponse *r)
{
	if (!local_host_name(v->c, vm) || local_host(v->c, vm))
		return HV_OK;
	return view_fail(r, HV_NODE_LOST, "hvcluster status",
			 "its local disks are on %s, which is not online",
			 local_host_name(v->c, vm));
}

enum hv_rc usage_question(const struct view *v, const struct vm *vm, Hv__Query *query,
			  const struct node **ret_host, Hv__ControlResponse *r)
{
	_cleanup_message_ Hv__UsageQuery *asked =
	    message_unpack(&hv__usage_query__descriptor, query->body);
	const struct storage *only = cluster_storage_by_name(v->c, asked->storage);
	const struct node *host = usage_host(v, vm, only);
	Hv__UsageQuestion *q;

	if (*asked->storage && (!only || vm))
		return view_fail(r, HV_NOT_FOUND, "hvcluster storage list",
				 "there is no such storage");
	if (!host || !v->kept)
		return view_fail(r, HV_NO_QUORUM, NULL, "this host knows no hosts yet");
	if (vm && usage_check_reach(v, vm, r) != HV_OK)
		return HV_NODE_LOST;
	if (!vm && !kept_cache_fill(v->kept, v->c))
		return view_fail(r, HV_TRY_AGAIN, SAME_COMMAND " again",
				 "clusterd is still reading the VMs' definitions");
	q = query->usage = MESSAGE_NEW(usage_question);
	message_set(&q->only, asked->storage);
	if (vm && asked->snapshots)
		add_snapshots_from(q, v, vm, host);
	else if (vm)
		add_disks(q, vm, kept_cache_read(v->kept, v->c, vm));
	for (size_t i = 0; !vm && i < cluster_vm_count(v->c); i++)
		add_vm(q, cluster_vm_at(v->c, i), kept_cache_of(v->kept, cluster_vm_at(v->c, i)));
	add_storages(q, v->c, vm, host);
	*ret_host = host;
	return HV_OK;
}
