/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * image.h - volumes with CAN_TRACK in vm-backup and vm-replica (doc/internals/backup.md, "Images of Ceph").
 *
 * A basis has a snapshot of each, which is named after the basis's bitmap.
 */
#ifndef HV_HYPERVISOR_VM_BACKUP_IMAGE_H
#define HV_HYPERVISOR_VM_BACKUP_IMAGE_H

#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/ids.h"
#include "proto/rc.h"
#include "storage/tracking.h"

#include <jansson.h>

/* A new image beside `neighbour`, named after a VM's folder as by `vm create`. Malloc'ed. */
char *image_named_after(const char *neighbour, const char *folder, const char *ending);

/* As volume_identify(), but a failure ends the program. */
struct volume_facts image_facts(const char *image);
bool image_snapshot(const char *image, const char *bitmap);
/* From one basis to another, or with NULL to now. The caller frees. NULL: they are not known. */
uint8_t *image_changes(const char *image, uint64_t bytes, const char *from, const char *to);
/* Deletes the snapshots of this prefix's kind, but for those whose bitmaps begin with one of `kept`. */
void image_tidy(const char *image, const char *prefix, char *const *kept, size_t n_kept);

/* Sets the bit of each chunk that has a change. */
void changes_mark(const uint8_t *changes, uint64_t bytes, uint32_t chunk_bytes, uint8_t *bits);

#endif
