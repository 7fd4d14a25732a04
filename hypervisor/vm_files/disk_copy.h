/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd_copy.h - clones, exports and templates with disks on Ceph.
 *
 * Each image of a template has a snapshot in Ceph, on which its thin clones lie. `vm template`
 * replaces an older one, which Ceph keeps out of sight for as long as it has clones.
 */
#ifndef HV_HYPERVISOR_VM_FILES_DISK_COPY_H
#define HV_HYPERVISOR_VM_FILES_DISK_COPY_H

#include "hypervisor/vm_files/volumes.h"

/* Is it the copy of a VM's disk, from or to Ceph? */
bool rbd_copy_applies(const Hv__NewFile *file);
/* After rbd_place_disks(): places the copies that keep their pools, and notes the bases of thin ones. */
void rbd_copy_plan(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec);
/* Makes the file's image, or if it has none the qcow2 file `path`. */
void rbd_copy_make(const Hv__VmPlan *plan, const Hv__NewFile *file, const char *path);

/* The steps of the task "template". */
void rbd_template_snapshot(const Hv__VmPlan *plan);
void rbd_template_unsnapshot(const Hv__VmPlan *plan);
/* Deletes the snapshots, unless one of the images has a clone. */
void rbd_template_end(const Hv__VmPlan *plan);

#endif
