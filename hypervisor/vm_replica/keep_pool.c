/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A copy in a storage with CAN_TRACK: its disks are raw images, and their overlays are images with qcow2 in them.
 * Each question costs a process, and the keeper is the only writer, so answers are remembered.
 */
#include "hypervisor/vm_replica/keep.h"

#include "base/clock.h"
#include "base/size.h"
#include "hypervisor/vm_files/volumes.h"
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

static const struct volume_facts *look(const char *image, enum level level)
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

const struct volume_facts *pooled_look(const char *path, enum level level)
{
	return storage_at_has(path, NEEDS_OPEN) ? look(path, level) : NULL;
}

bool disk_exists(const char *path)
{
	return storage_at_has(path, NEEDS_OPEN) ? pooled_look(path, LEVEL_DISK) != NULL
						: file_exists(path);
}

void pooled_forget(const char *path)
{
	if (storage_at_has(path, NEEDS_OPEN))
		answer_for(path)->valid = false;
}

/* Does not look first: an image that a killed keeper has half made or half removed seems absent. */
void pooled_delete(const char *path, enum deletion reason)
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

void pooled_make(const struct keeper *k, const char *path, enum level level, uint64_t bytes)
{
	_cleanup_free_ char *file = work_file(k), *why = NULL;

	if (level == LEVEL_DISK)
		volume_create(volume_for_disk(path), bytes);
	else if (program_run(qemu_img_create(file, bytes), QEMU_IMG_QUICK_MS, &why) == HV_OK)
		volume_overlay_create(path, file, bytes);
	else
		fail(HV_IO, "%s", why);
	file_delete(file, DELETE_SCRATCH);
	pooled_forget(path);
}

void pooled_put_seed(const struct keeper *k, const char *image, ProtobufCBinaryData seed)
{
	ProtobufCBinaryData now =
	    look(image, LEVEL_DISK) ? volume_load(image) : (ProtobufCBinaryData){0};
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

struct space pooled_space(const char *path, bool needed)
{
	_cleanup_free_ char *place = hv_xstrndup(path, strcspn(path, "/"));
	static uint64_t next_ms;

	if (!needed && mono_ms() < next_ms)
		return (struct space){0};
	next_ms = mono_ms() + ROOM_EVERY_MS;
	return storage_space(place);
}
