/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/storage/room_left.h"

#include "base/size.h"
#include "base/text.h"
#include "cli/dry_run.h"
#include "cli/storage/storages.h"
#include "cli/storage/usage.h"
#include "proto/effect_list.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"

#include <string.h>

/* NULL: none, or `r` is NULL. A folder below an automatic storage may be another file system. */
static const Hv__StorageItem *storage_of(const Hv__ControlResponse *r, const char *target)
{
	const Hv__StorageListResponse *list = r ? r->storage_list : NULL;
	const Hv__StorageItem *s;

	for (size_t i = 0; list && i < list->n_storages; i++)
		if (strcmp(list->storages[i]->name, target) == 0 ||
		    strcmp(list->storages[i]->place, target) == 0)
			return list->storages[i];
	if (!list || *target != '/')
		return NULL;
	s = INNERMOST_ITEM(target, list->storages, list->n_storages, place);
	return s && !s->automatic ? s : NULL;
}

/* Each host has other figures for a local storage, and the VM's host may not be chosen yet. */
static struct space space_of(const Hv__StorageItem *s, const char *target)
{
	const char *folder = s ? s->place : target;
	struct space space = {0};

	if (s && s->n_hosts > 1 && !storage_kind_has(storage_kind_find(s->kind), CAN_SHARE))
		return space;
	if (s && s->size_bytes)
		return (struct space){s->size_bytes, s->free_bytes, .trash_bytes = s->trash_bytes};
	/* A storage that does not work may hang. */
	return !s && *folder == '/' && path_space(folder, &space) ? space : (struct space){0};
}

static Hv__ControlResponse *ask_storages(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	return cli_storages(cli, NULL, true, &r) == HV_OK ? steal_ptr(r) : NULL;
}

struct space room_of_target(struct cli *cli, const char *target)
{
	_cleanup_response_ Hv__ControlResponse *r = ask_storages(cli);

	return space_of(storage_of(r, target), target);
}

/* ---- effects */

static bool needs_room(const Hv__Effect *e, const char *storage)
{
	return effect_kind_of(e) == effect_kind_info(EFFECT_ROOM_NEEDED) &&
	       (!storage || strcmp(e->object, storage) == 0);
}

static void drop_superseded(Hv__Effects *all, size_t n_own)
{
	const size_t first_own = all->n_effects - n_own;
	size_t kept = 0;

	for (size_t i = 0; i < all->n_effects; i++) {
		Hv__Effect *e = all->effects[i];
		bool measured = false;

		for (size_t k = first_own; i < first_own && k < all->n_effects; k++)
			measured |= needs_room(e, NULL) && needs_room(all->effects[k], e->object);
		if (measured)
			message_freep(&e);
		else
			all->effects[kept++] = e;
	}
	all->effects_total -= (uint32_t)(all->n_effects - kept);
	all->n_effects = kept;
}

/* The trash gives way, so it counts as free. The caller frees. */
static char *words_for_rest(const Hv__Effects *all, const char *storage, struct space space)
{
	const uint64_t free_bytes = space.free_bytes + space.trash_bytes;
	uint64_t needed = 0;
	bool is_known = true;

	for (size_t i = 0; i < all->n_effects; i++) {
		if (!needs_room(all->effects[i], storage))
			continue;
		needed += all->effects[i]->bytes;
		is_known &= all->effects[i]->bytes != 0;
	}
	if (!space.bytes)
		return hv_xstrdup("the free room there is not known");
	if (needed > free_bytes)
		return hv_xasprintf("only %s is free", HV_SIZE_TEXT(free_bytes));
	if (!is_known)
		return hv_xasprintf("%s is free now", HV_SIZE_TEXT(free_bytes));
	return hv_xasprintf("%s is then left%s", HV_SIZE_TEXT(free_bytes - needed),
			    room_fits(space, needed, ROOM_ORDINARY)
				? ""
				: ", which is less than the storage's reserve");
}

static bool is_set_aside(const Hv__Effect *e)
{
	return effect_kind_of(e) == effect_kind_info(EFFECT_DATA_SET_ASIDE);
}

/* A storage with disks of the VM on which the trash gives way already. NULL: none is known. */
static const char *short_of_room(struct cli *cli, const Hv__ControlResponse *r, const char *vm)
{
	_cleanup_usage_ struct usage u = {0};

	for (size_t i = 0; r && i < r->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = r->storage_list->storages[i];
		const struct space space = space_of(s, s->name);

		if (space.free_bytes + space.trash_bytes >= room_for_trash(space))
			continue;
		if (!u.figures && !u.error)
			usage_ask(cli, vm, NULL, &u);
		for (size_t k = 0; u.figures && k < u.figures->n_disks; k++)
			if (!u.figures->disks[k]->medium &&
			    strcmp(u.figures->disks[k]->storage, s->name) == 0)
				return s->name;
	}
	return NULL;
}

static void doubt_trash(struct cli *cli, const Hv__ControlResponse *r, Hv__Effect *e)
{
	_cleanup_free_ char *detail = NULL;
	const char *storage = NULL;

	for (size_t i = 0; !storage && i < e->n_vms; i++)
		storage = short_of_room(cli, r, e->vms[i]);
	if (!storage)
		return;
	detail = hv_xasprintf("%s; but storage %s is too full for the trash, so data there is "
			      "deleted at once",
			      e->detail, storage);
	message_set(&e->detail, detail);
	effect_word(e);
}

void room_left_complete(struct cli *cli, Hv__Effects *all, size_t n_own)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool any = false;

	for (size_t i = 0; i < all->n_effects; i++)
		any |= needs_room(all->effects[i], NULL) || is_set_aside(all->effects[i]);
	if (!any)
		return;
	r = ask_storages(cli);
	for (size_t i = 0; i < all->n_effects; i++) {
		Hv__Effect *e = all->effects[i];

		if (needs_room(e, NULL) && storage_of(r, e->object))
			message_set(&e->object, storage_of(r, e->object)->name);
		if (is_set_aside(e))
			doubt_trash(cli, r, e);
	}
	drop_superseded(all, n_own);
	for (size_t i = 0; i < all->n_effects; i++) {
		Hv__Effect *e = all->effects[i];
		_cleanup_free_ char *rest = NULL, *detail = NULL;

		if (!needs_room(e, NULL))
			continue;
		rest =
		    words_for_rest(all, e->object, space_of(storage_of(r, e->object), e->object));
		detail = hv_xasprintf("%s%s%s", e->detail, *e->detail ? "; " : "", rest);
		message_set(&e->detail, detail);
		effect_word(e);
	}
}

/* ---- moves */

static bool is_moved(const Hv__DiskUsage *d, const struct moved_disks *m, const char *to)
{
	return !d->medium && texts_have(m->vms, m->n_vms, d->vm) && strcmp(d->storage, to) != 0 &&
	       (!m->device || strcmp(d->target, m->device) == 0) &&
	       (!m->from || strcmp(d->storage, m->from) == 0);
}

void room_for_moved_disks(struct cli *cli, struct moved_disks moved)
{
	_cleanup_usage_ struct usage u = {.error = ""};
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__Effect e = HV__EFFECT__INIT;
	const Hv__StorageItem *to;

	if (!dry_run_is_on() || !moved.n_vms)
		return;
	r = ask_storages(cli);
	to = storage_of(r, moved.target);
	usage_ask(cli, moved.from ? NULL : moved.vms[0], moved.from, &u);
	for (size_t i = 0; u.figures && i < u.figures->n_disks; i++) {
		const Hv__DiskUsage *d = u.figures->disks[i];

		if (!is_moved(d, &moved, to ? to->name : moved.target))
			continue;
		if (d->used_bytes == UINT64_MAX)
			return;
		e.bytes += d->used_bytes;
	}
	e.kind = (char *)effect_kind_info(EFFECT_ROOM_NEEDED)->code;
	e.asked = true;
	e.vms = moved.vms;
	e.n_vms = moved.n_vms;
	e.object = (char *)moved.target;
	e.detail = (char *)"as much as the disks take now";
	if (e.bytes)
		dry_run_effect(&e);
}
