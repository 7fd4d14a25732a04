/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of a restore in place, right before and after the VM gets its new definition. */
#include "hypervisor/vm_files/vm_files.h"

#include "base/file.h"
#include "hypervisor/vm_backup/checkpoint.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/storage_kind.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * The guest has run since the TPM's state was restored, and the newest state wins (firmware.h). So
 * the copy is dated after the guest's end. A part without data removes the hosts' files.
 */
static void renew_firmware(const Hv__VmPlan *plan)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(plan->xml, strlen(plan->xml));
	_cleanup_message_ Hv__FirmwareState *state = MESSAGE_NEW(firmware_state), *restored = NULL;

	if (!files)
		return;
	restored = firmware_state_read(files->copy);
	FIRMWARE_EACH (kind) {
		const Hv__FirmwarePart *part = firmware_part(restored, kind);

		if (firmware_is_local(files, kind))
			firmware_part_set(state, kind,
					  part ? part->data : (ProtobufCBinaryData){0});
	}
	firmware_state_write(files->copy, state);
}

/* The hosts move the copy with the first disk, too, but only those that have seen its former place. */
static void carry_firmware(const Hv__VmPlan *plan)
{
	_cleanup_message_ Hv__FirmwareFiles *from =
	    firmware_files(plan->source_xml, strlen(plan->source_xml));
	_cleanup_message_ Hv__FirmwareFiles *to = firmware_files(plan->xml, strlen(plan->xml));
	_cleanup_message_ Hv__FirmwareState *state = NULL;

	if (from && to && *from->copy && files_lie_beside(plan->files, to->copy))
		state = firmware_state_read(from->copy);
	if (state)
		firmware_state_write(to->copy, state);
}

/* Running clones may have the former file open, so that is kept. A repeated step finds its work done. */
static void put_base(const Hv__VmPlan *plan, const Hv__NewFile *file)
{
	const char *folder = new_file_folder(plan->files, file);
	_cleanup_free_ char *path = new_file_path(plan->files, file);
	_cleanup_free_ char *aside = new_file_aside(plan->files, file);

	if (file_exists(path)) {
		if (file_exists(file->base_path) && !file_rename(file->base_path, aside, 0))
			fail_errno("rename", file->base_path);
		if (!file_rename(path, file->base_path, 0))
			fail_errno("create", file->base_path);
	}
	volume_check_exists(file->base_path);
	folder_tidy(folder, plan->uuid);
}

void replace_ready(const Hv__VmPlan *plan)
{
	const Hv__VmFiles *files = plan->files;

	for (size_t i = 0; i < files->n_files; i++) {
		_cleanup_free_ char *path = new_file_path(files, files->files[i]);
		_cleanup_free_ char *checkpoint = hv_xasprintf("%s." CHECKPOINT_NAME, path);

		if (!*files->files[i]->image && file_exists(checkpoint))
			fail(HV_TRY_AGAIN,
			     "%s is not complete on this host, because another one has ended the "
			     "restore: repeat the command",
			     path);
		if (!firmware_is_file(files->files[i]) && !*files->files[i]->base_path)
			volume_check_exists(volume_of_disk(files->files[i], path).name);
	}
	for (size_t i = 0; i < files->n_files; i++)
		if (*files->files[i]->base_path)
			put_base(plan, files->files[i]);
	if (files_have_firmware_copy(files))
		renew_firmware(plan);
	else
		carry_firmware(plan);
}

/* The step has asked who else needs the file. */
void replace_drop(const Hv__VmPlan *plan)
{
	const Hv__Replacement *r = plan->files->replacement;
	const char *last = r && r->n_old_files ? r->old_files[r->n_old_files - 1] : "";

	volumes_verbs_at(last)->drop(last, plan->uuid, DELETE_OFFERED);
}
