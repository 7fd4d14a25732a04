/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A copy in a storage with CAN_TRACK: its disks are raw images, and their overlays are images with qcow2 in them.
 * Each question costs a process, and the keeper is the only writer, so answers are remembered.
 */
#include "hypervisor/vm_replica/keep.h"

#include "base/clock.h"
#include "base/size.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"
#include "storage/copy.h"
#include "storage/qemu_img.h"

#define ROOM_EVERY_MS 10000

struct answer {
	struct answer *next;
	char *image;
	bool valid, exists, removed;
	struct volume_facts facts;
};

static struct answer *answer_for(const char *image)
{
	static struct answer *first;
	struct answer *a = first;

	while (a && !volume_is_same(a->image, image))
		a = a->next;
	if (!a)
		a = first = hv_xmemdup(&(struct answer){.next = first, .image = hv_xstrdup(image)},
				       sizeof(*a));
	return a;
}

const struct volume_facts *pooled_look(const char *image, enum level level)
{
	struct answer *a = answer_for(image);

	if (!a->valid && level == LEVEL_DISK) {
		enum hv_rc rc = volume_identify(image, &a->facts);

		if (rc != HV_OK && rc != HV_NOT_FOUND)
			fail(HV_IO, "%s", volume_error(image));
		a->exists = rc == HV_OK;
	} else if (!a->valid) {
		a->exists = volume_overlay_bytes(image, &a->facts.bytes);
	}
	a->removed &= !a->exists;
	a->valid = true;
	return a->exists ? &a->facts : NULL;
}

static void forget(const char *path)
{
	answer_for(path)->valid = false;
}

/* Does not look first: an image that a killed keeper has half made or half removed seems absent. */
static void remove_image(const char *path, enum deletion reason)
{
	struct answer *a = answer_for(path);

	if (!a->valid || !a->removed)
		volume_remove(path, reason);
	a->valid = a->removed = true;
	a->exists = false;
}

static char *work_file(const struct keeper *k)
{
	return hv_xasprintf("%s/replica/%s.new", k->run->run_dir, k->duty->uuid);
}

static void make(const struct keeper *k, const Hv__KeptDisk *d, enum level level, uint64_t bytes)
{
	_cleanup_free_ char *path = level_path(k, d, level), *file = work_file(k), *why = NULL;

	if (level == LEVEL_DISK)
		volume_create(volume_for_disk(path), bytes);
	else if (program_run(qemu_img_create(file, bytes), QEMU_IMG_QUICK_MS, &why) == HV_OK)
		volume_overlay_create(path, file, bytes);
	else
		fail(HV_IO, "%s", why);
	file_delete(file, DELETE_SCRATCH);
	forget(path);
}

void pooled_put_seed(const struct keeper *k, const char *image, ProtobufCBinaryData seed)
{
	ProtobufCBinaryData now =
	    pooled_look(image, LEVEL_DISK) ? volume_load(image) : (ProtobufCBinaryData){0};
	_cleanup_free_ char *file = work_file(k);
	bool same = firmware_same(now, seed);

	free(now.data);
	if (same)
		return;
	file_put(file, seed.data, seed.len, NULL);
	volume_copy((struct volume){file, "raw"}, (struct volume){image, "raw"},
		    (struct copy_options){0});
	file_delete(file, DELETE_SCRATCH);
	answer_for(image)->valid = false;
}

static struct space space_at(const char *path, bool needed)
{
	_cleanup_free_ char *place = hv_xstrndup(path, strcspn(path, "/"));
	static uint64_t next_ms;

	if (!needed && mono_ms() < next_ms)
		return (struct space){0};
	next_ms = mono_ms() + ROOM_EVERY_MS;
	return storage_space(place);
}

static void check_room(const struct keeper *k, const Hv__KeptDisk *d, uint64_t *sum)
{
	*sum += level_allocated(k, d, LEVEL_ROUND) + level_allocated(k, d, LEVEL_LAYER);
	keep_need_room(k, d->path, space_at(d->path, *sum), *sum, "merge");
}

static bool exists(const char *path, enum level level)
{
	return pooled_look(path, level) != NULL;
}

static bool may_exist(const Hv__KeepDuty *grant, const char *path)
{
	return !storage_keeps_files(volume_name_bare(path)) || exists(path, LEVEL_DISK);
}

/* An image has no marker, and the other site chooses its name. */
static void check_new(const char *path)
{
	if (exists(path, LEVEL_DISK))
		fail(HV_EXISTS, "%s exists already: remove the replica, and add it again", path);
}

static uint64_t bytes_of(const char *path, enum level level)
{
	const struct volume_facts *image = pooled_look(path, level);

	hv_assert(image);
	return image->bytes;
}

static uint64_t allocated(const char *path, enum level level)
{
	return exists(path, level) ? volume_used_bytes(path) : 0;
}

static void discard(const struct keeper *k, const char *path)
{
	volume_discard(path, DELETE_COPIED);
}

/* The small files are objects whose names begin with the UUID. */
static void discard_leftover(const struct keeper *k, const char *path)
{
	if (strncmp(basename(path), k->duty->uuid, HV_UUID_LEN) == 0)
		small_file_delete(path);
	else
		discard(k, path);
}

static char *new_disk_path(const char *folder, const char *name)
{
	return image_named_after(folder, folder, name);
}

static char *seed_path(const char *folder, const char *uuid)
{
	_cleanup_free_ char *name = hv_xasprintf("%s." SEED_NAME, uuid);

	return new_disk_path(folder, name);
}

static char *nvram_path(const char *folder)
{
	return plan_nvram_path(folder, true);
}

static char *overlay_path(const struct keeper *k, const Hv__KeptDisk *d, const char *word)
{
	return hv_xasprintf("%s" RBD_OVERLAY "%s", d->path, word);
}

const struct keep_verbs keep_in_pool = {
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
    .remove = remove_image,
    .discard = discard,
    .discard_leftover = discard_leftover,
    .check_new = check_new,
    .remove_remains = remove_image,
    .forget = forget,
};
