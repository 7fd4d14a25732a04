/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/volumes.h"

#include "base/text.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/vm_backup/checkpoint.h"
#include "hypervisor/vm_files/foreign_image.h"
#include "proto/volume_name.h"
#include "storage/copy.h"
#include "storage/small_file.h"

#include <string.h>

/* The folder's name is unique, and ties the images to it (hypervisor/definition/kept.c). */
char *volumes_new_name(const char *folder, const char *part)
{
	const char *name = basename(folder);

	return hv_xasprintf("%.*s-%s", (int)(strlen(name) - strlen(VM_FOLDER_SUFFIX)), name, part);
}

void volumes_place_disks(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec)
{
	_cleanup_free_ char *seed = NULL;
	char uuid[HV_UUID_LEN + 1] = "";

	domain_xml_uuid(xmlDocGetRootElement(doc), uuid);
	seed = hv_xasprintf("%s." SEED_NAME, uuid);
	for (size_t i = 0; storage_at_has(spec->rbd_place, NEEDS_OPEN) && i < files->n_files; i++) {
		xmlNodePtr disk = device_find_source(doc, files->files[i]->name);
		bool is_seed = files->files[i]->kind == HV__NEW_FILE__KIND__SEED;
		_cleanup_free_ char *name = NULL;

		if (!disk || (is_seed && !*files->pool))
			continue;
		name = volumes_new_name(files->folder, is_seed ? seed : device_key(disk));
		disk_set_volume(disk, spec->rbd_place, spec->rbd_source, name);
		message_set(&files->files[i]->image, disk_image(disk));
	}
}

/* The copy keeps the original's monitors, user and namespace. */
static void put_beside(xmlNodePtr disk, xmlNodePtr original, const char *name)
{
	const char *from = disk_image(original);
	_cleanup_free_ char *image =
	    hv_xasprintf("%.*s/%s", (int)(strrchr(from, '/') - from), from, name);

	portable_set_source(disk, NULL, "raw");
	tree_set(disk, NULL, "type", "network");
	TREE_EACH (n, original)
		if (tree_is_element(n, "source") || tree_is_element(n, "auth"))
			xmlAddNextSibling(tree_child(disk, "driver"),
					  xmlDocCopyNode(n, disk->doc, 1));
	tree_set(disk, "source", "name", image);
}

void volumes_place_copy(const Hv__VmFiles *files, Hv__NewFile *file, xmlNodePtr disk,
			xmlNodePtr original)
{
	_cleanup_free_ char *name = NULL;

	if (!disk_has(original, NEEDS_OPEN))
		return;
	name = volumes_new_name(files->folder, device_key(disk));
	put_beside(disk, original, name);
	message_set(&file->image, disk_image(disk));
}

char *volumes_outside_storage(xmlNodePtr disk)
{
	_cleanup_free_ char *name = disk_volume(disk);

	return name ? volume_outside_storage(name, disk_way(disk)) : NULL;
}

struct volume volume_of_disk(const Hv__NewFile *file, const char *path)
{
	if (file->raw)
		return (struct volume){path, "raw"};
	return volume_for_disk(*file->image ? file->image : path);
}

static void take_file(const Hv__NewFile *file, const char *path)
{
	const struct volume from = {path, file->kind == HV__NEW_FILE__KIND__DISK ? "qcow2" : "raw"};

	if (file_exists(path))
		volume_copy(from, volume_for_disk(file->image), (struct copy_options){0});
	else
		volume_check_exists(file->image);
	file_delete(path, DELETE_COPIED);
}

void volumes_make(const Hv__VmPlan *plan)
{
	const Hv__VmFiles *files = plan->files;
	size_t count = 0;

	for (size_t i = 0; i < files->n_files; i++) {
		_cleanup_free_ char *path = path_join(files->folder, files->files[i]->name);

		if (!*files->files[i]->image)
			continue;
		take_file(files->files[i], path);
		count++;
	}
	if (*files->pool || count == files->n_files)
		folder_discard(files->folder, plan->uuid, DELETE_SCRATCH);
}

void volumes_delete_firmware(const Hv__VmPlan *plan)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *copy = NULL;

	kept_read(plan->xml, strlen(plan->xml), &kept);
	copy = kept_firmware_copy(&kept, plan->uuid);
	if (!storage_at_has(copy, NEEDS_OPEN))
		return;
	firmware_state_delete(copy);
	for (int torn = 0; small_file_is_possible(copy) && torn <= 1; torn++) {
		_cleanup_free_ char *name =
		    hv_xasprintf("%s" REPLICA_SUFFIX "%s", plan->uuid, torn ? REPLICA_TORN : "");
		_cleanup_free_ char *state = small_file_of(kept_first_image(&kept), name);

		small_file_delete(state);
	}
}

/* The copy is named after a new image, so it is never that of the VM that a restore was to replace. */
static void undo_firmware(const Hv__VmPlan *plan, const Hv__NewFile *file)
{
	_cleanup_free_ char *name = hv_xasprintf("%s" FIRMWARE_SUFFIX, plan->uuid);
	_cleanup_free_ char *copy = small_file_of(file->image, name);

	if (file->kind == HV__NEW_FILE__KIND__DISK && *file->image)
		small_file_delete(copy);
}

static void undo_checkpoint(const char *image)
{
	_cleanup_free_ char *name = small_file_of(image, CHECKPOINT_NAME);

	if (storage_keeps_files(image))
		small_file_delete(name);
}

void volumes_undo(const Hv__VmPlan *plan)
{
	for (size_t i = 0; *plan->files->pool && i < plan->files->n_files; i++)
		undo_firmware(plan, plan->files->files[i]);
	for (size_t i = 0; i < plan->files->n_files; i++) {
		const char *image = plan->files->files[i]->image;

		if (*image && !plan->files->replacement)
			volume_check_learned(image);
		if (*image)
			volume_discard(image, DELETE_SCRATCH);
	}
	/* Last, since a full pool needs its room back first. */
	for (size_t i = 0; plan->files->backup && i < plan->files->n_files; i++) {
		const Hv__NewFile *file = plan->files->files[i];

		if (*file->image && file->kind == HV__NEW_FILE__KIND__DISK)
			undo_checkpoint(file->image);
	}
}

void volumes_each_old(const Hv__VmPlan *plan, void (*verb)(const char *name))
{
	for (size_t i = 0; i < plan->files->n_old_images; i++) {
		volume_check_learned(plan->files->old_images[i]);
		verb(plan->files->old_images[i]);
	}
}

/* ---- the verbs for files */

static void attach_file(xmlNodePtr disk, const char *path)
{
	_cleanup_free_ char *copy = hv_xstrdup(path);

	tree_set(disk, "source", "file", copy);
}

/* Returns its size; 0 for a compressed one. */
static uint64_t check_image(const char *path, uint64_t disk_bytes)
{
	const struct foreign_image image = {.path = path, .name = path};
	uint64_t bytes = foreign_image_bytes(&image);

	create_check_size(path, bytes, disk_bytes);
	return bytes;
}

static const char *image_itself(const char *path, const char *scratch)
{
	return path;
}

static bool file_is_replaced(const struct kept *k, const char *name, bool drops_images)
{
	return kept_dies_with_vm(k);
}

static const struct volumes_verbs for_files = {
    .attach = attach_file,
    .check_image = check_image,
    .image_file = image_itself,
    .is_replaced = file_is_replaced,
    .drop = folder_drop_file,
    .drop_firmware = folder_drop_firmware,
};

/* ---- the verbs for volumes */

static void attach_volume(xmlNodePtr disk, const char *name)
{
	const char *slash = strchr(name, '/');
	_cleanup_free_ char *source = storage_source(name), *place = volume_name_place(name);
	_cleanup_free_ char *within = hv_xstrdup(slash ? slash + 1 : "");

	disk_set_volume(disk, place, source, within);
}

static uint64_t check_when_fetched(const char *name, uint64_t disk_bytes)
{
	return 0;
}

static const char *fetch_image(const char *name, const char *scratch)
{
	progress_halve();
	volume_fetch(name, scratch);
	progress_next_half();
	return scratch;
}

/* Only a storage's pool is the cluster's to delete from. */
static bool volume_is_replaced(const struct kept *k, const char *name, bool drops_images)
{
	return drops_images && (k->seed || k->use == KEPT_OWN) && storage_keeps_files(name);
}

/* The name does not tell whether it is that of a volume, a snapshot or a small file. */
static void drop_volume(const char *name, const char *uuid, enum deletion reason)
{
	_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, name);

	volume_remove(name, reason);
	small_file_delete(firmware);
	small_file_delete(name);
}

static const struct volumes_verbs for_volumes = {
    .attach = attach_volume,
    .check_image = check_when_fetched,
    .image_file = fetch_image,
    .is_replaced = volume_is_replaced,
    .drop = drop_volume,
    .drop_firmware = firmware_state_delete,
};

const struct volumes_verbs *volumes_verbs_at(const char *name)
{
	return storage_at_has(name, NEEDS_OPEN) ? &for_volumes : &for_files;
}

void volumes_attach(xmlNodePtr disk, const char *name)
{
	volumes_verbs_at(name)->attach(disk, name);
}

void volumes_attach_new(xmlNodePtr disk, const Hv__NewFile *file)
{
	if (*file->image)
		attach_volume(disk, file->image);
}

/* ---- what a new definition replaces */

bool volumes_are_named(const struct kept_list *list, const struct kept *k)
{
	for (size_t i = 0; i < list->count; i++)
		if (strcmp(list->at[i].name, k->name) == 0 ||
		    (k->image && list->at[i].image && strcmp(list->at[i].image, k->image) == 0))
			return true;
	return false;
}

char *volumes_old_name(const struct kept *k, bool drops_images)
{
	_cleanup_free_ char *name =
	    k->image ? volume_name_of_stored(k->image) : hv_xstrdup(k->path);

	return volumes_verbs_at(name)->is_replaced(k, name, drops_images) ? steal_ptr(name) : NULL;
}
