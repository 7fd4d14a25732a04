/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of a move to another storage (resource/controller/task/move.c). Each verb can be repeated. */
#include "hypervisor/vm_files/move.h"

#include "hypervisor/disk/qemu_img.h"
#include "hypervisor/vm_files/snapshots.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/size.h"

#include <jansson.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define SPARE_MAX HV_GIB /* guests on the target go on writing */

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

static uint64_t bytes_of_copy(const Hv__MovedVolume *v)
{
	_cleanup_program_ struct program *p = qemu_img_measure(v->from, v->from_format);
	json_auto_t *sizes = NULL;

	await_program(p);
	if (program_error(p))
		fail(HV_IO, "cannot read %s: %s", v->from, program_error(p));
	sizes = json_loads(program_output(p), 0, NULL);
	return (uint64_t)json_integer_value(json_object_get(sizes, "required"));
}

static void check_room(const char *place, uint64_t bytes)
{
	struct statvfs fs;

	if (statvfs(place, &fs) != 0)
		fail_errno("find", place);
	bytes += HV_MIB + (bytes / 16 < SPARE_MAX ? bytes / 16 : SPARE_MAX);
	if (fs.f_blocks && (uint64_t)fs.f_bavail * fs.f_frsize < bytes)
		fail(HV_NO_CAPACITY,
		     "the move needs %s in %s, which has %s free: make room there, or choose "
		     "another "
		     "storage",
		     HV_SIZE_TEXT(bytes), place, HV_SIZE_TEXT((uint64_t)fs.f_bavail * fs.f_frsize));
}

static void check(const Hv__DiskMoveJob *job)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(job->xml);
	uint64_t bytes = 0;

	for (size_t i = 0; i < job->move->n_volumes; i++) {
		const Hv__MovedVolume *v = job->move->volumes[i];

		if (file_exists(v->to))
			fail(HV_EXISTS, "%s is in the way: delete it if nothing needs it", v->to);
		if (!is_disk(v))
			continue;
		if (!job->move->keep_old && image_of(v->from, v->from_format).has_snapshots)
			fail(HV_REFUSED,
			     "%s has internal snapshots, which a copy lacks: add --keep-old",
			     v->from);
		if (!job->running)
			check_chain(device_find(doc, v->device), v->from_format);
		/* qemu-img finds the holes also of a file system that does not tell them. */
		bytes += !job->running && strcmp(v->from_format, "raw") == 0
			     ? image_of(v->from, "raw").allocated_bytes
			     : bytes_of_copy(v);
	}
	check_room(job->move->place, bytes);
}

/* ---- the new volume */

/* The folder may hold other disks of the VM. */
static void begin(const Hv__DiskMoveJob *job)
{
	if (!file_exists(job->move->folder) || folder_is_empty(job->move->folder))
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

	kept_read(job->xml, strlen(job->xml), &kept);
	if (kept_find(&kept, volume))
		fail(HV_REFUSED, "the VM uses %s", volume);
}

/* Where the firmware state goes with this disk; NULL: it stays. */
static char *new_firmware(const Hv__DiskMoveJob *job, const Hv__MovedVolume *v)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(job->xml, strlen(job->xml), &kept);
	if (!*v->former_firmware || !kept.folder || is_same_file(kept.folder, job->move->folder))
		return NULL;
	return path_join(job->move->folder, basename(v->former_firmware));
}

/* A running VM's disk stays empty: QEMU fills it. */
static void make(const Hv__DiskMoveJob *job)
{
	const Hv__MovedVolume *v = job->move->volumes[job->move->at];
	_cleanup_free_ char *firmware = new_firmware(job, v);
	_cleanup_message_ Hv__FirmwareState *state = NULL;
	struct stat old;

	check_unnamed(job, v->to);
	file_delete(v->to);
	if (v->kind == HV__MOVED_VOLUME__KIND__NVRAM && !file_exists(v->from))
		return; /* libvirt makes it at the first start */
	if (stat(v->from, &old) != 0)
		fail_errno("find", v->from);
	if (!is_disk(v))
		file_copy(v->from, v->to);
	else if (job->running)
		finish_program(
		    qemu_img_create(v->to, image_of(v->from, v->from_format).virtual_bytes), v->to);
	else
		finish_program(
		    qemu_img_convert_at(v->from, v->from_format, v->to, job->move->bytes_per_s),
		    v->to);
	snapshot_copy_owner(v->to, &old);
	path_sync(v->to);
	path_sync(job->move->folder);
	state = firmware ? firmware_state_read(v->former_firmware) : NULL;
	if (state)
		firmware_state_write(firmware, state);
}

static void undo(const Hv__DiskMoveJob *job)
{
	const Hv__MovedVolume *v = job->move->volumes[job->move->at];
	_cleanup_free_ char *firmware = new_firmware(job, v);

	if (!file_exists(job->move->folder))
		return;
	check_unnamed(job, v->to);
	file_delete(v->to);
	if (firmware)
		file_delete(firmware);
	if (folder_is_empty(job->move->folder))
		folder_discard(job->move->folder, job->uuid);
}

/* ---- the old volume */

/* The step has asked who else needs it. */
static void drop(const Hv__DiskMoveJob *job)
{
	const char *old = job->move->volumes[job->move->at]->from;

	check_unnamed(job, old);
	replace_drop_file(old, job->uuid);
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
	rows[i].run(job);
}
