/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps that create, delete and grow the files of disks. */
#include "base/size.h"
#include "base/text.h"
#include "hypervisor/backup/bitmap.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/pool_listing.h"
#include "hypervisor/storage/volume_step.h"
#include "hypervisor/task/files.h"
#include "hypervisor/task/measure.h"
#include "storage/qemu_img.h"
#include "proto/disk_size.h"
#include "proto/storage_kind.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#define TIDY_MS 20000

enum job_step change_create(struct step *s)
{
	const Hv__VmChange *change = step_data(s, &hv__vm_change__descriptor);
	_cleanup_free_ char *why = NULL;

	if (*change->new_image)
		return files_convert_step(s, change);
	if (*change->rbd_disk)
		return volume_step_xml(s, VOLUME_CREATE, change->rbd_disk, change->new_bytes);
	if (program_run(qemu_img_create(change->new_file, change->new_bytes), QEMU_IMG_QUICK_MS,
			&why) != HV_OK)
		return job_finish(s->job, HV_IO, "%s", why);
	if (!file_call(FILE_SYNC, change->new_file, NULL))
		return job_finish(s->job, HV_IO, "%s cannot be synced: %m", change->new_file);
	return step_cancelled(s) ? job_finish(s->job, HV_CANCELLED, "cancelled") : step_done(s);
}

/* NULL: it is deleted. */
static const char *delete_unused(struct job *j, xmlDocPtr live, const char *path,
				 enum deletion reason)
{
	uint64_t mode = S_IFREG, locked = 0;

	if (!file_call(FILE_LINK_MODE, path, &mode) && errno != ENOENT)
		return strerror(errno);
	if (!S_ISREG(mode))
		return "it is not a regular file";
	if (!file_call(FILE_LOCKED, path, &locked))
		return strerror(errno);
	if (locked || device_find_source(live, path))
		return "it is still in use";
	return file_call_delete(path, j, reason) ? NULL : strerror(errno);
}

static enum job_step say_deleted(struct step *s, const char *name)
{
	return s->set_aside ? step_done(s) : job_finish(s->job, HV_OK, "%s is deleted", name);
}

/* The storage refuses to delete an image that is open. */
static enum job_step delete_image(struct step *s, const char *disk, const char *name,
				  enum deletion reason)
{
	_cleanup_free_ char *why = NULL;

	if (volume_step_remove(s, disk, reason) == JOB_WAIT)
		return JOB_WAIT;
	if (s->job->rc == HV_OK)
		return say_deleted(s, name);
	why = hv_xstrdup(s->job->text);
	return job_finish(s->job, s->job->rc, "the disk is detached, but %s is not deleted: %s",
			  name, why);
}

/* The definition may name a file there that the first start makes. An empty folder is no failure. */
static void tidy_folder(const struct step *s, const char *deleted)
{
	_cleanup_free_ char *folder = path_parent(deleted), *why = NULL;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;

	if (!storage_is_vm_folder(folder) || strstr(s->xml, path_base(folder)))
		return;
	files.folder = folder;
	plan.uuid = s->job->uuid;
	plan.files = &files;
	program_run(vm_files_start("tidy", &plan.base), TIDY_MS, &why);
}

static enum job_step delete_file(struct step *s, const char *done, const char *path,
				 enum deletion reason)
{
	_cleanup_doc_ xmlDocPtr live = s->domain ? change_read_live(s->domain) : NULL;
	const char *obstacle;

	if (s->domain && !live)
		return job_wait(s->job, 200);
	obstacle = delete_unused(s->job, pool_disks_resolved(live), path, reason);
	if (obstacle)
		return job_finish(s->job, HV_IO, "the %s, but %s is not deleted: %s", done, path,
				  obstacle);
	pool_listing_forget(s->v, path);
	tidy_folder(s, path);
	return say_deleted(s, path);
}

enum job_step change_delete(struct step *s)
{
	const Hv__VmChange *change = step_data(s, &hv__vm_change__descriptor);

	if (*change->rbd_disk)
		return delete_image(s, change->rbd_disk, change->old_file, DELETE_OFFERED);
	if (strcmp(change->verb, "vm set") == 0)
		return delete_file(s, "firmware is changed", change->old_file, DELETE_FOR_GOOD);
	return delete_file(s, "disk is detached", change->old_file, DELETE_OFFERED);
}

enum job_step change_undo(struct step *s)
{
	const Hv__VmChange *change = step_data(s, &hv__vm_change__descriptor);

	if (*change->rbd_disk)
		return delete_image(s, change->rbd_disk, change->new_file, DELETE_SCRATCH);
	return delete_file(s, "disk is detached", change->new_file, DELETE_SCRATCH);
}

/* ---- resize */

static const char *format_of(xmlNodePtr disk)
{
	return *tree_get(disk, "driver", "type") ? tree_get(disk, "driver", "type") : "raw";
}

/* Is it a volume without a path that no QEMU has open, and whose size is the disk's? */
static bool is_idle_image(const struct step *s, xmlNodePtr disk)
{
	return !s->domain && disk_is_raw_volume(disk);
}

/* False: the job has failed. */
static bool measure(struct step *s, xmlNodePtr disk, uint64_t *ret_bytes)
{
	_cleanup_free_ char *why = NULL;
	virDomainBlockInfo info = {0};
	struct disk_image image = {0};

	if (s->domain && virDomainGetBlockInfo(s->domain, device_key(disk), &info, 0) != 0)
		why = hv_xstrdup(conn_error());
	else if (!s->domain && *device_source(disk) != '/')
		why = hv_xstrdup("a disk that is no file grows only while the VM runs");
	else if (!s->domain)
		qemu_img_info(device_source(disk), format_of(disk), &image, &why);
	*ret_bytes = s->domain ? info.capacity : image.virtual_bytes;
	if (why)
		job_finish(s->job, HV_IO, "%s: %s", device_key(disk), why);
	return !why;
}

enum job_step resize_measure(struct step *s)
{
	Hv__DiskResize *resize = step_data(s, &hv__disk_resize__descriptor);
	_cleanup_doc_ xmlDocPtr doc = pool_disks_resolved(tree_read(s->xml));
	xmlNodePtr disk = device_find(doc, resize->device);
	uint64_t bytes;

	if (!disk || !tree_is_element(disk, "disk"))
		return job_finish(s->job, HV_NOT_FOUND,
				  "the VM has no disk '%.64s': see 'hvcluster disk list %s'",
				  resize->device, s->job->name);
	if (!disk_is_own(disk) && !tree_child(disk, "transient"))
		return job_finish(s->job, HV_REFUSED, "%s is read-only or shared", resize->device);
	if (is_idle_image(s, disk)) {
		enum job_step step = volume_step(s, VOLUME_SIZE, disk, 0);

		if (step == JOB_WAIT || s->job->rc != HV_OK)
			return step;
		bytes = strtoull(s->job->text, NULL, 10);
	} else if (!measure(s, disk, &bytes)) {
		return JOB_DONE;
	}
	resize->bytes = disk_size_rounded(resize->bytes + (resize->relative ? bytes : 0));
	resize->relative = false;
	if (resize->bytes < bytes)
		return job_finish(s->job, HV_REFUSED, DISK_SHRINKS, resize->device,
				  HV_SIZE_TEXT(bytes));
	measure_growth(s, bytes, resize->bytes);
	/* An unchanged size becomes "+0": a repeated resize-grow could not tell who has grown the disk. */
	if (resize->bytes == bytes) {
		resize->bytes = 0;
		resize->relative = true;
	}
	step_set_data(s, &resize->base);
	return step_done(s);
}

/* False: the job has failed. */
static bool prepare_growth(struct step *s, xmlNodePtr disk, uint64_t bytes)
{
	return host_prepare_writes(s->job, &(struct coming_writes){.path = device_source(disk),
								   .format = format_of(disk),
								   .disk_bytes = bytes,
								   .is_stopped = !s->domain});
}

enum job_step resize_grow(struct step *s)
{
	const Hv__DiskResize *resize = step_data(s, &hv__disk_resize__descriptor);
	_cleanup_doc_ xmlDocPtr doc = pool_disks_resolved(tree_read(s->xml));
	xmlNodePtr disk = device_find(doc, resize->device);
	_cleanup_free_ char *why = NULL;
	uint64_t bytes;

	if (!resize->bytes)
		return step_unchanged(s);
	if (!s->domain && !prepare_growth(s, disk, resize->bytes))
		return JOB_DONE;
	if (is_idle_image(s, disk)) {
		enum job_step step = volume_step(s, VOLUME_GROW, disk, resize->bytes);

		if (step == JOB_WAIT || s->job->rc != HV_OK)
			return step;
		bytes = resize->bytes;
	} else if (!measure(s, disk, &bytes)) {
		return JOB_DONE;
	}
	if (bytes < resize->bytes && strcmp(format_of(disk), "qcow2") == 0)
		bitmaps_remove_broken(s->domain, device_source(disk));
	if (bytes < resize->bytes && s->domain && !prepare_growth(s, disk, resize->bytes))
		return JOB_DONE;
	if (bytes < resize->bytes && s->domain &&
	    virDomainBlockResize(s->domain, device_key(disk), resize->bytes,
				 VIR_DOMAIN_BLOCK_RESIZE_BYTES) != 0)
		return step_libvirt_failed(s, resize->device);
	if (bytes < resize->bytes && !s->domain &&
	    program_run(qemu_img_resize(device_source(disk), format_of(disk), resize->bytes),
			QEMU_IMG_QUICK_MS, &why) != HV_OK)
		return job_finish(s->job, HV_IO, "%s", why);
	return job_finish(s->job, HV_OK,
			  "%s has %s; grow the partition and file system in the guest",
			  resize->device, HV_SIZE_TEXT(resize->bytes));
}
