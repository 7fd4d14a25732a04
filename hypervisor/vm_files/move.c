/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of a move to another storage (resource/controller/task/move.c). Each verb can be repeated. */
#include "hypervisor/vm_files/move.h"

#include "base/size.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/move/move_xml.h"
#include "hypervisor/vm_files/move_layers.h"
#include "hypervisor/vm_files/original.h"
#include "hypervisor/vm_files/volumes.h"
#include "hypervisor/vm_files/snapshots.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/moved_volume.h"
#include "storage/copy.h"
#include "storage/qemu_img.h"

#include <string.h>
#include <sys/stat.h>

static bool is_disk(const Hv__MovedVolume *v)
{
	return v->kind == HV__MOVED_VOLUME__KIND__DISK;
}

static struct disk_image image_of(const char *path, const char *format)
{
	_cleanup_free_ char *why = NULL;
	struct disk_image image;

	if (qemu_img_info(path, format, &image, &why) != HV_OK)
		fail(HV_IO, "%s", why);
	return image;
}

static struct volume source_of(const Hv__MovedVolume *v)
{
	return (struct volume){v->from, v->from_format};
}

static bool has_path(const char *volume)
{
	return !volume_has(volume, NEEDS_OPEN);
}

/* ---- check */

static bool is_same_file(const char *a, const char *b)
{
	struct stat x, y;

	return strcmp(a, b) == 0 || (stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev &&
				     x.st_ino == y.st_ino);
}

/* qemu-img follows the images' headers, and the VM its definition. */
static void check_chain(xmlNodePtr layer, const char *format)
{
	for (xmlNodePtr base; (base = tree_child(layer, "backingStore")); layer = base) {
		struct disk_image image = image_of(device_source(layer), format);

		if (!is_same_file(image.backing, device_source(base)))
			fail(
			    HV_REFUSED,
			    "%s names another backing file than the VM's definition: move it while "
			    "the VM runs",
			    device_source(layer));
		format = tree_get(base, "format", "type");
	}
}

static void check_internal(const Hv__DiskMoveJob *job, const char *path, const char *format)
{
	if (!job->move->keep_old && image_of(path, format).has_snapshots)
		fail(HV_REFUSED, "%s has internal snapshots, which a copy lacks: add --keep-old",
		     path);
}

/* Returns the bytes that its data takes. */
static uint64_t check_file(const Hv__DiskMoveJob *job, const Hv__MovedVolume *v, xmlNodePtr disk)
{
	check_internal(job, v->from, v->from_format);
	if (!job->running)
		check_chain(disk, v->from_format);
	if (v->n_layers) /* it is counted among them */
		return 0;
	if (job->running || original_of(disk).file)
		return original_limit_bytes(disk, volume_data(source_of(v)).bytes);
	/* qemu-img finds the holes also of a file system that does not tell them. */
	return strcmp(v->from_format, "raw") == 0 ? image_of(v->from, "raw").allocated_bytes
						  : volume_data(source_of(v)).bytes;
}

static void check(const Hv__DiskMoveJob *job)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(job->xml);
	const struct space space = storage_space(job->move->place);
	_cleanup_free_ char *lack = NULL;
	uint64_t bytes = HV_MIB; /* for tables and small files */

	for (size_t i = 0; i < job->move->n_volumes; i++) {
		const Hv__MovedVolume *v = job->move->volumes[i];
		xmlNodePtr disk = device_find(doc, v->device);

		if (has_path(v->to) && file_exists(v->to))
			fail(HV_EXISTS, "%s is in the way: delete it if nothing needs it", v->to);
		original_check(disk);
		bytes += move_layers_measure(v);
		if (v->n_layers)
			check_internal(job, v->layers[0]->from, v->layers[0]->format);
		if (!is_disk(v))
			continue;
		if (!job->running)
			volume_check_idle(v->from);
		bytes +=
		    has_path(v->from) ? check_file(job, v, disk) : volume_data(source_of(v)).bytes;
	}
	lack = room_lack(job->move->place, space, bytes, ROOM_ORDINARY);
	if (lack)
		fail(HV_NO_CAPACITY, "%s, or choose another storage", lack);
}

/* ---- the new volume */

/* The folder may hold other disks of the VM. */
static void begin(const Hv__DiskMoveJob *job)
{
	if (*job->move->folder &&
	    (!file_exists(job->move->folder) || folder_is_empty(job->move->folder)))
		folder_begin(job->move->folder, job->uuid);
}

static void check_shared(const Hv__DiskMoveJob *job)
{
	if (!file_exists(job->move->folder))
		fail(HV_REFUSED,
		     "%s is not shared with this host, so the VM could not fail over: mount the "
		     "shared storage there, or add --force",
		     job->move->place);
}

/* The last guard before a volume is deleted. */
static void check_unnamed(const Hv__DiskMoveJob *job, const char *volume)
{
	_cleanup_kept_ struct kept_list kept = {0};

	pool_disks_kept(job->xml, &kept);
	for (size_t i = 0; i < kept.count; i++)
		if (strcmp(kept.at[i].image ? kept.at[i].image : kept.at[i].path, volume) == 0)
			fail(HV_REFUSED, "the VM uses %s", volume);
}

/* Two paths may lead to one folder. */
static bool moves_firmware(const Hv__MovedVolume *v)
{
	_cleanup_free_ char *from = NULL, *to = NULL;

	if (*v->former_firmware != '/' || *v->new_firmware != '/')
		return *v->new_firmware;
	from = path_folder(v->former_firmware);
	to = path_folder(v->new_firmware);
	return !is_same_file(from, to);
}

/* An NVRAM goes to Ceph as a part of the firmware state, from which each host makes its file. */
static void make_nvram_part(const Hv__DiskMoveJob *job, const Hv__MovedVolume *v)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(job->xml);
	_cleanup_message_ Hv__FirmwareState *state = NULL;
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *copy = NULL;
	ProtobufCBinaryData bytes = file_get(v->from);

	move_xml_switch(doc, v);
	kept_read_doc(doc, &kept);
	copy = kept_firmware_copy(&kept, job->uuid);
	state = firmware_state_read(copy);
	if (!state)
		state = MESSAGE_NEW(firmware_state);
	firmware_part_set(state, HV__FIRMWARE_PART__KIND__NVRAM, bytes);
	free(bytes.data);
	firmware_state_write(copy, state);
}

/* A comparison has no limit of bandwidth, so a move that has one relies on the flush. */
static struct copy_options options_of(const Hv__DiskMove *move)
{
	return (struct copy_options){.bytes_per_s = move->bytes_per_s,
				     .verify = !move->keep_old && !move->bytes_per_s};
}

static void make_volume(const Hv__DiskMoveJob *job, const Hv__MovedVolume *v)
{
	volume_check_learned(v->from);
	volume_check_learned(v->to);
	if (job->running && moved_base(v, v->from))
		file_finish(file_create(v->to), v->to); /* libvirt formats it (move_mirror.c) */
	else if (job->running)
		volume_create(volume_for_disk(v->to), volume_bytes(source_of(v)));
	else
		volume_copy(source_of(v), volume_for_disk(v->to), options_of(job->move));
}

static void make_file(const Hv__DiskMoveJob *job, const Hv__MovedVolume *v)
{
	struct stat old;

	file_delete(v->to, DELETE_SCRATCH);
	if (v->kind == HV__MOVED_VOLUME__KIND__NVRAM && !file_exists(v->from))
		return; /* libvirt makes it at the first start */
	if (is_disk(v))
		make_volume(job, v);
	else
		volume_fetch(v->from, v->to);
	if (has_path(v->from) && !v->is_lun && stat(v->from, &old) == 0)
		snapshot_copy_owner(v->to, &old);
	path_sync(v->to);
	path_sync(job->move->folder);
}

/* A running VM's disk stays empty: QEMU fills it. */
static void make(const Hv__DiskMoveJob *job)
{
	const Hv__MovedVolume *v = job->move->volumes[job->move->at];
	_cleanup_message_ Hv__FirmwareState *state = NULL;
	bool becomes_part = v->kind == HV__MOVED_VOLUME__KIND__NVRAM && !*job->move->folder;
	bool mirrored = job->running && v->kind != HV__MOVED_VOLUME__KIND__SNAPSHOTS;
	_cleanup_doc_ xmlDocPtr doc = tree_read(job->xml);

	check_unnamed(job, v->to);
	move_layers_copy(v, mirrored, options_of(job->move));
	if (!becomes_part && (mirrored || !v->n_layers))
		(has_path(v->to) ? make_file : make_volume)(job, v);
	original_check(device_find(doc, v->device));
	state = moves_firmware(v) ? firmware_state_read(v->former_firmware) : NULL;
	if (state)
		firmware_state_write(v->new_firmware, state);
	if (becomes_part)
		make_nvram_part(job, v);
}

static void undo(const Hv__DiskMoveJob *job)
{
	const Hv__MovedVolume *v = job->move->volumes[job->move->at];

	check_unnamed(job, v->to);
	volume_check_learned(v->to);
	volume_discard(v->to, DELETE_SCRATCH);
	move_layers_undo(v);
	if (moves_firmware(v)) {
		check_unnamed(job, v->new_firmware);
		firmware_state_delete(v->new_firmware);
	}
	if (file_exists(job->move->folder) && folder_is_empty(job->move->folder))
		folder_discard(job->move->folder, job->uuid, DELETE_NO_DATA);
}

/* ---- the old volume */

/* The step has asked who else needs a file. The task's claim keeps other VMs off an image. */
static void drop(const Hv__DiskMoveJob *job)
{
	const char *old = moved_next_drop(job->move->volumes[job->move->at]);

	check_unnamed(job, old);
	if (has_path(old)) {
		folder_drop_file(old, job->uuid, DELETE_COPIED);
		return;
	}
	volume_check_learned(old);
	volume_check_removable(old);
	volume_remove(old, DELETE_COPIED);
}

void move_carry_out(const char *verb, const Hv__DiskMoveJob *job)
{
	static const struct {
		const char *verb;
		void (*run)(const Hv__DiskMoveJob *job);
	} rows[] = {{"check", check}, {"begin", begin},	 {"hosts", check_shared},
		    {"make", make},   {"undo", undo},	 {"undo-own", undo},
		    {"drop", drop},   {"drop-own", drop}};
	size_t i = 0;

	while (i < ARRAY_SIZE(rows) && strcmp(verb, rows[i].verb) != 0)
		i++;
	if (i == ARRAY_SIZE(rows) || !job->move || job->move->at >= job->move->n_volumes ||
	    !hv_uuid_valid(job->uuid))
		fail(HV_PROTOCOL, "the move is not understood");
	umask(022); /* QEMU's user must be able to enter the folder */
	volumes_learn(job->images, job->n_images);
	rows[i].run(job);
}
