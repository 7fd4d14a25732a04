/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Into the trash. An entry is *prepared* while the VM still has the definition and the firmware state that
 * belong to the disks. Its items may follow in later steps of the task.
 */
#include "hypervisor/vm_trash/vm_trash.h"

#include "base/file.h"
#include "base/plural.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/snapshots.h"
#include "proto/storage_kind.h"
#include "proto/text_digest.h"
#include "proto/volume_name.h"
#include "storage/volume.h"

#define ITEMS_MAX 1024

struct outcome {
	Hv__TrashPart *kept;
	char *lost; /* the gravest sentence about what is deleted */
};

static char *place_for(const Hv__TrashJob *job, const char *name)
{
	return trash_place_for(name, job->order->places, job->order->n_places);
}

/* ---- items */

static bool is_alone(const Hv__TrashJob *job, const char *name)
{
	return *name != '/' && strchr(name, '@') &&
	       strcmp(job->order->entry->kind, TRASH_REPLACED) == 0;
}

/* Returns its number, from 1; 0: it does not exist. */
static uint32_t add_item(const Hv__TrashJob *job, Hv__TrashPart *part, const char *name,
			 const char *format)
{
	size_t known = entry_item(part, name);
	_cleanup_message_ Hv__TrashItem *item = MESSAGE_NEW(trash_item);
	_cleanup_free_ char *place = NULL;

	if (known != TRASH_NO_ITEM)
		return (uint32_t)known + 1;
	message_set(&item->name, name);
	message_set(&item->format, format);
	if (part->n_items == ITEMS_MAX || !trash_describe(item))
		return 0;
	progress_advance();
	place = place_for(job, name);
	message_set(&item->place, place ? place : "");
	item->wanted = texts_have(job->prepared, job->n_prepared, name);
	item->alone = item->wanted && is_alone(job, name);
	item->unfilled = texts_have(job->order->unfilled, job->order->n_unfilled, name);
	MESSAGE_APPEND(part, items, steal_ptr(item));
	return (uint32_t)part->n_items;
}

/* A header may spell the path of one of the VM's own files differently. */
static const char *own_spelling(const Hv__TrashJob *job, const char *path)
{
	struct stat st, other;

	if (texts_have(job->prepared, job->n_prepared, path) || stat(path, &st) != 0)
		return path;
	for (size_t i = 0; i < job->n_prepared; i++)
		if (stat(job->prepared[i], &other) == 0 && other.st_dev == st.st_dev &&
		    other.st_ino == st.st_ino)
			return job->prepared[i];
	return path;
}

static bool lies_on(const Hv__TrashPart *part, uint32_t n, uint32_t base)
{
	while (n && n != base)
		n = part->items[n - 1]->base_item;
	return n;
}

/* The format is never probed: a guest can write any header into a raw disk. */
static void add_chain(const Hv__TrashJob *job, Hv__TrashPart *part, uint32_t n)
{
	Hv__TrashItem *item = n ? part->items[n - 1] : NULL;
	char format[IMAGE_FORMAT_SIZE];
	_cleanup_free_ char *base = NULL;
	_cleanup_close_ int fd = -1;
	uint32_t below;
	struct stat st;

	if (!item || item->base_item || strcmp(item->format, "qcow2") != 0 ||
	    stat(item->name, &st) != 0)
		return;
	fd = image_open(item->name, &st);
	if (fd < 0)
		fail_errno("read", item->name);
	image_size(fd, &item->disk_bytes);
	base = image_base_is_remote(fd) ? NULL : image_base(fd, item->name);
	image_base_format(fd, format);
	below = base ? add_item(job, part, own_spelling(job, base), *format ? format : "qcow2") : 0;
	if (lies_on(part, below, n))
		return;
	item->base_item = below;
	add_chain(job, part, below);
}

/* In a storage without folders, the base of a snapshot's or a thin clone's volume. */
static void add_parent(const Hv__TrashJob *job, Hv__TrashPart *part, uint32_t n, xmlNodePtr disk)
{
	xmlNodePtr note = bases_next(disk, NULL);
	_cleanup_free_ char *parent = strchr(part->items[n - 1]->name, '@') ? disk_volume(disk)
				      : note ? volume_name_of_stored(bases_source(note))
					     : NULL;
	uint32_t below =
	    parent && storage_keeps_files(parent) ? add_item(job, part, parent, "raw") : 0;

	if (!lies_on(part, below, n))
		part->items[n - 1]->base_item = below;
}

static void add_disk(const Hv__TrashJob *job, Hv__TrashPart *part, xmlNodePtr disk)
{
	_cleanup_free_ char *name = disk_path(disk);
	const char *format = tree_get(disk, "driver", "type");

	for (size_t i = 0; *name && i < job->n_prepared; i++) {
		const char *rest = text_after(job->prepared[i], name);
		uint32_t n = rest && !is_alone(job, job->prepared[i]) &&
				     (!*rest || (*rest == '@' && *name != '/'))
				 ? add_item(job, part, job->prepared[i], *format ? format : "raw")
				 : 0;

		if (!n)
			continue;
		if (disk_is_own(disk))
			MESSAGE_APPEND(part->entry, disks, hv_xstrdup(device_key(disk)));
		if (*name == '/')
			add_chain(job, part, n);
		else
			add_parent(job, part, n, disk);
		return;
	}
}

static void add_items(const Hv__TrashJob *job, Hv__TrashPart *part, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(xml);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		add_disk(job, part, disk);
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface")
		MESSAGE_APPEND(part->entry, macs, hv_xstrdup(device_key(nic)));
	for (size_t i = 0; i < job->order->n_overlays; i++)
		if (texts_have(job->prepared, job->n_prepared, job->order->overlays[i]))
			add_chain(job, part, add_item(job, part, job->order->overlays[i], "qcow2"));
	for (size_t i = 0; i < job->n_prepared; i++)
		add_item(job, part, job->prepared[i], "");
	for (size_t i = 0; i < part->n_items; i++) {
		const Hv__TrashItem *item = part->items[i];
		Hv__TrashEntry *e = part->entry;

		if (item->wanted && *item->place &&
		    !texts_have(e->places, e->n_places, item->place))
			MESSAGE_APPEND(e, places, hv_xstrdup(item->place));
	}
}

/* ---- the record */

/* A damaged state is left out, since it must not hold up the command. */
static Hv__FirmwareState *sound_state(const char *path)
{
	_cleanup_free_ char *place = *path ? firmware_state_place(path) : NULL;

	return place && firmware_state_is_sound(place) ? firmware_state_read(path) : NULL;
}

static bool is_damaged(const char *path)
{
	_cleanup_free_ char *place = *path ? firmware_state_place(path) : NULL;

	return place && small_file_exists(place) && !firmware_state_is_sound(place);
}

static bool lacks_firmware(const Hv__TrashRecord *record)
{
	_cleanup_message_ Hv__FirmwareFiles *files =
	    firmware_files(record->xml, strlen(record->xml));

	return files && is_damaged(files->copy);
}

/* The files of a copy's host are not the copy's. */
static Hv__FirmwareState *firmware_of(const Hv__TrashJob *job, const char *xml)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));
	_cleanup_message_ Hv__FirmwareState *state = files ? sound_state(files->copy) : NULL;
	ProtobufCBinaryData nvram = {0};

	if (!files)
		return NULL;
	if (!is_damaged(files->copy) && strcmp(job->order->entry->kind, TRASH_COPY) != 0)
		return firmware_latest(xml, job->state_dir);
	if (!state)
		state = MESSAGE_NEW(firmware_state);
	if (!files->nvram_local && *files->nvram == '/')
		nvram = file_get(files->nvram);
	if (nvram.len)
		firmware_part_set(state, HV__FIRMWARE_PART__KIND__NVRAM, nvram);
	free(nvram.data);
	return steal_ptr(state);
}

static void read_snapshot(const Hv__TrashJob *job, Hv__TrashRecord *record)
{
	_cleanup_message_ Hv__SnapshotDefinition *file = MESSAGE_NEW(snapshot_definition);
	_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, job->definition_file);
	_cleanup_free_ char *hash = NULL;

	message_set(&file->path, job->definition_file);
	snapshot_read_definition(file);
	hash = text_digest(file->xml);
	if (strcmp(hash, job->definition_hash) != 0)
		fail(HV_CORRUPT, "%s was changed", file->path);
	message_set(&record->xml, file->xml);
	record->firmware = sound_state(firmware);
}

static Hv__TrashRecord *record_of(const Hv__TrashJob *job)
{
	Hv__TrashRecord *record = message_copy(&job->order->record->base);

	if (*job->definition_file) {
		read_snapshot(job, record);
		return record;
	}
	message_set(&record->xml, job->xml);
	if (strcmp(job->order->entry->kind, TRASH_DISK) != 0)
		record->firmware = firmware_of(job, job->xml);
	return record;
}

/* ---- preparing */

/* This task's own part, or else the VM's latest one that has the item: a fill may get another operation. */
static Hv__TrashPart *part_with(const Hv__TrashJob *job, const char *place, const char *name)
{
	const Hv__TrashEntry *e = job->order->entry;
	Hv__TrashPart *own = trash_find(place, e->id);
	_cleanup_message_ Hv__TrashParts *all =
	    !own && !job->n_prepared && strcmp(e->kind, TRASH_REPLACED) == 0 ? trash_list(place)
									     : NULL;

	for (size_t i = all ? all->n_parts : 0; !own && i-- > 0;)
		if (strcmp(all->parts[i]->entry->uuid, e->uuid) == 0 &&
		    entry_is(all->parts[i], e->kind) &&
		    entry_item(all->parts[i], name) != TRASH_NO_ITEM)
			own = message_copy(&all->parts[i]->base);
	return own;
}

/* A part of this task into which something was moved already; or NULL. The VM's folder may be gone by now. */
static Hv__TrashPart *begun_part(const Hv__TrashJob *job)
{
	_cleanup_message_ Hv__TrashEntry *seen = MESSAGE_NEW(trash_entry);

	for (size_t i = 0; i < job->n_prepared; i++) {
		_cleanup_free_ char *place = place_for(job, job->prepared[i]);
		_cleanup_message_ Hv__TrashPart *part = NULL;

		if (!place || texts_have(seen->places, seen->n_places, place))
			continue;
		part = trash_find(place, job->order->entry->id);
		MESSAGE_APPEND(seen, places, steal_ptr(place));
		if (part && part->state != TRASH_STATE(PREPARED))
			return steal_ptr(part);
	}
	return NULL;
}

/* For items that follow in later steps, there may be room by then. */
static void prepare(const Hv__TrashJob *job, struct outcome *o)
{
	_cleanup_message_ Hv__TrashPart *part = MESSAGE_NEW(trash_part);
	_cleanup_message_ Hv__TrashRecord *record = record_of(job);

	part->entry = message_copy(&job->order->entry->base);
	part->days = job->order->days;
	part->state = TRASH_STATE(PREPARED);
	part->since_ms = entry_now_ms(job);
	add_items(job, part, record->xml);
	if (job->files && job->files->n_more_files)
		o->lost = hv_xstrdup("its saved memory is deleted");
	if (job->files && lacks_firmware(record))
		text_set(&o->lost, "its UEFI settings or TPM state are damaged, and are deleted");
	for (size_t i = 0; i < part->entry->n_places; i++) {
		message_set(&part->place, part->entry->places[i]);
		part->bytes = 0;
		for (size_t k = 0; k < part->n_items; k++)
			if (part->items[k]->wanted &&
			    strcmp(part->items[k]->place, part->place) == 0)
				part->bytes += part->items[k]->used_bytes;
		if (!trash_make_room(job, part->place) &&
		    (job->n_names || !room_fits(trash_space(part->place), 0, ROOM_SCRATCH)))
			continue;
		entry_watch_until(job, part->place, part->since_ms + 1);
		trash_add(part, record);
	}
}

/* ---- setting aside */

/* The caller's own deletion follows, so whatever stays here without a word would be lost. */
static void miss(const Hv__TrashJob *job, const char *name, const char *place, bool given_up,
		 struct outcome *o)
{
	Hv__TrashItem item = HV__TRASH_ITEM__INIT;

	item.name = (char *)name;
	if (!trash_describe(&item))
		return;
	if (place && !given_up && trash_make_room(job, place))
		fail(HV_IO, "the trash has no entry for %s", name);
	free(o->lost);
	o->lost = place ? hv_xasprintf("the data in %s is deleted, because the storage is too "
				       "full for the trash",
				       place)
			: hv_xasprintf("%s is deleted, because only the cluster's own Ceph "
				       "storages have a trash, and a revert needs layering",
				       name);
}

/* Once an earlier step has deleted a disk for lack of room, its bases are of no use. */
static bool was_given_up(const Hv__TrashJob *job, const Hv__TrashPart *part)
{
	bool waits = part->state == TRASH_STATE(PREPARED) && !job->n_prepared;

	for (size_t i = 0; waits && i < part->n_items; i++) {
		const Hv__TrashItem *item = part->items[i];

		if (item->wanted && *item->format && strcmp(item->place, part->place) == 0 &&
		    !trash_name_exists(item->name, false))
			return true;
	}
	return part->state == TRASH_STATE(GONE) || (waits && !trash_make_room(job, part->place));
}

static bool is_prepared_at(const Hv__TrashJob *job, const char *place, const char *name)
{
	_cleanup_message_ Hv__TrashPart *part = part_with(job, place, name);
	size_t item = part ? entry_item(part, name) : TRASH_NO_ITEM;

	return item != TRASH_NO_ITEM && strcmp(part->items[item]->place, place) == 0;
}

/* Automatic storages come and go with a VM's files, so an earlier step may have chosen another place. */
static char *prepared_place(const Hv__TrashJob *job, const char *name)
{
	const Hv__TrashOrder *order = job->order;
	_cleanup_free_ char *now = place_for(job, name), *own = NULL;

	if (*name != '/' || job->n_prepared || is_prepared_at(job, now, name))
		return steal_ptr(now);
	for (size_t i = 0; i < order->n_places; i++)
		if (storage_lies_in(name, order->places[i]) &&
		    is_prepared_at(job, order->places[i], name))
			return hv_xstrdup(order->places[i]);
	own = trash_place_for(name, NULL, 0);
	return is_prepared_at(job, own, name) ? steal_ptr(own) : steal_ptr(now);
}

/* A snapshot would have gone with its volume, so it is not deleted if that has stayed. */
static void keep_with_volume(const Hv__TrashJob *job, const char *snapshot)
{
	_cleanup_free_ char *name = volume_name_without_snapshot(snapshot);
	_cleanup_free_ char *place = place_for(job, name);
	_cleanup_message_ Hv__TrashPart *part = place ? part_with(job, place, name) : NULL;
	size_t item = part ? entry_item(part, name) : TRASH_NO_ITEM;

	if (item != TRASH_NO_ITEM && part->items[item]->wanted && part->state == TRASH_STATE(KEPT))
		fail(HV_REFUSED, "%s stays with its image", snapshot);
}

/* An image with foreign snapshots or clones would stay in the trash for good. */
static void check_may_go(const Hv__TrashItem *item)
{
	volume_check_unused(item->name);
	if (!item->small)
		volume_check_removable(item->name);
}

static void put_one(const Hv__TrashJob *job, const char *name, struct outcome *o)
{
	_cleanup_free_ char *place = prepared_place(job, name);
	_cleanup_message_ Hv__TrashPart *part = place ? part_with(job, place, name) : NULL;
	size_t item = part ? entry_item(part, name) : TRASH_NO_ITEM;
	bool given_up = part && was_given_up(job, part);
	bool reverts = strcmp(job->order->entry->kind, TRASH_REVERTED) == 0;

	/* A revert also clears away what earlier tasks have left. */
	if (reverts && item == TRASH_NO_ITEM && !texts_have(job->prepared, job->n_prepared, name))
		return;
	if (item == TRASH_NO_ITEM && is_alone(job, name)) {
		keep_with_volume(job, name); /* else the image lacks layering */
		return;
	}
	if (item != TRASH_NO_ITEM && entry_is(part, TRASH_DISK))
		check_may_go(part->items[item]);
	/* A removal finds its own part held after a crash within trash_put_undo(). */
	if (item != TRASH_NO_ITEM &&
	    (part->state == TRASH_STATE(PREPARED)
		 ? !given_up
		 : part->state == TRASH_STATE(HELD) && entry_is(part, TRASH_VM)))
		trash_mark(part, TRASH_STATE(KEPT), entry_now_ms(job));
	if (item != TRASH_NO_ITEM && part->state == TRASH_STATE(KEPT))
		entry_watch_until(job, place, entry_expires_ms(part));
	/* The entry is kept even if its only disk stays: it has the definition and the firmware state. */
	if (item != TRASH_NO_ITEM && !part->items[item]->alone && entry_is(part, TRASH_REPLACED))
		check_may_go(part->items[item]);
	if (item == TRASH_NO_ITEM || part->state != TRASH_STATE(KEPT)) {
		miss(job, name, place, given_up, o);
		return;
	}
	volume_set_aside(name, part, item);
	if (part->items[item]->unfilled && !o->lost)
		o->lost = hv_xstrdup("the disks that were still being filled cannot come back");
	progress_advance();
	if (!o->kept)
		o->kept = steal_ptr(part);
}

static const char *subject_of(const Hv__TrashPart *part)
{
	if (entry_is(part, TRASH_VM))
		return "the VM";
	if (entry_is(part, TRASH_DISK))
		return "the disk";
	return entry_is(part, TRASH_COPY) ? "the data" : "the former state";
}

static void tell_way_back(const Hv__TrashJob *job, const Hv__TrashPart *part, struct buffer *said)
{
	bool is_state = entry_is(part, TRASH_REPLACED) || entry_is(part, TRASH_REVERTED);

	if (is_state && job->order->undoes)
		buffer_printf(said,
			      "'hvcluster trash restore %s --swap' undoes this; without --swap it "
			      "comes back as a new VM",
			      part->entry->id);
	else
		buffer_printf(said, "'hvcluster trash restore %s' brings it back", part->entry->id);
	if (entry_is(part, TRASH_VM) && part->entry->was_running && job->order->undoes)
		buffer_printf(said, ", and with --start it runs again");
}

char *trash_put(const Hv__TrashJob *job)
{
	struct outcome o = {.kept = begun_part(job)};
	_cleanup_buffer_ struct buffer said = {0};

	if (job->n_prepared && !o.kept &&
	    (!*job->definition_file || small_file_exists(job->definition_file)))
		prepare(job, &o);
	for (size_t i = 0; i < job->n_names; i++)
		/* Most snapshots have gone with their volume. */
		if (!is_alone(job, job->names[i]) || trash_name_exists(job->names[i], false))
			put_one(job, job->names[i], &o);
	if (o.lost)
		buffer_printf(&said, "%s", o.lost);
	if (o.kept && o.kept->state == TRASH_STATE(KEPT)) {
		buffer_join(&said, "; ", "%s is in the trash for %u day%s: ",
			    o.lost ? "the rest" : subject_of(o.kept), o.kept->days,
			    plural(o.kept->days));
		tell_way_back(job, o.kept, &said);
		if (entry_is(o.kept, TRASH_COPY))
			entry_tell(job, o.kept, "set aside", false, o.kept->entry->cause);
	}
	free(o.lost);
	message_freep(&o.kept);
	return buffer_take(&said);
}

void trash_put_undo(const Hv__TrashJob *job)
{
	for (Hv__TrashPart *part; (part = begun_part(job)); message_freep(&part)) {
		if (part->state == TRASH_STATE(GONE) || !part->n_items ||
		    !trash_mark(part, TRASH_STATE(HELD), part->since_ms))
			fail(HV_IO, "%s was too full to keep them", part->place);
		for (size_t i = 0; i < part->n_items; i++)
			if (part->items[i]->wanted &&
			    strcmp(part->items[i]->place, part->place) == 0)
				volume_bring_back(part, i, part->items[i]->name);
		trash_drop(job, part);
	}
}

/* ---- a swap */

/* Only the copy of the firmware state is not set aside: the record has it. */
static void check_kept(const Hv__TrashJob *job, const char *name)
{
	Hv__TrashItem item = HV__TRASH_ITEM__INIT;
	_cleanup_free_ char *place = NULL;

	item.name = (char *)name;
	if (text_ends(name, FIRMWARE_SUFFIX) || !trash_describe(&item))
		return;
	place = place_for(job, name);
	if (!place)
		fail(HV_REFUSED, "%s cannot go to a trash, and would be lost: leave out --swap",
		     name);
	if (!is_prepared_at(job, place, name) || !trash_make_room(job, place))
		fail(HV_NO_CAPACITY,
		     "%s is too full to keep the present state in its trash: make room there",
		     place);
}

void trash_keep(const Hv__TrashJob *job)
{
	struct outcome o = {0};

	if (!job->n_prepared)
		return;
	for (size_t i = 0; i < job->n_prepared; i++)
		if (*job->prepared[i] != '/' && strchr(job->prepared[i], '@') &&
		    !is_alone(job, job->prepared[i]))
			trash_take_snapshot(job->prepared[i]);
	prepare(job, &o);
	free(o.lost);
	for (size_t i = 0; i < job->n_prepared; i++)
		check_kept(job, job->prepared[i]);
}
