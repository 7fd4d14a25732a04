/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/trash.h"

#include "base/fail.h"
#include "base/text.h"
#include "proto/message.h"
#include "storage/guest_path.h"
#include "storage/small_file.h"
#include "storage/verbs.h"

const struct summed_kind trash_file = {"hvcluster-trash ", 1, false};

void *trash_file_read(const char *name, const ProtobufCMessageDescriptor *type)
{
	ProtobufCBinaryData bytes = small_file_read(name, NULL);
	void *message = summed_unpack(&trash_file, type, bytes);

	free(bytes.data);
	return message;
}

bool trash_file_write(const char *name, const ProtobufCMessage *message, uint64_t version)
{
	size_t len;
	_cleanup_free_ void *data = summed_pack(&trash_file, message, &len);

	return small_file_write(name, data, len, version);
}

static const struct trash_verbs *at(const char *place)
{
	return verbs_at(place)->trash;
}

char *trash_place_for(const char *name, char *const *places, size_t count)
{
	return at(name)->place_for(name, places, count);
}

bool trash_describe(Hv__TrashItem *item)
{
	return at(item->name)->describe(item);
}

struct space trash_space(const char *place)
{
	_cleanup_free_ char *any = path_join(place, TRASH_IMAGE);

	return volume_space(any);
}

struct trash_traits trash_traits_at(const char *place)
{
	return at(place)->traits;
}

/* ---- parts */

static bool items_are_valid(const Hv__TrashPart *part)
{
	for (size_t i = 0; i < part->n_items; i++) {
		size_t steps = 0;

		for (size_t n = i + 1; n; n = part->items[n - 1]->base_item)
			if (n > part->n_items || steps++ == part->n_items)
				return false;
		if (!strchr(part->items[i]->name, '/'))
			return false;
	}
	return part->n_items;
}

static void mark_if_unreadable(Hv__TrashPart *part)
{
	Hv__TrashEntry *e = part->entry;

	if (hv_name_valid(e->vm) && hv_uuid_valid(e->uuid) && items_are_valid(part) &&
	    texts_have(e->places, e->n_places, part->place))
		return;
	while (part->n_items)
		message_freep(&part->items[--part->n_items]);
	while (e->n_places)
		free(e->places[--e->n_places]);
	MESSAGE_APPEND(e, places, hv_xstrdup(part->place));
	if (!hv_name_valid(e->vm) || !hv_uuid_valid(e->uuid)) {
		message_set(&e->vm, "unknown");
		message_set(&e->uuid, "00000000-0000-0000-0000-000000000000");
	}
	message_set(&e->problem, "its description is damaged, of a later release, or was written "
				 "where the storage has another path");
}

static int oldest_first(const void *a, const void *b)
{
	const Hv__TrashPart *x = *(Hv__TrashPart *const *)a, *y = *(Hv__TrashPart *const *)b;

	if (x->since_ms != y->since_ms)
		return x->since_ms < y->since_ms ? -1 : 1;
	return strcmp(x->entry->id, y->entry->id);
}

/* A volume on a LUN shrinks in the trash, and its deletion then frees less than its part has noted. */
static void measure_anew(Hv__TrashPart *part)
{
	part->bytes = 0;
	for (size_t i = 0; i < part->n_items; i++) {
		const bool counts =
		    part->items[i]->wanted && strcmp(part->items[i]->place, part->place) == 0;
		_cleanup_free_ char *name = counts ? trash_name(part, i) : NULL;
		Hv__TrashItem now = HV__TRASH_ITEM__INIT;

		now.name = name;
		if (name && trash_describe(&now))
			part->bytes += now.used_bytes;
	}
}

static Hv__TrashParts *list(const char *place, const char *id)
{
	Hv__TrashParts *all = at(place)->list(place, id);

	for (size_t i = 0; i < all->n_parts; i++) {
		message_set(&all->parts[i]->place, place);
		mark_if_unreadable(all->parts[i]);
		if (guest_path_differs(place) && all->parts[i]->n_items &&
		    all->parts[i]->state == TRASH_STATE(KEPT))
			measure_anew(all->parts[i]);
	}
	if (all->n_parts)
		qsort(all->parts, all->n_parts, sizeof(void *), oldest_first);
	return all;
}

Hv__TrashParts *trash_list(const char *place)
{
	return list(place, NULL);
}

Hv__TrashPart *trash_find(const char *place, const char *id)
{
	_cleanup_message_ Hv__TrashParts *all = list(place, id);

	for (size_t i = 0; i < all->n_parts; i++)
		if (strcmp(all->parts[i]->entry->id, id) == 0)
			return message_copy(&all->parts[i]->base);
	return NULL;
}

void trash_add(const Hv__TrashPart *part, const Hv__TrashRecord *record)
{
	at(part->place)->add(part, record);
}

Hv__TrashRecord *trash_record(const Hv__TrashPart *part)
{
	_cleanup_free_ char *name = at(part->place)->record_name(part);
	Hv__TrashRecord *record = trash_file_read(name, &hv__trash_record__descriptor);

	if (!record)
		fail(HV_CORRUPT,
		     "%s is damaged, gone, or of a later release. The disks lie beside it, and can "
		     "be moved out by hand",
		     name);
	return record;
}

bool trash_mark(Hv__TrashPart *part, Hv__TrashPart__State state, uint64_t since_ms)
{
	Hv__TrashPart after = *part;

	after.state = state;
	after.since_ms = since_ms;
	if (!at(part->place)->mark(part, &after))
		return false;
	*part = after;
	return true;
}

void trash_clear(const Hv__TrashPart *part)
{
	hv_assert(part->state == TRASH_STATE(GONE));
	at(part->place)->clear(part);
}

void trash_forget(const Hv__TrashPart *part)
{
	hv_assert(part->state == TRASH_STATE(GONE));
	at(part->place)->forget(part);
}

/* ---- items */

char *trash_name(const Hv__TrashPart *part, size_t item)
{
	return at(part->items[item]->place)->item_name(part->entry->id, part->items[item], item);
}

bool trash_name_exists(const char *name, bool small)
{
	return small ? small_file_exists(name) : at(name)->exists(name);
}

bool trash_has(const Hv__TrashPart *part, size_t item)
{
	_cleanup_free_ char *name = *part->items[item]->place ? trash_name(part, item) : NULL;

	return name && trash_name_exists(name, part->items[item]->small);
}

bool trash_needs_base(const Hv__TrashPart *part, size_t item)
{
	const struct trash_verbs *kind = verbs_of(part->items[item]->name)->trash;

	return !kind->needs_base || kind->needs_base(part, item);
}

bool trash_base_is_unchanged(const Hv__TrashItem *base)
{
	return verbs_of(base->name)->trash->base_is_unchanged(base);
}

void volume_set_aside(const char *name, const Hv__TrashPart *part, size_t item)
{
	_cleanup_free_ char *aside = trash_name(part, item);

	at(name)->move(name, aside, part->items[item]->small);
}

void volume_bring_back(const Hv__TrashPart *part, size_t item, const char *name)
{
	_cleanup_free_ char *aside = trash_name(part, item);

	at(name)->move(aside, name, part->items[item]->small);
}

static const struct trash_verbs *with_snapshots(const char *name)
{
	if (!at(name)->take_snapshot)
		fail(HV_PROTOCOL, "the storage of %s takes no snapshots", name);
	return at(name);
}

char *trash_snapshot_name(const char *volume, const char *suffix)
{
	return hv_xasprintf("%s@%s%s", volume, with_snapshots(volume)->snapshot_prefix, suffix);
}

void trash_take_snapshot(const char *snapshot)
{
	with_snapshots(snapshot)->take_snapshot(snapshot);
}

void trash_copy_over(const Hv__TrashPart *part, size_t item, const char *volume)
{
	_cleanup_free_ char *aside = trash_name(part, item);

	if (!trash_has(part, item))
		fail(HV_NOT_FOUND, "%s is no longer in the trash", part->items[item]->name);
	with_snapshots(volume)->copy_over(aside, volume);
}
