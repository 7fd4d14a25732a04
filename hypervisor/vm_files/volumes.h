/* SPDX-License-Identifier: GPL-2.0-or-later */
/* volumes.h - the files of a plan that are volumes outside of the VM's folder (NewFile.image). */
#ifndef HV_HYPERVISOR_VM_FILES_VOLUMES_H
#define HV_HYPERVISOR_VM_FILES_VOLUMES_H

#include "hypervisor/vm_files/vm_files.h"
#include "storage/volume.h"

/* The name of a new VM's volume, without its storage. `part` is the disk's target. */
char *volumes_new_name(const char *folder, const char *part);
/* Plans volumes for the new disks, if the spec asks for that; with files->pool also for the seed. */
void volumes_place_disks(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec);
/* Plans the copy of a volume beside its original. That of a file stays in the VM's folder. */
void volumes_place_copy(const Hv__VmFiles *files, Hv__NewFile *file, xmlNodePtr disk,
			xmlNodePtr original);
/* Puts a <disk> on a file, or on a volume by its whole name. The name may be a text of that <disk>. */
void volumes_attach(xmlNodePtr disk, const char *name);
/* Puts it on the volume that is planned for the file, if there is one. */
void volumes_attach_new(xmlNodePtr disk, const Hv__NewFile *file);
/* volume_outside_storage() for any <disk>. */
char *volumes_outside_storage(xmlNodePtr disk);
/* Where a new disk goes: to its volume, or else to `path` in the VM's folder. */
struct volume volume_of_disk(const Hv__NewFile *file, const char *path);
/* Turns the files in the VM's folder into their volumes. One without a file must exist already. */
void volumes_make(const Hv__VmPlan *plan);
/* Deletes the VM's firmware state, and the state of a copy's keeper, if they are in no folder. */
void volumes_delete_firmware(const Hv__VmPlan *plan);
void volumes_undo(const Hv__VmPlan *plan);
/* For the volumes that go with the VM. */
void volumes_each_old(const Hv__VmPlan *plan, void (*verb)(const char *name));

/* Has the list this file or volume, in any use? */
bool volumes_are_named(const struct kept_list *list, const struct kept *k);
/* Its name for Replacement.old_files, malloc'ed. NULL: it stays when the VM gives it up. */
char *volumes_old_name(const struct kept *k, bool drops_images);

/* A plan's steps that differ between files and volumes. All members are set. */
struct volumes_verbs {
	void (*attach)(xmlNodePtr disk, const char *name);
	/* Fails if a foreign image does not fit the disk. Returns its size; 0: only the copy will tell. */
	uint64_t (*check_image)(const char *name, uint64_t disk_bytes);
	/* The checks of a foreign image read a file: the image itself, or `scratch` with its bytes. */
	const char *(*image_file)(const char *name, const char *scratch);
	/* Does a restore in place delete it? */
	bool (*is_replaced)(const struct kept *k, const char *name, bool drops_images);
	/* Deletes a file of a snapshot, or a replaced one, with what lies beside it. */
	void (*drop)(const char *name, const char *uuid, enum deletion reason);
	void (*drop_firmware)(const char *copy);
};
const struct volumes_verbs *volumes_verbs_at(const char *name);

#endif
