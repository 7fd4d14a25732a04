/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Plans an entry's way back, and changes nothing. A removed VM returns to its former paths if they are
 * free, and so does a swap (plan_swap.c); all else gets new ones.
 * Files are renamed, unless they lie on snapshots that stay behind.
 */
#include "hypervisor/vm_trash/planning.h"

#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/definition/media.h"
#include "hypervisor/definition/original_stamp.h"
#include "hypervisor/vm_files/original.h"
#include "proto/phrases.h"
#include "proto/storage_kind.h"
#include "proto/text_digest.h"
#include "proto/volume_name.h"

Hv__TrashPart *trash_asked(const Hv__TrashJob *job)
{
	const Hv__TrashQuery *q = job->query;
	Hv__TrashPart *part = q->n_ids == 1 ? trash_find(job->place, q->ids[0]) : NULL;
	const char *problem;

	if (!part || part->state == TRASH_STATE(GONE) || strcmp(part->entry->uuid, q->uuid) != 0)
		fail(HV_NOT_FOUND, "the entry is no longer in the trash");
	problem = *part->entry->problem ? part->entry->problem
					: bases_problem(bases_check(part, NULL, 0));
	if (problem)
		fail(HV_REFUSED, "entry %s cannot come back: %s", part->entry->id, problem);
	return part;
}

/* ---- what comes back */

static bool *find_present(const Hv__TrashPart *any, Hv__TrashReturn *back)
{
	bool *present = hv_xcalloc(any->n_items + 1, sizeof(*present));

	for (size_t i = 0; i < any->entry->n_places; i++) {
		_cleanup_message_ Hv__TrashPart *part =
		    trash_find(any->entry->places[i], any->entry->id);

		if (!part || part->n_items != any->n_items || part->state == TRASH_STATE(GONE))
			continue;
		MESSAGE_APPEND(back, places, hv_xstrdup(part->place));
		for (size_t k = 0; k < part->n_items; k++)
			present[k] |= strcmp(part->items[k]->place, part->place) == 0 &&
				      !part->items[k]->unfilled && trash_has(part, k);
	}
	return present;
}

/* The item that has this file of a snapshot. A storage's own snapshots go with their volume. */
static size_t holder_of(const Hv__TrashPart *part, const char *file)
{
	_cleanup_free_ char *name = hv_xstrndup(file, strcspn(file, *file == '/' ? "" : "@"));
	const size_t own = entry_item(part, file);

	return own != TRASH_NO_ITEM && part->items[own]->alone ? own : entry_item(part, name);
}

/* The entry lies on the VM's present snapshots, or beside them. */
static bool joins_snapshots(const struct planning *p)
{
	return p->now && !entry_is(p->part, TRASH_REPLACED);
}

/* An image with snapshots or clones that were made in its storage has never gone to the trash. */
static bool has_stayed(const struct planning *p, size_t n)
{
	const Hv__TrashItem *item = p->part->items[n];

	return !p->present[n] && *item->name != '/' && !item->unfilled &&
	       entry_is(p->part, TRASH_REPLACED) &&
	       texts_have(p->back->places, p->back->n_places, item->place) &&
	       trash_name_exists(item->name, false);
}

/* An image that has stayed still has the VM's snapshots, unless somebody has deleted them there. */
static void add_stayed_snapshots(struct planning *p)
{
	for (size_t i = 0; i < p->record->n_snapshot_files; i++) {
		const char *file = p->record->snapshot_files[i];
		size_t item = holder_of(p->part, file);

		if (item != TRASH_NO_ITEM && has_stayed(p, item) && trash_name_exists(file, false))
			MESSAGE_APPEND(p->back, staying, hv_xstrdup(file));
	}
}

static bool has_all_snapshots(const struct planning *p)
{
	for (size_t i = 0; i < p->record->n_snapshot_files; i++) {
		const char *file = p->record->snapshot_files[i];
		size_t item = holder_of(p->part, file);

		/* A new VM does not get the disk of a snapshot that is alone. */
		if ((item == TRASH_NO_ITEM || !p->present[item] ||
		     (p->part->items[item]->alone && !p->now)) &&
		    !texts_have(p->back->staying, p->back->n_staying, file))
			return false;
	}
	return p->record->n_snapshot_files && !joins_snapshots(p);
}

static bool is_of_snapshot(const struct planning *p, size_t item)
{
	const char *name = p->part->items[item]->name;

	for (size_t i = 0; i < p->record->n_snapshot_files; i++) {
		const char *rest = text_after(name, p->record->snapshot_files[i]);

		if (holder_of(p->part, p->record->snapshot_files[i]) == item ||
		    (rest && (!*rest || strcmp(rest, FIRMWARE_SUFFIX) == 0)))
			return true;
	}
	return false;
}

/* A snapshot file that the entry was made for is missing; its storage may only be away. */
static bool lacks_snapshot_file(const struct planning *p)
{
	for (size_t i = 0; i < p->part->n_items; i++)
		if (p->part->items[i]->wanted && !p->present[i] && is_of_snapshot(p, i))
			return true;
	return false;
}

static bool needs_copy(const struct planning *p, size_t item)
{
	uint32_t base = p->part->items[item]->base_item;

	if (joins_snapshots(p))
		return false;
	return !p->with_snapshots && (entry_is(p->part, TRASH_REVERTED) ||
				      is_of_snapshot(p, item) || (base && p->present[base - 1]));
}

static const char *why_new_identity(const struct planning *p)
{
	if (p->now)
		return "";
	if (!entry_is(p->part, TRASH_VM))
		return "it comes back beside the VM that it is from";
	if (p->record->replicated && !p->asked->site_is_free)
		return "another site may run the VM that it was";
	return p->asked->new_identity;
}

static bool paths_are_free(const struct planning *p)
{
	_cleanup_message_ Hv__FirmwareFiles *firmware =
	    firmware_files(p->record->xml, strlen(p->record->xml));

	if (*p->back->new_uuid ||
	    (strcmp(p->back->name, p->part->entry->vm) != 0 && !p->record->is_template &&
	     !p->now) ||
	    (p->record->n_snapshot_files && !p->with_snapshots && !joins_snapshots(p)))
		return false;
	for (size_t i = 0; i < p->part->n_items; i++) {
		const Hv__TrashItem *item = p->part->items[i];
		_cleanup_free_ char *folder = path_parent(item->name);

		if (p->present[i] && (!p->resumes || trash_has(p->part, i)) &&
		    (trash_name_exists(item->name, item->small) ||
		     (*folder == '/' && !storage_is_vm_folder(folder) && !file_exists(folder))))
			return false;
	}
	return !firmware || firmware->nvram_local || !*firmware->nvram || p->resumes ||
	       !file_exists(firmware->nvram) || entry_is(p->part, TRASH_DISK) ||
	       (p->now && strcmp(xml_nvram(p->now), firmware->nvram) == 0);
}

/* All hosts were lost in the middle of a restore, so no task puts its files back. It can only go on to the former paths. */
static void try_to_resume(struct planning *p)
{
	const size_t count = p->part->n_items;
	_cleanup_free_ bool *in_trash = hv_xmemdup(p->present, count * sizeof(bool));

	if (p->part->state != TRASH_STATE(HELD) || p->now || !entry_is(p->part, TRASH_VM))
		return;
	for (size_t i = 0; i < count; i++) {
		const Hv__TrashItem *item = p->part->items[i];

		if (in_trash[i] || !item->wanted || item->unfilled || item->alone ||
		    !texts_have(p->back->places, p->back->n_places, item->place))
			continue;
		p->present[i] = item->small ? trash_name_exists(item->name, true)
					    : trash_base_is_unchanged(item);
		p->resumes |= p->present[i];
	}
	p->with_snapshots = has_all_snapshots(p);
	if (p->resumes && !paths_are_free(p)) {
		memcpy(p->present, in_trash, count * sizeof(bool));
		p->resumes = false;
	}
}

/* ---- new names */

static bool is_planned(const Hv__TrashReturn *back, const char *name)
{
	for (size_t i = 0; i < back->n_moves; i++)
		if (strcmp(move_target(back->moves[i]), name) == 0)
			return true;
	return false;
}

static char *new_file(const struct planning *p, size_t n, xmlNodePtr disk, bool copies)
{
	const Hv__TrashItem *item = p->part->items[n];
	_cleanup_free_ char *folder = hv_xasprintf("%s/%s" VM_FOLDER_SUFFIX, item->place, p->stem);
	_cleanup_free_ char *path = disk && copies
					? hv_xasprintf("%s/%s.qcow2", folder, device_key(disk))
					: path_join(folder, path_base(item->name));

	return is_planned(p->back, path) ? hv_xasprintf("%s/%zu-%s", folder, n, path_base(path))
					 : steal_ptr(path);
}

/* The names of a snapshot's parts are unique, and stay. */
static char *new_image(const struct planning *p, const char *name, xmlNodePtr disk)
{
	_cleanup_free_ char *space = path_parent(name);
	const char *uuid = *p->back->new_uuid ? p->back->new_uuid : p->back->uuid;

	if (is_seed_image_of(name, p->back->uuid))
		return hv_xasprintf("%s/%s-%s." SEED_NAME, space, p->stem, uuid);
	return disk ? hv_xasprintf("%s/%s-%s", space, p->stem, device_key(disk)) : hv_xstrdup(name);
}

Hv__TrashMove *planning_move(struct planning *p, size_t item, xmlNodePtr disk)
{
	const char *name = p->part->items[item]->name;
	Hv__TrashMove *move;

	for (size_t i = 0; i < p->back->n_moves; i++)
		if (p->back->moves[i]->item == item)
			return p->back->moves[i];
	move = MESSAGE_NEW(trash_move);
	move->item = (uint32_t)item;
	message_set(&move->from, name);
	move->copies = disk ? needs_copy(p, item) : !p->in_place && text_ends(name, ".domain.xml");
	if (!p->in_place)
		move->to =
		    *name == '/' ? new_file(p, item, disk, move->copies) : new_image(p, name, disk);
	if (strlen(move->to) > HV_PATH_MAX)
		fail(HV_BAD_INPUT, "%s would be too long a path: choose a shorter name with --as",
		     move->to);
	MESSAGE_APPEND(p->back, moves, move);
	return move;
}

/* ---- disks */

/* Quotas and grants judge these. */
static void list_file(Hv__VmFiles *files, const char *name, bool is_disk, uint64_t bytes)
{
	Hv__NewFile *file = MESSAGE_NEW(new_file);

	file->kind = is_disk ? HV__NEW_FILE__KIND__DISK : HV__NEW_FILE__KIND__SEED;
	file->source_bytes = bytes;
	message_set(&file->name, path_base(name));
	if (*name == '/')
		file->folder = path_parent(name);
	else
		message_set(&file->image, volume_name_bare(name));
	if (!files->n_files && *name == '/')
		message_set(&files->folder, file->folder);
	else if (!files->n_files)
		files->pool = volume_name_place(name);
	MESSAGE_APPEND(files, files, file);
}

/* A disk that the entry never had may be another VM's own by now, and so may a seed. */
static bool stays_without_item(struct planning *p, xmlNodePtr disk)
{
	_cleanup_free_ char *name = disk_path(disk);
	bool is_vm = entry_is(p->part, TRASH_VM);

	if (is_named_as_seed(name) || is_seed_image_of(name, p->back->uuid))
		return is_vm && !*p->back->new_uuid;
	if (is_vm && disk_is_own(disk) && *name == '/' && !file_exists(name))
		REMARK(p, "disk %s was not in the trash, and %s is missing", device_key(disk),
		       name);
	if (!disk_is_written(disk) || (is_vm && !*p->back->new_uuid))
		return true;
	if (!entry_is(p->part, TRASH_DISK))
		REMARK(p, "disk %s is left out, because it was not discarded", device_key(disk));
	return false;
}

/* False: the disk is to be taken out. */
static bool plan_disk(struct planning *p, xmlNodePtr disk)
{
	size_t item = entry_item_of_disk(p->part, disk);
	const Hv__TrashMove *move;

	if (item == TRASH_NO_ITEM)
		return p->now ? swap_keeps_disk(p, disk) : stays_without_item(p, disk);
	if (p->now && has_stayed(p, item)) {
		REMARK(p, "disk %s has stayed at %s, and comes back as it is there now",
		       device_key(disk), p->part->items[item]->name);
		return true;
	}
	if (!p->asked->partly && has_stayed(p, item))
		fail(HV_REFUSED,
		     "disk %s has stayed at %s: add --swap, or bring back the rest with --force, "
		     "and attach that image",
		     device_key(disk), p->part->items[item]->name);
	if (!p->present[item] && !p->asked->partly && p->part->state == TRASH_STATE(HELD))
		fail(HV_REFUSED,
		     "a restore has taken disk %s out of the trash. If that was interrupted, the "
		     "disk "
		     "is at %s or in a new folder beside it: use it with 'hvcluster vm create "
		     "--image', or bring back the rest with --force",
		     device_key(disk), p->part->items[item]->name);
	if (!p->present[item] && !p->asked->partly)
		fail(HV_REFUSED,
		     "disk %s (%s) is not complete in the trash: check its storage, or bring back "
		     "the "
		     "rest with --force",
		     device_key(disk), p->part->items[item]->name);
	if (!p->present[item]) {
		REMARK(p, "disk %s is left out, because it is not in the trash", device_key(disk));
		return false;
	}
	move = p->now && entry_is(p->part, TRASH_REVERTED) ? swap_move_layers(p, item, disk)
							   : planning_move(p, item, disk);
	if (!move)
		return true;
	list_file(p->answer->plan->files, move_target(move), disk_is_own(disk),
		  p->part->items[item]->disk_bytes);
	/* No refusal: with its former time the file would be a changed base to the trash. */
	if (move->copies && original_judge(disk) == HV_CORRUPT)
		REMARK(p, "disk %s may be damaged, because its original %s " PHRASE_CHANGED,
		       device_key(disk), original_of(disk).file);
	if (move->copies) {
		bases_forget(disk);
		tree_set(disk, "driver", "type", *move->from == '/' ? "qcow2" : "raw");
	}
	return true;
}

static void plan_disks(struct planning *p, xmlDocPtr doc)
{
	for (xmlNodePtr disk = tree_child(tree_section(doc, "devices"), "disk"), next; disk;
	     disk = next) {
		next = tree_next(disk->next, "disk");
		if (plan_disk(p, disk))
			continue;
		bases_forget(disk);
		tree_drop(disk);
		p->edited = true;
	}
}

/* ---- the rest */

/* Saved memory has the former UUID and addresses in it. */
static void plan_snapshots(struct planning *p)
{
	bool loses_memory = false;

	for (size_t i = 0; p->with_snapshots && i < p->part->n_items; i++) {
		bool is_useless = *p->back->new_uuid && text_ends(p->part->items[i]->name, ".save");

		if (!p->present[i] || !is_of_snapshot(p, i))
			continue;
		loses_memory |= is_useless;
		if (!is_useless)
			planning_move(p, i, NULL);
	}
	if (loses_memory)
		REMARK(p, "its snapshots come back without their memory");
	if (!p->with_snapshots && p->part->entry->snapshots && !p->asked->partly &&
	    (entry_is(p->part, TRASH_VM) || lacks_snapshot_file(p)))
		fail(HV_REFUSED, "files of the snapshots are missing in the trash: check their "
				 "storages, or bring back only the disks with --force");
	if (!p->with_snapshots && p->part->entry->snapshots)
		REMARK(
		    p,
		    "its snapshots do not come back, because the trash lacks some of their files");
	p->back->snapshots = p->with_snapshots ? p->part->entry->snapshots : 0;
}

static void plan_nvram(struct planning *p)
{
	const Hv__VmFiles *files = p->answer->plan->files;
	_cleanup_free_ char *name = hv_xasprintf("%s" VM_FOLDER_SUFFIX, p->stem);
	size_t i = 0;

	while (i < files->n_files && !*files->files[i]->folder)
		i++;
	p->back->nvram = plan_nvram_path(i < files->n_files ? files->files[i]->folder : name,
					 i == files->n_files);
}

static void hash_definitions(const struct planning *p)
{
	for (size_t i = 0; i < p->back->n_moves; i++) {
		Hv__TrashMove *move = p->back->moves[i];
		_cleanup_free_ char *xml = NULL;

		if (!move->copies || *p->part->items[move->item]->format)
			continue;
		xml = definition_of_snapshot_item(p->part, move->item, p->back);
		move->hash = text_digest(xml);
	}
}

static char *plan_definition(struct planning *p)
{
	bool only_disk = p->now && entry_is(p->part, TRASH_DISK);
	_cleanup_doc_ xmlDocPtr doc = only_disk ? swap_with_disk(p) : xml_read(p->record->xml);

	plan_disks(p, doc);
	plan_snapshots(p);
	if (!p->in_place && !only_disk)
		plan_nvram(p);
	hash_definitions(p);
	if (!p->edited && p->in_place && strcmp(p->back->name, p->part->entry->vm) == 0)
		return hv_xstrdup(p->record->xml);
	if (p->now) /* it is the same VM, which keeps its logs and ports */
		tree_set_content(tree_section(doc, "name"), p->back->name);
	definition_follow(doc, p->back);
	if (*p->back->new_uuid)
		hardware_next_generation(doc);
	return xml_text(doc);
}

/* The task's data has room only for what the brain needs. */
static void pack_way(const struct planning *p, Hv__VmPlan *plan)
{
	const Hv__BackupSource *a = p->record->attributes;
	Hv__TrashRecord brief = HV__TRASH_RECORD__INIT;
	Hv__TrashReturn back = *p->back;

	for (size_t i = 0; a && i < a->n_attribute_keys && i < a->n_attribute_values; i++)
		if (strcmp(a->attribute_keys[i], "tags") == 0)
			message_set(&plan->tags, a->attribute_values[i]);
		else if (strcmp(a->attribute_keys[i], "notes") == 0)
			message_set(&plan->notes, a->attribute_values[i]);
	if (p->with_snapshots)
		brief.snapshots = p->record->snapshots;
	brief.attributes = p->record->attributes;
	brief.ties = p->record->ties;
	brief.current_snapshot = p->record->current_snapshot;
	brief.is_template = p->record->is_template && entry_is(p->part, TRASH_VM);
	brief.template_id = p->in_place ? p->record->template_id : 0;
	back.record = &brief;
	plan->files->from_trash = message_pack(&back.base);
	plan->files->keeps_identity = !*back.new_uuid;
	message_set(&plan->files->tags, plan->tags);
	message_set(&plan->name, back.name);
	message_set(&plan->uuid, *back.new_uuid ? back.new_uuid : back.uuid);
}

static void add_remarks(struct planning *p)
{
	if (*p->back->new_uuid)
		REMARK(p, "it gets a new UUID and new MAC addresses, because %s",
		       why_new_identity(p));
	if (p->record->is_copy)
		REMARK(p,
		       "it was a replica, which may lack the latest syncs or have only a part of "
		       "one: check its file systems");
	if (entry_is(p->part, TRASH_VM) && !p->record->ties)
		REMARK(p,
		       "its backup jobs, rules and replication are not known, because an earlier "
		       "release has removed it: add it to them again");
}

Hv__TrashPlan *trash_plan(const Hv__TrashJob *job)
{
	_cleanup_message_ Hv__TrashPart *part = trash_asked(job);
	_cleanup_message_ Hv__TrashRecord *record = trash_record(part);
	_cleanup_message_ Hv__TrashReturn *back = MESSAGE_NEW(trash_return);
	_cleanup_free_ bool *present = find_present(part, back);
	_cleanup_free_ char *suffix = random_hex(8),
			    *stem = hv_xasprintf("%s-%s", job->query->name, suffix);
	_cleanup_doc_ xmlDocPtr now = job->query->swap ? xml_read(job->query->present_xml) : NULL;
	struct planning p = {.asked = job->query,
			     .part = part,
			     .record = record,
			     .back = back,
			     .answer = MESSAGE_NEW(trash_plan),
			     .present = present,
			     .stem = stem,
			     .now = now};
	Hv__VmPlan *plan = p.answer->plan = MESSAGE_NEW(vm_plan);

	plan->files = MESSAGE_NEW(vm_files);
	message_set(&back->id, part->entry->id);
	message_set(&back->uuid, part->entry->uuid);
	message_set(&back->name, job->query->name);
	message_set(&back->kind, part->entry->kind);
	message_set(&back->project, part->entry->project);
	if (now) {
		swap_begin(&p);
		add_stayed_snapshots(&p);
	}
	if (*why_new_identity(&p))
		back->new_uuid = random_uuid();
	add_remarks(&p);
	try_to_resume(&p);
	p.with_snapshots = has_all_snapshots(&p);
	p.in_place = paths_are_free(&p);
	plan->xml = plan_definition(&p);
	if (now)
		swap_end(&p);
	pack_way(&p, plan);
	return p.answer;
}
