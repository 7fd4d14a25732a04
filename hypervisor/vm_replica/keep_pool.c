/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A copy in a pool of Ceph: its disks are raw images, and their overlays are images with qcow2 in them.
 * Each question to Ceph costs a process, and the keeper is the only writer, so answers are remembered.
 */
#include "hypervisor/vm_replica/keep.h"

#include "base/clock.h"
#include "base/size.h"
#include "hypervisor/vm_files/volumes.h"
#include "storage/copy.h"
#include "storage/qemu_img.h"
#include "storage/rbd/rbd_program.h"

#define ROOM_EVERY_MS 10000

struct answer {
	struct answer *next;
	char *image;
	bool valid, exists, removed;
	struct image_facts facts;
};

static struct answer *answer_for(const char *image)
{
	static struct answer *first;
	struct answer *a = first;

	while (a && strcmp(a->image, image) != 0)
		a = a->next;
	if (!a)
		a = first = hv_xmemdup(&(struct answer){.next = first, .image = hv_xstrdup(image)},
				       sizeof(*a));
	return a;
}

static const struct image_facts *look(const char *image, enum level level)
{
	const Hv__RbdImage request = image_request(image);
	struct answer *a = answer_for(image);

	if (!a->valid && level == LEVEL_DISK) {
		enum hv_rc rc = image_identify(image, &a->facts);

		if (rc != HV_OK && rc != HV_NOT_FOUND)
			fail(HV_IO, "%s", image_error());
		a->exists = rc == HV_OK;
	} else if (!a->valid) {
		const char *size = image_ask("overlay-size", &request);

		a->exists = *size;
		a->facts.bytes = strtoull(size, NULL, 10);
	}
	a->removed &= !a->exists;
	a->valid = true;
	return a->exists ? &a->facts : NULL;
}

const struct image_facts *pooled_look(const char *path, enum level level)
{
	return rbd_image_at(path) ? look(rbd_image_at(path), level) : NULL;
}

bool disk_exists(const char *path)
{
	return rbd_image_at(path) ? pooled_look(path, LEVEL_DISK) != NULL : file_exists(path);
}

void pooled_forget(const char *path)
{
	if (rbd_image_at(path))
		answer_for(rbd_image_at(path))->valid = false;
}

/* Does not look first: an image that a killed keeper has half made or half removed seems absent. */
void pooled_delete(const char *path)
{
	struct answer *a = answer_for(rbd_image_at(path));

	if (!a->valid || !a->removed)
		image_do("remove", a->image, 0);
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
	Hv__RbdImage request = image_request(rbd_image_at(path));

	if (level != LEVEL_DISK &&
	    program_run(qemu_img_create(file, bytes), QEMU_IMG_QUICK_MS, &why) != HV_OK)
		fail(HV_IO, "%s", why);
	request.file = file;
	request.bytes = bytes;
	image_ask(level == LEVEL_DISK ? "create" : "overlay", &request);
	file_delete(file);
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
	file_delete(file);
	answer_for(image)->valid = false;
}

uint64_t pooled_used(const char *path)
{
	Hv__RbdImage request = image_request(rbd_image_at(path));
	uint64_t used;

	request.names = &request.name;
	request.n_names = 1;
	used = rbd_number_in(image_ask("measure", &request), 1);
	return used == UINT64_MAX ? 0 : used;
}

struct space pooled_space(const char *path, bool needed)
{
	const Hv__RbdImage request = image_request(rbd_image_at(path));
	static uint64_t next_ms;
	const char *shown;

	if (!needed && mono_ms() < next_ms)
		return (struct space){0};
	next_ms = mono_ms() + ROOM_EVERY_MS;
	shown = image_ask("show", &request);
	return (struct space){.bytes = rbd_number_in(shown, 3),
			      .free_bytes = rbd_number_in(shown, 4)};
}
