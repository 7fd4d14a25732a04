/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A copy in a folder: its disks and their overlays are qcow2 files. A disk may also be a block device. */
#include "hypervisor/vm_replica/keep.h"

#include "base/file.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/soundness.h"
#include "proto/storage_kind.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"

static bool is_device(const char *path)
{
	return storage_kind_at(path) == STORAGE_KIND_DEVICE;
}

/* ---- names */

static char *new_disk_path(const char *folder, const char *name)
{
	return hv_xasprintf("%s/%s.qcow2", folder, name);
}

static char *seed_path(const char *folder, const char *uuid)
{
	return path_join(folder, SEED_NAME);
}

static char *nvram_path(const char *folder)
{
	return plan_nvram_path(folder, false);
}

static char *overlay_path(const struct keeper *k, const Hv__KeptDisk *d, const char *word)
{
	_cleanup_free_ char *folder =
	    is_device(d->path) ? hv_xstrdup(k->home) : path_folder(d->path);
	_cleanup_free_ char *suffix = hv_xasprintf(".%s.%s", d->name, word);

	return state_path(k, folder, suffix);
}

/* ---- questions */

static bool exists(const char *path, enum level level)
{
	return file_exists(path);
}

static bool may_exist(const Hv__KeepDuty *grant, const char *path)
{
	_cleanup_free_ char *folder = *path == '/' ? path_folder(path) : NULL;

	return !folder || file_exists(path) || !place_is_mounted(grant, folder);
}

static uint64_t bytes_of(const char *path, enum level level)
{
	_cleanup_close_ int fd = file_open(path);
	uint64_t bytes = 0;

	if (!image_size(fd, &bytes))
		fail(HV_CORRUPT, "%s is no qcow2 image: move it away, and it is copied anew", path);
	return bytes;
}

static void advance_by_beat(void *unused)
{
	progress_advance();
}

/* Finds a file that was cut short meanwhile. The check ends by itself if it stalls. */
static void check_tables(const char *path)
{
	progress_on_beat(advance_by_beat, NULL);
	if (soundness_of_image(path, false))
		fail(HV_CORRUPT, "%s has damaged tables: check its storage", path);
	progress_on_beat(NULL, NULL);
}

/* ---- room */

static uint64_t allocated(const char *path, enum level level)
{
	struct stat st;

	return stat(path, &st) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
}

/* A device tells nothing: see check_device() in keep_layers.c. */
static struct space space_at(const char *path, bool needed)
{
	struct space space = {0};

	if (!is_device(path))
		path_space(path, &space);
	return space;
}

/* A disk that is fully allocated is overwritten in place. */
static uint64_t room_to_merge(const struct keeper *k, const Hv__KeptDisk *d)
{
	uint64_t overlays = level_allocated(k, d, LEVEL_ROUND) + level_allocated(k, d, LEVEL_LAYER);
	uint64_t has = level_allocated(k, d, LEVEL_DISK),
		 lacks = d->bytes > has ? d->bytes - has : 0;

	return overlays < lacks || level_exists(k, d, LEVEL_LAYER) ? overlays : lacks;
}

static void check_room(const struct keeper *k, const Hv__KeptDisk *d, uint64_t *sum)
{
	struct stat st, other_st;
	uint64_t need = 0;

	if (stat(d->path, &st) != 0 || !S_ISREG(st.st_mode))
		return;
	KEPT_EACH (other, k->copy)
		if (stat(other->path, &other_st) == 0 && other_st.st_dev == st.st_dev)
			need += room_to_merge(k, other);
	if (need)
		keep_need_room(k, d->path, space_at(d->path, true), need + KEEP_TABLES_BYTES,
			       "merge");
}

/* ---- changes */

/* A folder that has the VM's marker or one of its disks cannot be a bare mount point. */
static bool shows_the_vm(const struct keeper *k, const char *folder)
{
	_cleanup_kept_ struct kept_list kept = {0};

	if (folder_belongs_to(folder, k->duty->uuid))
		return true;
	kept_read(k->duty->xml, strlen(k->duty->xml), &kept);
	for (const struct kept *at = kept.at; at < kept.at + kept.count; at++) {
		_cleanup_free_ char *its = *at->path == '/' ? path_folder(at->path) : NULL;

		if (its && strcmp(its, folder) == 0 && file_exists(at->path))
			return true;
	}
	return false;
}

static void prepare(const struct keeper *k, const char *path)
{
	_cleanup_free_ char *folder = path_folder(path);
	bool is_vm_folder = storage_is_vm_folder(folder);

	if (shows_the_vm(k, folder))
		return;
	if (!place_is_mounted(k->duty->keep, folder) || (!is_vm_folder && !file_exists(folder)))
		fail(HV_NOT_FOUND, "the storage of %s is not mounted on this host", folder);
	if (is_vm_folder && file_exists(folder) && !folder_is_empty(folder))
		fail(HV_EXISTS, "%s is the folder of another VM", folder);
	if (is_vm_folder)
		folder_begin(folder, k->duty->uuid);
}

static void move_file(const char *from, const char *to)
{
	if (!file_rename(from, to, 0))
		fail_errno("create", to);
}

static void make(const struct keeper *k, const Hv__KeptDisk *d, enum level level, uint64_t bytes)
{
	_cleanup_free_ char *path = level_path(k, d, level), *folder = path_folder(path);
	_cleanup_free_ char *partial = state_path(k, folder, ".partial");

	if (is_device(path))
		fail(HV_NOT_FOUND, "this host lacks the device %s", path);
	prepare(k, path);
	keep_finish(qemu_img_create(partial, bytes), "make", d);
	path_sync(partial);
	move_file(partial, path);
}

static void before_merge(const char *path)
{
	uncache_path(path);
}

static void remove_file(const char *path, enum deletion reason)
{
	_cleanup_free_ char *folder = path_folder(path);

	if (!file_exists(path))
		return;
	file_delete(path, reason);
	path_sync(folder);
}

void disks_tidy_folder(const struct keeper *k, const char *folder)
{
	if (folder_belongs_to(folder, k->duty->uuid) && folder_is_empty(folder))
		folder_discard(folder, k->duty->uuid, DELETE_NO_DATA);
}

static void discard(const struct keeper *k, const char *path)
{
	_cleanup_free_ char *folder = path_folder(path);

	file_delete(path, DELETE_COPIED);
	disks_tidy_folder(k, folder);
}

const struct keep_verbs keep_in_folder = {
    .disk_path = new_disk_path,
    .seed_path = seed_path,
    .nvram_path = nvram_path,
    .overlay_path = overlay_path,
    .exists = exists,
    .may_exist = may_exist,
    .bytes = bytes_of,
    .allocated = allocated,
    .space = space_at,
    .check_room = check_room,
    .make = make,
    .remove = remove_file,
    .discard = discard,
    .discard_leftover = discard,
    .prepare = prepare,
    .before_merge = before_merge,
    .move = move_file,
    .check_tables = check_tables,
};
