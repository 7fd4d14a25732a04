/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_copy.h - the disks of clones, exports and templates. */
#ifndef HV_HYPERVISOR_VM_FILES_DISK_COPY_H
#define HV_HYPERVISOR_VM_FILES_DISK_COPY_H

#include "hypervisor/vm_files/vm_files.h"

/* After volumes_place_disks(): places the copies that keep their pools, and notes the bases of thin ones. */
void disk_copy_plan(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec);
/* Makes volume_of_disk() from the file's source, in full or thin. */
void disk_copy_make(const Hv__VmPlan *plan, const Hv__NewFile *file, const char *path);

/* The steps of the task "template". */
void template_disks_snapshot(const Hv__VmPlan *plan);
void template_disks_unsnapshot(const Hv__VmPlan *plan);
/* Deletes the snapshots, unless one of the volumes has a clone. */
void template_disks_end(const Hv__VmPlan *plan);

#endif
