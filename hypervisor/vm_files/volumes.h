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
/* Puts a <disk> on a volume of a storage with NEEDS_OPEN. The name may be a text of that <disk>. */
void volumes_attach(xmlNodePtr disk, const char *name);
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
/* Deletes a file of a snapshot, or a replaced one, that has no path. */
void volumes_drop(const char *name, enum deletion reason);

#endif
