/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Out of the trash: the steps of the task "untrash" and of a swap. The entry is held until the VM has its state. */
#include "hypervisor/vm_trash/vm_trash.h"

#include "base/file.h"
#include "hypervisor/storage/image.h"
#include "proto/storage_kind.h"
#include "proto/volume_name.h"
#include "storage/copy.h"
#include "storage/qemu_img.h"

struct taking {
	const Hv__TrashJob *job;
	Hv__TrashReturn *back;
	Hv__TrashParts *all; /* those that are left */
	const char *uuid;
	bool swaps; /* the job's XML is that of the present state until trash_install() */
};

static void taking_done(struct taking *t)
{
	message_freep(&t->back);
	message_freep(&t->all);
}

static struct taking taking_of(const Hv__TrashJob *job)
{
	struct taking t = {.job = job, .all = MESSAGE_NEW(trash_parts)};

	t.back = job->files ? message_unpack(&hv__trash_return__descriptor, job->files->from_trash)
			    : NULL;
	if (!t.back || !t.back->n_places)
		fail(HV_PROTOCOL, "the plan is incomplete");
	t.swaps = job->files->replacement;
	t.uuid = *t.back->new_uuid ? t.back->new_uuid : t.back->uuid;
	for (size_t i = 0; i < t.back->n_places; i++) {
		_cleanup_message_ Hv__TrashPart *part = trash_find(t.back->places[i], t.back->id);
		_cleanup_free_ char *folder = path_join(t.back->places[i], TRASH_FOLDER);
		bool fits = part && part->state != TRASH_STATE(GONE);

		if (!part && *folder == '/' && !file_exists(folder))
			fail(HV_IO, "%s is missing: is its storage mounted?", folder);
		for (size_t k = 0; fits && k < t.back->n_moves; k++)
			fits = entry_item(part, t.back->moves[k]->from) == t.back->moves[k]->item;
		if (fits)
			MESSAGE_APPEND(t.all, parts, steal_ptr(part));
	}
	return t;
}

static void hold(Hv__TrashPart *part)
{
	if (part->state != TRASH_STATE(HELD) &&
	    !trash_mark(part, TRASH_STATE(HELD), part->since_ms))
		fail(HV_NOT_FOUND, "the entry was deleted meanwhile: see 'hvcluster events'");
}

/* ---- files */

static void make_home(const char *name, const char *uuid)
{
	_cleanup_free_ char *folder = path_parent(name);

	if (*folder == '/' && storage_is_vm_folder(folder) && !file_exists(folder))
		folder_begin(folder, uuid);
	else if (*folder == '/' && storage_is_vm_folder(folder) && folder_is_empty(folder))
		folder_mark(folder, uuid, true);
}

static void tidy_home(const char *name, const char *uuid)
{
	_cleanup_free_ char *folder = path_parent(name);

	if (*folder == '/')
		folder_tidy(folder, uuid);
}

/* A header that is right stays untouched, because other entries go by the file's date. */
static void link_to(const char *overlay, const char *base, const char *format)
{
	_cleanup_free_ char *named = NULL;
	_cleanup_close_ int fd = -1;
	struct stat a, b;

	if (stat(overlay, &a) != 0 || (fd = image_open(overlay, &a)) < 0)
		fail_errno("read", overlay);
	named = image_base(fd, overlay);
	if (named && stat(named, &a) == 0 && stat(base, &b) == 0 && a.st_dev == b.st_dev &&
	    a.st_ino == b.st_ino)
		return;
	finish_program(qemu_img_rebase(overlay, base, format, true), overlay);
}

/* Where an item lies once all moves are done. */
static char *final_name(const struct taking *t, size_t item)
{
	const Hv__TrashPart *part = t->all->parts[0];

	for (size_t i = 0; i < t->back->n_moves; i++)
		if (t->back->moves[i]->item == item && !t->back->moves[i]->copies)
			return hv_xstrdup(move_target(t->back->moves[i]));
	return trash_has(part, item) ? trash_name(part, item) : hv_xstrdup(part->items[item]->name);
}

static void relink(const struct taking *t, size_t item)
{
	const Hv__TrashPart *part = t->all->parts[0];
	size_t base = *part->items[item]->name == '/' ? part->items[item]->base_item : 0;
	_cleanup_free_ char *overlay = base ? final_name(t, item) : NULL;
	_cleanup_free_ char *below = base ? final_name(t, base - 1) : NULL;

	if (!base)
		return;
	link_to(overlay, below, part->items[base - 1]->format);
	if (trash_has(part, base - 1))
		relink(t, base - 1);
}

static void copy(const struct taking *t, const Hv__TrashMove *move)
{
	const Hv__TrashPart *part = t->all->parts[0];
	_cleanup_free_ char *from = trash_name(part, move->item);
	_cleanup_free_ char *xml =
	    *move->hash ? definition_of_snapshot_item(part, move->item, t->back) : NULL;

	if (xml)
		small_file_write(move_target(move), xml, strlen(xml), 0);
	else
		volume_copy((struct volume){from, part->items[move->item]->format},
			    volume_for_disk(move_target(move)), (struct copy_options){0});
}

static void bring_back(const Hv__TrashPart *part, const Hv__TrashMove *move)
{
	volume_bring_back(part, move->item, move_target(move));
	if (!trash_name_exists(move_target(move), part->items[move->item]->small))
		fail(HV_NOT_FOUND, "%s is no longer in the trash", move->from);
	progress_advance();
}

/* ---- firmware */

static void put_firmware(const struct taking *t, const Hv__FirmwareState *kept)
{
	_cleanup_message_ Hv__FirmwareFiles *files =
	    firmware_files(t->job->xml, strlen(t->job->xml));
	_cleanup_message_ Hv__FirmwareState *state = MESSAGE_NEW(firmware_state);

	FIRMWARE_EACH (kind) {
		const Hv__FirmwarePart *part = firmware_part(kept, kind);
		_cleanup_free_ char *path =
		    files && part && part->data.len ? firmware_path(files, kind) : NULL;

		if (path && *files->copy)
			firmware_part_set(state, kind, part->data);
		if (!path || firmware_is_local(files, kind) || file_exists(path))
			continue;
		make_home(path, t->uuid);
		file_put(path, part->data.data, part->data.len, NULL);
	}
	if (files && state->n_parts)
		firmware_state_write(files->copy, state);
}

static void undo_firmware(const struct taking *t, const Hv__FirmwareState *kept)
{
	_cleanup_message_ Hv__FirmwareFiles *files =
	    firmware_files(t->job->xml, strlen(t->job->xml));
	const Hv__FirmwarePart *nvram = firmware_part(kept, HV__FIRMWARE_PART__KIND__NVRAM);
	ProtobufCBinaryData found;

	if (files && *files->copy)
		firmware_state_delete(files->copy);
	if (!files || !nvram || files->nvram_local || !*files->nvram)
		return;
	found = file_get(files->nvram);
	if (firmware_same(found, nvram->data))
		file_delete(files->nvram, DELETE_COPIED);
	free(found.data);
	tidy_home(files->nvram, t->uuid);
}

/* ---- steps */

/* The bases of a disk that was renamed are checked where they are not the entry's own. */
static void check_bases(const struct taking *t)
{
	_cleanup_message_ Hv__TrashPart *part = message_copy(&t->all->parts[0]->base);
	_cleanup_free_ char *problem = NULL;

	for (size_t i = 0; i < t->back->n_moves; i++)
		for (size_t k = 0; k < part->n_items; k++)
			if (part->items[k]->base_item == t->back->moves[i]->item + 1)
				part->items[k]->base_item = 0;
	problem = bases_problem(bases_check(part, NULL, 0));
	if (problem)
		fail(HV_REFUSED, "%s", problem);
}

static void check_whole(const struct taking *t)
{
	if (t->all->n_parts != t->back->n_places)
		fail(HV_NOT_FOUND, "the entry was deleted meanwhile: see 'hvcluster events'");
}

void trash_take(const Hv__TrashJob *job)
{
	_cleanup_(taking_done) struct taking t = taking_of(job);
	_cleanup_message_ Hv__TrashRecord *record = NULL;
	Hv__TrashMove *const *moves = t.back->moves;

	check_whole(&t);
	record = trash_record(t.all->parts[0]);
	for (size_t i = 0; i < t.all->n_parts; i++)
		hold(t.all->parts[i]);
	check_bases(&t);
	for (size_t i = 0; i < t.back->n_moves; i++)
		make_home(move_target(moves[i]), t.uuid);
	for (size_t i = 0; i < t.back->n_moves; i++)
		if (!moves[i]->copies && !moves[i]->overwrites)
			bring_back(t.all->parts[0], moves[i]);
	for (size_t i = 0; i < t.back->n_moves; i++) {
		progress_part(i, t.back->n_moves);
		relink(&t, moves[i]->item);
		if (moves[i]->copies)
			copy(&t, moves[i]);
	}
	check_bases(&t); /* a merge may have run beside a copy */
	if (!t.swaps)
		put_firmware(&t, record->firmware);
}

void trash_install(const Hv__TrashJob *job)
{
	_cleanup_(taking_done) struct taking t = taking_of(job);
	_cleanup_message_ Hv__FirmwareJob *firmware = MESSAGE_NEW(firmware_job);
	_cleanup_message_ Hv__TrashRecord *record = NULL;

	check_whole(&t);
	record = trash_record(t.all->parts[0]);
	for (size_t i = 0; i < t.back->n_moves; i++) {
		const Hv__TrashMove *move = t.back->moves[i];
		_cleanup_free_ char *volume = volume_name_without_snapshot(move->from);

		progress_part(i, t.back->n_moves);
		if (move->overwrites)
			trash_copy_over(t.all->parts[0], move->item, volume);
	}
	firmware->files = record->firmware ? firmware_files(job->xml, strlen(job->xml)) : NULL;
	if (!firmware->files)
		return;
	message_set(&firmware->state_dir, job->state_dir);
	if (!firmware->files->nvram_local)
		make_home(firmware->files->nvram, t.uuid);
	firmware_go_back(firmware, record->firmware);
}

/* A file at the target is somebody else's for as long as the trash has the item. */
static void undo_move(const Hv__TrashPart *part, const Hv__TrashMove *move)
{
	if (move->overwrites)
		return;
	if (*move->hash)
		small_file_delete(move_target(move));
	else if (move->copies)
		volume_discard(move_target(move), DELETE_SCRATCH);
	else if (!trash_has(part, move->item))
		volume_set_aside(move_target(move), part, move->item);
}

/* Those that trash_keep() may have taken of the present state. */
static void undo_snapshots(const struct taking *t)
{
	const Hv__Replacement *r = t->job->files->replacement;

	for (size_t i = 0; strcmp(t->back->kind, TRASH_REVERTED) == 0 && i < r->n_old_files; i++)
		if (*r->old_files[i] != '/' && strchr(r->old_files[i], '@'))
			volume_remove(r->old_files[i], DELETE_SCRATCH);
}

void trash_take_undo(const Hv__TrashJob *job)
{
	_cleanup_(taking_done) struct taking t = taking_of(job);
	bool all_held = t.all->n_parts == t.back->n_places;

	for (size_t i = 0; i < t.all->n_parts; i++)
		all_held &= t.all->parts[i]->state == TRASH_STATE(HELD);
	if (all_held) { /* else nothing was moved, or all is undone */
		_cleanup_message_ Hv__TrashRecord *record = trash_record(t.all->parts[0]);

		if (t.swaps)
			undo_snapshots(&t);
		else
			undo_firmware(&t, record->firmware);
		for (size_t i = 0; i < t.back->n_moves; i++) {
			undo_move(t.all->parts[0], t.back->moves[i]);
			tidy_home(move_target(t.back->moves[i]), t.uuid);
		}
	}
	for (size_t i = 0; i < t.all->n_parts; i++)
		if (t.all->parts[i]->state == TRASH_STATE(HELD))
			trash_mark(t.all->parts[i], TRASH_STATE(KEPT), t.all->parts[i]->since_ms);
}

void trash_take_end(const Hv__TrashJob *job)
{
	_cleanup_(taking_done) struct taking t = taking_of(job);

	for (size_t i = 0; i < t.all->n_parts; i++)
		trash_drop(job, t.all->parts[i]);
}

/* ---- one disk */

Hv__TrashDisk *trash_put_back(const Hv__TrashJob *job)
{
	_cleanup_message_ Hv__TrashPart *part = trash_asked(job);
	_cleanup_message_ Hv__TrashRecord *record = trash_record(part);
	_cleanup_doc_ xmlDocPtr doc = xml_read(record->xml);
	xmlNodePtr disk =
	    part->entry->n_disks == 1 ? device_find(doc, part->entry->disks[0]) : NULL;
	size_t item =
	    disk && entry_is(part, TRASH_DISK) ? entry_item_of_disk(part, disk) : TRASH_NO_ITEM;
	Hv__TrashMove move = HV__TRASH_MOVE__INIT;
	_cleanup_free_ char *folder = NULL;
	Hv__TrashDisk *back;

	if (item == TRASH_NO_ITEM)
		fail(HV_BAD_INPUT, "the entry is no single disk");
	move.item = (uint32_t)item;
	move.from = part->items[item]->name;
	back = MESSAGE_NEW(trash_disk);
	/* After an interrupted attempt the disk may be at either name already. */
	back->source = hv_xasprintf("%.*s%s-%s", (int)(path_base(move.from) - move.from), move.from,
				    part->entry->id, path_base(move.from));
	if (!trash_name_exists(trash_has(part, item) ? move.from : back->source, false))
		message_set(&back->source, move.from);
	if (part->state != TRASH_STATE(HELD) && !trash_has(part, item))
		fail(HV_NOT_FOUND, "%s is not in the trash", move.from);
	move.to = back->source;
	make_home(move.to, part->entry->uuid);
	folder = path_parent(move.to);
	if (*folder == '/' && !file_exists(folder))
		fail(HV_NOT_FOUND, "the disk's folder %s is gone: make it again, or use --as",
		     folder);
	hold(part);
	bring_back(part, &move);
	trash_drop(job, part);
	message_set(&back->target, device_key(disk));
	message_set(&back->bus, tree_get(disk, "target", "bus"));
	message_set(&back->format, part->items[item]->format);
	message_set(&back->former_xml, record->xml);
	return back;
}
