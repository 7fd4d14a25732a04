/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * turn_bitmap.h - the copy's next basis when libvirt copies the disks to the copy's host.
 *
 * QEMU takes a migrated bitmap out of the source's file. The job therefore leaves a *mark* for each disk, with
 * the bitmap's name and the file's stamp, and the chore makes that bitmap anew in a file that is unchanged.
 * Errors are not reported: without the bitmap on both hosts the disks are compared. All of this blocks.
 */
#ifndef HV_HYPERVISOR_MIGRATION_TURN_BITMAP_H
#define HV_HYPERVISOR_MIGRATION_TURN_BITMAP_H

#include <libvirt/libvirt.h>

struct job;

/* Before libvirt's call, with active disks. After a failed migration the next sender removes it. */
void turn_bitmap_add(const struct job *j, virDomainPtr d);
/* After the VM has left. */
void turn_bitmap_mark(const struct job *j, const char *run_dir);
/* For the chore. Uses the disk's mark up. */
void turn_bitmap_restore(const char *disk, const char *run_dir);

#endif
