/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lun_copy.h - a VM whose files are fetched from an array's snapshot or clone of a storage. Errors end the program.
 *
 * Only this process and its children see the copy, below LUN_COPY, and it is gone when the process ends. Headers
 * and definitions there name the original's files, so each name is translated, and none leads out of the copy.
 */
#ifndef HV_HYPERVISOR_VM_FILES_LUN_COPY_H
#define HV_HYPERVISOR_VM_FILES_LUN_COPY_H

#include "hypervisor/vm_files/vm_files.h"

/* The portable definition. Lists in the plan the files to fetch, and the disks that lie elsewhere. */
xmlDocPtr lun_copy_definition(const Hv__VmSpec *spec, Hv__VmPlan *plan);
/* Makes the files in the new VM's folder. */
void lun_copy_fetch(const Hv__VmPlan *plan);

#endif
