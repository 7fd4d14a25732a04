/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The trash of a Ceph storage. Images are renamed, and one object lists all parts. Ceph's own trash would
 * not do: its images cannot be read, and `rbd trash purge` would not respect a part that is held.
 */
#include "storage/rbd/trash.h"

#include "base/fail.h"
#include "base/text.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_object.h"
#include "storage/rbd/rbd_program.h"
#include "storage/rbd/ways.h"
#include "storage/small_file.h"
#include "storage/verbs.h"

#define INDEX "trash"
#define WRITE_TRIES 500 /* each lost race is another task's success */

/* ---- the list of parts */

static Hv__TrashParts *read_index(const char *place, uint64_t *ret_version)
{
	_cleanup_free_ char *name = path_join(place, INDEX);
	ProtobufCBinaryData bytes = small_file_read(name, ret_version);
	Hv__TrashParts *all = bytes.data
				  ? summed_unpack(&trash_file, &hv__trash_parts__descriptor, bytes)
				  : MESSAGE_NEW(trash_parts);
	bool valid = all;

	free(bytes.data);
	for (size_t i = 0; valid && i < all->n_parts; i++)
		valid = all->parts[i]->entry && trash_id_valid(all->parts[i]->entry->id);
	if (!valid)
		fail(HV_CORRUPT,
		     "the object hvcluster/" INDEX " in %s is damaged, or of a later release",
		     place);
	return all;
}

static Hv__TrashParts *list(const char *place, const char *id)
{
	return read_index(place, NULL);
}

/* `before` NULL: in any state. `after` NULL: it is taken off the list. */
static bool change(const Hv__TrashPart *part, const Hv__TrashPart *before,
		   const Hv__TrashPart *after)
{
	_cleanup_free_ char *name = path_join(part->place, INDEX);

	for (unsigned tries = 0; tries < WRITE_TRIES; tries++) {
		uint64_t version = 0;
		_cleanup_message_ Hv__TrashParts *all = read_index(part->place, &version);
		size_t i = 0;

		while (i < all->n_parts && strcmp(all->parts[i]->entry->id, part->entry->id) != 0)
			i++;
		if (before && (i == all->n_parts || all->parts[i]->state != before->state))
			return false;
		if (i < all->n_parts) {
			message_freep(&all->parts[i]);
			all->parts[i] = all->parts[--all->n_parts];
		}
		if (after)
			MESSAGE_APPEND(all, parts, message_copy(&after->base));
		if (trash_file_write(name, &all->base, version))
			return true;
	}
	fail(HV_BUSY, "%s keeps changing", name);
}

static char *record_name(const Hv__TrashPart *part)
{
	return hv_xasprintf("%s/" TRASH_IMAGE "%s", part->place, part->entry->id);
}

static void add(const Hv__TrashPart *part, const Hv__TrashRecord *record)
{
	_cleanup_free_ char *name = record_name(part);

	change(part, NULL, part);
	trash_file_write(name, &record->base, 0);
}

static bool mark(const Hv__TrashPart *before, const Hv__TrashPart *after)
{
	return change(before, before, after);
}

static void forget(const Hv__TrashPart *part)
{
	change(part, part, NULL);
}

uint64_t rbd_trash_bytes(const char *name)
{
	_cleanup_free_ char *place = volume_name_place(name), *why = NULL;
	_cleanup_free_ char *index = path_join(place, INDEX);
	_cleanup_message_ Hv__TrashParts *all = NULL;
	ProtobufCBinaryData bytes;
	uint64_t sum = 0;

	if (!rbd_pools_keep_files(index) || rbd_object_read(index, &bytes, NULL, &why) != HV_OK)
		return 0;
	all = summed_unpack(&trash_file, &hv__trash_parts__descriptor, bytes);
	free(bytes.data);
	for (size_t i = 0; all && i < all->n_parts; i++)
		sum += all->parts[i]->state == TRASH_STATE(KEPT) ? all->parts[i]->bytes : 0;
	return sum;
}

/* ---- items */

/* The trash is reached through the storage, which may be another Ceph's pool of that name. */
static char *place_for(const char *name, char *const *places, size_t count)
{
	_cleanup_message_ Hv__RbdImage *image = NULL;
	_cleanup_free_ char *outside = NULL, *clonable = NULL;

	if (!rbd_pools_keep_files(name))
		return NULL;
	if (rbd_is_learned(volume_name_bare(name)))
		outside = rbd_outside_storage(rbd_request_new(name));
	image = rbd_request_new(name);
	clonable = *image->snapshot ? rbd_ask("clonable", image) : NULL;
	return outside || (clonable && !*clonable) ? NULL : volume_name_place(name);
}

static bool exists(const char *name)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(name);
	_cleanup_free_ char *answer = rbd_ask("exists", image);

	return *answer;
}

/* A name does not tell an image from a small file. */
static bool describe(Hv__TrashItem *item)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(item->name);
	_cleanup_free_ char *answer = NULL;

	item->small =
	    !*item->format && rbd_pools_keep_files(item->name) && small_file_exists(item->name);
	if (item->small || !exists(item->name))
		return item->small;
	MESSAGE_APPEND(image, names, hv_xstrdup(image->name));
	answer = rbd_ask(*image->snapshot ? "data" : "measure", image);
	item->disk_bytes =
	    *image->snapshot ? volume_bytes(volume_for_disk(item->name)) : rbd_number_in(answer, 0);
	item->used_bytes =
	    rbd_number_in(answer, !*image->snapshot && rbd_number_in(answer, 1) != UINT64_MAX);
	return true;
}

/* An image stays in its namespace. */
static char *item_name(const char *id, const Hv__TrashItem *item, size_t number)
{
	_cleanup_free_ char *space = path_parent(item->name);
	_cleanup_free_ char *image = volume_name_without_snapshot(item->name);

	if (item->alone)
		return hv_xasprintf("%s@" RBD_SNAPSHOT_OF_VM "trash-%s-%zu", image, id, number);
	return hv_xasprintf("%s/" TRASH_IMAGE "%s-%zu", item->small ? item->place : space, id,
			    number);
}

static void move_object(const char *from, const char *to)
{
	ProtobufCBinaryData bytes = small_file_read(from, NULL);

	if (!bytes.data)
		return;
	small_file_write(to, bytes.data, bytes.len, 0);
	free(bytes.data);
	small_file_delete(from);
}

static void rename_item(const char *from, const char *to, bool small)
{
	_cleanup_message_ Hv__RbdImage *image = small ? NULL : rbd_request_new(from);
	const char *snapshot = strchr(to, '@');

	if (small) {
		move_object(from, to);
		return;
	}
	MESSAGE_APPEND(image, names, hv_xstrdup(snapshot ? snapshot + 1 : path_base(to)));
	free(rbd_ask(snapshot		? "rename-snapshot"
		     : *image->snapshot ? "keep-snapshot"
					: "rename",
		     image));
}

static void take_snapshot(const char *snapshot)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(snapshot);

	image->stopped = true;
	free(rbd_ask("resnapshot", image));
}

static void copy_over(const char *from, const char *to)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(to);

	image->stopped = true;
	MESSAGE_APPEND(image, names, hv_xstrdup(path_base(from)));
	free(rbd_ask("copy-over", image));
}

static void clear(const Hv__TrashPart *part)
{
	_cleanup_free_ char *record = record_name(part);

	for (size_t i = 0; i < part->n_items; i++) {
		_cleanup_free_ char *name = item_name(part->entry->id, part->items[i], i);

		if (strcmp(part->items[i]->place, part->place) != 0)
			continue;
		if (part->items[i]->small)
			small_file_delete(name);
		else if (part->items[i]->alone)
			volume_remove(name, DELETE_TRASH);
		else
			volume_discard(name, DELETE_TRASH);
	}
	small_file_delete(record);
}

/* The clone keeps its base's snapshot alive. */
static bool base_is_unchanged(const Hv__TrashItem *base)
{
	return trash_name_exists(base->name, false);
}

/* Ceph deletes a clone in the trash together with its base, so a missing one needs its base too. */
const struct trash_verbs rbd_trash = {
    .traits = {.lag_min_ms = 5000, .pause_min_ms = 1000},
    .place_for = place_for,
    .describe = describe,
    .exists = exists,
    .base_is_unchanged = base_is_unchanged,
    .list = list,
    .add = add,
    .mark = mark,
    .record_name = record_name,
    .item_name = item_name,
    .move = rename_item,
    .clear = clear,
    .forget = forget,
    .snapshot_prefix = RBD_SNAPSHOT_OF_VM,
    .take_snapshot = take_snapshot,
    .copy_over = copy_over,
};
