/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the files of a new VM. A repeated run begins again from nothing. */
#include "hypervisor/vm_files/bundle.h"
#include "hypervisor/vm_files/enrol.h"
#include "hypervisor/vm_files/foreign_image.h"
#include "hypervisor/vm_files/disk_copy.h"
#include "hypervisor/vm_files/lun_copy.h"
#include "hypervisor/vm_files/original.h"
#include "hypervisor/vm_files/vm_files.h"
#include "hypervisor/vm_files/volumes.h"
#include "storage/copy.h"
#include "storage/small_file.h"

#include <string.h>

/* The plan could know neither the size of a fetched image nor that of a compressed one. */
static void copy_image(const Hv__NewFile *file, const char *path)
{
	_cleanup_free_ char *fetched = hv_xasprintf("%s.fetched", path);
	const struct foreign_image image = {
	    .path = volumes_verbs_at(file->source)->image_file(file->source, fetched),
	    .name = file->source,
	    .into = file->image};
	uint64_t bytes = foreign_image_convert(&image, path, file->bytes);

	if (image.path == fetched || foreign_image_is_compressed(&image))
		create_check_size(file->source, bytes, file->bytes);
	file_delete(fetched, DELETE_SCRATCH);
}

static void make_disk(const Hv__VmPlan *plan, const Hv__NewFile *file, const char *path)
{
	if (!*file->source)
		volume_create(volume_of_disk(file, path), file->bytes);
	else if (file->on_original)
		original_make_overlay(plan, file, path);
	else if (!*file->source_format)
		copy_image(file, path);
	else
		disk_copy_make(plan, file, path);
}

static Hv__FirmwareState *firmware_of_source(const Hv__VmPlan *plan)
{
	_cleanup_free_ char *then =
	    hv_xasprintf("%s" FIRMWARE_SUFFIX, plan->files->snapshot_definition);

	return *plan->files->snapshot ? firmware_state_read(then)
				      : firmware_latest(plan->source_xml, plan->state_dir);
}

static void make_each(const Hv__VmPlan *plan)
{
	const Hv__VmFiles *files = plan->files;
	_cleanup_message_ Hv__FirmwareState *firmware = firmware_of_source(plan);
	_cleanup_(bundle_close) struct bundle bundle = {0};
	size_t disks_done = 0, passes = *files->archive ? 2 : 1; /* checksum, then copy */

	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *path = path_join(files->folder, file->name);

		if (file->kind == HV__NEW_FILE__KIND__DISK)
			progress_part(passes * disks_done++,
				      passes * files_count(files, file->kind));
		if (foreign_make(&bundle, files, file, path))
			continue;
		if (file->kind == HV__NEW_FILE__KIND__DISK) {
			make_disk(plan, file, path);
		} else if (firmware_is_file(file) && *plan->source_xml) {
			firmware_extract(firmware, file,
					 path); /* else libvirt makes it at the first start */
		} else if (firmware_is_file(file)) {
			file_copy(file->source, path);
		} else if (*file->source_format) {
			volume_fetch(file->source, path); /* of an isolated clone */
		} else if (*file->source) {
			seed_renew(file->source, path, plan);
		} else {
			seed_write(path, plan, files->user_data);
		}
	}
	firmware_tell_missing(firmware);
}

/* NULL: there are no more, or the plan has only a work folder. */
static const char *lasting_folder(const Hv__VmFiles *files, size_t n)
{
	return files->n_files && !*files->pool ? new_folder_at(files, n) : NULL;
}

void make_folder(const Hv__VmPlan *plan)
{
	const char *folder;

	for (size_t i = 0; (folder = lasting_folder(plan->files, i)); i++)
		folder_begin(folder, plan->uuid);
}

void make_check_shared(const Hv__VmPlan *plan)
{
	const char *folder;

	for (size_t i = 0; !plan->files->force && (folder = lasting_folder(plan->files, i)); i++) {
		_cleanup_free_ char *parent = path_folder(folder);

		if (!folder_belongs_to(folder, plan->uuid))
			fail(
			    HV_REFUSED,
			    "%s is not shared with the other hosts: mount the shared storage there",
			    parent);
	}
}

void make_begin(const Hv__VmPlan *plan)
{
	(*plan->files->pool ? work_folder_begin : folder_begin)(plan->files->folder, plan->uuid);
}

void make_finish(const Hv__VmPlan *plan)
{
	const char *folder;

	firmware_adopt(plan);
	for (size_t i = 0; (folder = new_folder_at(plan->files, i)); i++)
		path_sync(folder);
	volumes_make(plan);
}

void make_files(const Hv__VmPlan *plan)
{
	const Hv__VmFiles *files = plan->files;
	_cleanup_free_ char *sum = sum_of_text(plan->source_xml);

	if (*plan->source_xml && !*files->snapshot && strcmp(sum, files->source_sum) != 0)
		fail(HV_TRY_AGAIN, "the original was changed meanwhile: repeat the command");
	if (!files->n_files)
		return;
	make_begin(plan);
	if (files->lun_copy)
		lun_copy_fetch(plan);
	else if (*files->archive && !foreign_has_bundle(files))
		import_files(plan);
	else
		make_each(plan);
	originals_check(plan->xml);
	originals_check(plan->source_xml);
	enrol_new_vm(plan);
	make_finish(plan);
}

void make_added_disk(const Hv__VmPlan *plan)
{
	const Hv__NewFile *file = plan->files->n_files ? plan->files->files[0] : NULL;
	_cleanup_free_ char *path = NULL;

	if (!file || *file->source != '/')
		fail(HV_PROTOCOL, "the plan names no image");
	path = path_join(plan->files->folder, file->name);
	if (*file->image &&
	    foreign_image_is_compressed(&(struct foreign_image){.path = file->source}))
		fail(HV_BAD_INPUT, "%s is compressed: unpack it first", file->source);
	in_use_refuse(file->source);
	create_check_size(file->source,
			  foreign_image_bytes(
			      &(struct foreign_image){.path = file->source, .name = file->source}),
			  file->bytes);
	copy_image(file, path);
}

bool files_have_firmware_copy(const Hv__VmFiles *files)
{
	return files_count(files, HV__NEW_FILE__KIND__TPM) ||
	       (*files->pool && files_count(files, HV__NEW_FILE__KIND__NVRAM));
}

bool files_lie_beside(const Hv__VmFiles *files, const char *path)
{
	const char *folder;

	for (size_t i = 0; i < files->n_files; i++)
		if (*files->files[i]->image && small_file_is_of(path, files->files[i]->image))
			return true;
	for (size_t i = 0; (folder = new_folder_at(files, i)); i++)
		if (storage_lies_in(path, folder))
			return true;
	return false;
}
