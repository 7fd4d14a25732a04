/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/base_sweep.h"

#include "base/file.h"
#include "proto/base_copies.h"
#include "proto/message.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"

#include <sys/stat.h>

#define PAUSE_US HV_US_PER_S
#define AGAIN_US (60 * HV_US_PER_S) /* an image may also be deleted by hand */
#define STAMP_FACTOR 1000003

static bool may_be_here(const struct cluster *c, const struct vm *vm, hv_node_id self)
{
	hv_node_id host = fitness_disk_host(vm);

	if (host == self || vm->target == self || (vm->task && vm->task->target == self))
		return true;
	return (!host || (!vm->node && fitness_disk_host_is_guessed(vm))) && local_place(c, vm);
}

static bool stays_here(const struct vm *vm, hv_node_id self)
{
	return fitness_disk_host(vm) == self && !fitness_disk_host_is_guessed(vm) && !vm->task &&
	       !vm->target;
}

/* Changes with all that the cluster does to end the need for a base. */
static uint64_t stamp_of(const struct cluster *c, hv_node_id self, const struct stat *list)
{
	uint64_t stamp =
	    (uint64_t)list->st_mtim.tv_sec * STAMP_FACTOR + (uint64_t)list->st_mtim.tv_nsec;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (may_be_here(c, vm, self))
			stamp = stamp * STAMP_FACTOR + vm_definition(vm) + stays_here(vm, self);
	}
	return stamp;
}

static void add_kept(Hv__BaseSweep *sweep, const struct kept_list *kept, bool stays)
{
	for (size_t i = 0; i < kept->count; i++) {
		const struct kept *k = &kept->at[i];
		Hv__KeptFile *file;

		if (*k->path != '/' || (!kept_is_device(k) && k->kind != KEPT_BASE))
			continue;
		file = MESSAGE_NEW(kept_file);
		message_set(&file->path, k->path);
		file->raw = k->raw;
		file->sole = stays && k->use == KEPT_OWN;
		MESSAGE_APPEND(sweep, kept, file);
	}
}

/* NULL: the host cannot read a local storage, or the disks of one of its VMs. */
static Hv__BaseSweep *request_of(const struct kept_cache *cache, const struct cluster *c,
				 const struct node *self)
{
	_cleanup_message_ Hv__BaseSweep *sweep = MESSAGE_NEW(base_sweep);

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (!may_be_here(c, vm, self->id))
			continue;
		if (local_host(c, vm) == self && fitness_lacks_storage(c, vm, self))
			return NULL;
		add_kept(sweep, kept_cache_of(cache, vm), stays_here(vm, self->id));
	}
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (storage_kind_has(s->kind, CAN_SHARE) ||
		    storage_standing(s, self) == STANDING_EXCLUDED)
			continue;
		if (!storage_standing_usable(storage_standing(s, self)))
			return NULL;
		MESSAGE_APPEND(sweep, places, hv_xstrdup(s->place));
	}
	/* Without its storages the walk would miss the disks that a removed VM has left. */
	return sweep->n_places && hv__base_sweep__get_packed_size(sweep) < HV_HV_FRAME_MAX / 2
		   ? steal_ptr(sweep)
		   : NULL;
}

Hv__BaseSweep *base_sweep_look(struct base_sweep *b, struct kept_cache *cache,
			       const struct cluster *c, hv_node_id self, const char *state_dir,
			       uint64_t now_us)
{
	_cleanup_free_ char *list = NULL;
	Hv__BaseSweep *sweep;
	struct stat st;
	uint64_t stamp;

	if (c->local_storages && b->index != cluster_index(c))
		b->due_us = b->looked_us + PAUSE_US;
	if (!b->due_us || now_us < b->due_us)
		return NULL;
	b->index = cluster_index(c);
	b->looked_us = now_us;
	list = path_join(state_dir, BASE_COPIES_FOLDER);
	b->due_us = stat(list, &st) == 0 ? now_us + PAUSE_US : 0;
	if (!b->due_us || !cluster_node(c, self) || !kept_cache_fill(cache, c))
		return NULL;
	b->due_us = now_us + AGAIN_US;
	stamp = stamp_of(c, self, &st);
	if (stamp == b->stamp && now_us < b->swept_us + AGAIN_US)
		return NULL;
	sweep = request_of(cache, c, cluster_node(c, self));
	b->stamp = sweep ? stamp : 0;
	b->swept_us = now_us;
	return sweep;
}
