/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The parts of a plan that only a swap has (resource/controller/task/swap.h). The VM gets the entry's definition.
 * A disk that the entry lacks has never left the VM, and stays as it is now.
 */
#include "hypervisor/vm_trash/planning.h"

#include "base/file.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/former_disk.h"
#include "hypervisor/definition/media.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/text_digest.h"

#define CHAIN_MAX 256

/* ---- disks that the entry lacks */

static bool is_vms_own(const struct planning *p, xmlNodePtr disk)
{
	_cleanup_free_ char *name = disk_path(disk);

	return disk_is_own(disk) || is_named_as_seed(name) || is_seed_image_of(name, p->back->uuid);
}

/* The present disk that has got the target under another name, by a move or a snapshot; or NULL. */
static xmlNodePtr successor_of(const struct planning *p, xmlNodePtr disk)
{
	xmlNodePtr other = device_find(p->now, device_key(disk));

	if (device_find_source(p->now, device_source(disk)) || !other)
		return NULL;
	return is_vms_own(p, other) && disk_is_own(other) == disk_is_own(disk) ? other : NULL;
}

static bool is_in_entry(const struct planning *p, xmlNodePtr disk)
{
	return entry_item_of_disk(p->part, disk) != TRASH_NO_ITEM;
}

static bool is_missing(const struct planning *p, xmlNodePtr disk)
{
	_cleanup_free_ char *name = disk_path(disk);

	return !device_find_source(p->now, device_source(disk)) && strchr(name, '/') &&
	       !trash_name_exists(name, false);
}

bool swap_keeps_disk(struct planning *p, xmlNodePtr disk)
{
	xmlNodePtr successor = is_vms_own(p, disk) ? successor_of(p, disk) : NULL;

	if (successor) {
		REMARK(p, "disk %s is not in the entry, and stays as it is now", device_key(disk));
		bases_forget(disk);
		device_take_source(disk, successor);
		tree_set(disk, "driver", "type", tree_get(successor, "driver", "type"));
		bases_copy(disk, successor);
		p->edited = true;
	} else if (is_vms_own(p, disk) && is_missing(p, disk)) {
		REMARK(p, "disk %s is left out, because it is neither in the entry nor in the VM",
		       device_key(disk));
		return false;
	}
	return true;
}

/* Only the headers tell which files are a disk's own: the entry's list is not trusted. */
static void add_staying(struct planning *p, const char *path, const char *format, unsigned depth)
{
	char below[IMAGE_FORMAT_SIZE];
	_cleanup_free_ char *base = NULL;
	_cleanup_close_ int fd = -1;
	struct stat st;

	if (*path != '/' || stat(path, &st) != 0 || depth == CHAIN_MAX)
		return;
	if (texts_have(p->record->snapshot_files, p->record->n_snapshot_files, path))
		MESSAGE_APPEND(p->back, staying, hv_xstrdup(path));
	fd = strcmp(format, "qcow2") == 0 ? image_open(path, &st) : -1;
	base = fd < 0 || image_base_is_remote(fd) ? NULL : image_base(fd, path);
	if (!base)
		return;
	image_base_format(fd, below);
	add_staying(p, base, *below ? below : "qcow2", depth + 1);
}

void swap_begin(struct planning *p)
{
	_cleanup_doc_ xmlDocPtr then = xml_read(p->record->xml);

	if (entry_is(p->part, TRASH_VM) || entry_is(p->part, TRASH_COPY))
		fail(HV_BAD_INPUT,
		     "entry %s is no replaced or reverted state, and no disk: leave out --swap",
		     p->part->entry->id);
	p->answer->plan->files->replacement = MESSAGE_NEW(replacement);
	TREE_NAMED (disk, tree_section(then, "devices"), "disk")
		if (entry_is(p->part, TRASH_REPLACED) && disk_is_own(disk) &&
		    !is_in_entry(p, disk) && !successor_of(p, disk))
			add_staying(p, device_source(disk), tree_get(disk, "driver", "type"), 0);
}

/* ---- a reverted state */

/* The volume keeps its name and its snapshots. A snapshot of it goes to the trash. */
static void overwrite(struct planning *p, size_t item, xmlNodePtr disk)
{
	_cleanup_free_ char *volume = disk_path(disk), *suffix = random_hex(14);
	Hv__TrashMove *move;

	if (!device_find_source(p->now, device_source(disk)))
		fail(HV_REFUSED,
		     "%s is no longer a disk of the VM: attach it again, or leave out --swap",
		     volume);
	move = MESSAGE_NEW(trash_move);
	move->item = (uint32_t)item;
	move->overwrites = true;
	message_set(&move->from, p->part->items[item]->name);
	MESSAGE_APPEND(p->back, moves, move);
	MESSAGE_APPEND(p->answer->plan->files->replacement, old_files,
		       trash_snapshot_name(volume, suffix));
}

static const Hv__TrashMove *move_chain(struct planning *p, size_t item, xmlNodePtr disk)
{
	uint32_t below = p->part->items[item]->base_item;
	const char *base = !below || *p->part->items[item]->name != '/' ? ""
			   : p->present[below - 1] ? move_target(move_chain(p, below - 1, NULL))
						   : p->part->items[below - 1]->name;
	Hv__TrashMove *move = planning_move(p, item, disk);

	message_set(&move->lies_on, base);
	message_set(&move->format, p->part->items[item]->format);
	return move;
}

const Hv__TrashMove *swap_move_layers(struct planning *p, size_t item, xmlNodePtr disk)
{
	const char *name = p->part->items[item]->name;

	if (*name == '/' || !strchr(name, '@'))
		return move_chain(p, item, disk);
	overwrite(p, item, disk);
	return NULL;
}

/* ---- a disk */

xmlDocPtr swap_with_disk(struct planning *p)
{
	_cleanup_doc_ xmlDocPtr then = xml_read(p->record->xml);
	const Hv__TrashEntry *e = p->part->entry;
	xmlNodePtr former = e->n_disks == 1 ? device_find(then, e->disks[0]) : NULL;
	_cleanup_free_ char *lost = NULL;
	xmlDocPtr doc;

	if (!former || !is_in_entry(p, former))
		fail(HV_BAD_INPUT, "the entry is no single disk");
	if (device_find(p->now, device_key(former)) || !p->in_place)
		fail(HV_REFUSED,
		     "another disk has the name %s, or its file's name: remove that one, "
		     "or leave out --swap",
		     device_key(former));
	doc = xmlCopyDoc(p->now, 1);
	lost = former_disk_insert(doc, former, NULL);
	if (lost)
		REMARK(p, "%s", lost);
	p->edited = true;
	return doc;
}

/* ---- the present state */

static bool goes_with_state(const struct kept *k)
{
	return k->kind == KEPT_DISK || k->kind == KEPT_NVRAM || k->kind == KEPT_FIRMWARE || k->seed;
}

static bool has_target(const struct kept_list *list, const char *target)
{
	for (const struct kept *k = list->at; k < list->at + list->count; k++)
		if (k->kind == KEPT_DISK && strcmp(k->target, target) == 0)
			return true;
	return false;
}

static void list_old_files(struct planning *p, Hv__Replacement *r)
{
	_cleanup_kept_ struct kept_list now = {0};
	_cleanup_kept_ struct kept_list after = {0};

	pool_disks_kept(p->asked->present_xml, &now);
	pool_disks_kept(r->xml, &after);
	for (const struct kept *k = now.at; k < now.at + now.count; k++) {
		bool stays = volumes_are_named(&after, k);
		char *old = !stays && goes_with_state(k) ? volumes_old_name(k, true) : NULL;

		r->keeps_disks |= stays && k->kind == KEPT_DISK && k->use != KEPT_READ_ONLY;
		if (old && k->kind == KEPT_DISK && !has_target(&after, k->target))
			REMARK(p,
			       "disk %s is newer than the entry, and goes to the trash with the "
			       "present state",
			       k->target);
		if (old)
			MESSAGE_APPEND(r, old_files, old);
		else if (!stays && k->kind == KEPT_DISK)
			REMARK(p, "disk %s is detached, and kept: %s", k->target, k->name);
	}
}

/* The former text, if the definition is the former one again. */
static char *layout_of(const struct planning *p, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read_foreign(xml);
	_cleanup_doc_ xmlDocPtr then = xml_read_foreign(p->record->xml);

	return tree_equal(xmlDocGetRootElement(doc), xmlDocGetRootElement(then))
		   ? hv_xstrdup(p->record->xml)
		   : tree_text(xmlDocGetRootElement(doc));
}

void swap_end(struct planning *p)
{
	Hv__VmPlan *plan = p->answer->plan;
	Hv__Replacement *r = plan->files->replacement;
	_cleanup_doc_ xmlDocPtr doc = xml_read(plan->xml);
	_cleanup_free_ char *indented =
	    entry_is(p->part, TRASH_DISK) ? layout_of(p, plan->xml) : NULL;

	message_set(&r->xml, indented ? indented : plan->xml);
	message_set(&plan->xml, "");
	plan->files->source_sum = text_digest(p->asked->present_xml);
	r->deletes_snapshots = true; /* they go to the trash, or stay */
	r->keeps_disks = !entry_is(p->part, TRASH_REPLACED);
	list_old_files(p, r);
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_own(disk))
			MESSAGE_APPEND(p->back, disks, disk_path(disk));
}
