/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshots.h - the parts of vm-files that make and look at the files of a VM's snapshots. */
#ifndef HV_HYPERVISOR_VM_FILES_SNAPSHOTS_H
#define HV_HYPERVISOR_VM_FILES_SNAPSHOTS_H

#include "hypervisor/vm_files/util.h"
#include "proto/snapshot.pb-c.h"

/* Files in a disk's chain. libvirt 11.3 cannot parse QEMU's description of a longer one. */
#define SNAPSHOT_LAYERS_MAX 25

/* Fills in what is there, and appends strangers. Fails if a disk of `covered` has no layer left. */
void snapshot_survey(Hv__SnapshotSurvey *survey);
/* Fails if a storage would fill up during the survey's cleanup. Needs the filled-in survey. */
void snapshot_check_room(const Hv__SnapshotSurvey *survey);
/* Fails if a merge would change a disk's size. Only after snapshot_check_room(), which checks the indexes. */
void snapshot_check_sizes(const Hv__SnapshotSurvey *survey);
/* Fails if another process has locked the base of a merge. Needs a cleanup that the above has passed. */
void snapshot_check_locks(const Hv__SnapshotSurvey *survey);

/* Each function may be repeated, and its files are durable afterwards. */
void snapshot_make_overlay(const Hv__SnapshotDisk *disk);
/* Gives a new file the owner and the mode of the disk that it continues. */
void snapshot_copy_owner(const char *overlay, const struct stat *base);
void snapshot_write_definition(const Hv__SnapshotDefinition *file);
/* Fills in file->xml. */
void snapshot_read_definition(Hv__SnapshotDefinition *file);

#endif
