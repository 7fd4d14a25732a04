/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_volume.h - a <disk>'s source on any kind of storage. A *volume* here is one without a path (NEEDS_OPEN). */
#ifndef HV_HYPERVISOR_DEFINITION_DISK_VOLUME_H
#define HV_HYPERVISOR_DEFINITION_DISK_VOLUME_H

#include "hypervisor/definition/kept.h"
#include "proto/ceph.pb-c.h"
#include "proto/storage_kind.h"

/* The volume's whole name, malloc'ed. NULL: the disk has no such volume. */
char *disk_volume(xmlNodePtr disk);
/* The volume's name, or else device_source(). Malloc'ed. */
char *disk_path(xmlNodePtr disk);
/* STORAGE_KIND_FOLDER for all other disks. */
enum storage_kind disk_kind(xmlNodePtr disk);
bool disk_has(xmlNodePtr disk, unsigned abilities);
/* Does the guest see such a volume byte for byte? The first is also true for a snapshot of it. */
bool disk_is_raw_volume(xmlNodePtr disk);
bool disk_is_plain_volume(xmlNodePtr disk);
/* The way to the volume as the XML has it, without a key. The caller frees. NULL: it needs none. */
Hv__RbdImage *disk_way(xmlNodePtr disk);
/* Puts the disk on a raw volume in the storage with this place and source, which has NEEDS_OPEN. */
void disk_set_volume(xmlNodePtr disk, const char *place, const char *source, const char *name);
/* The same, and for a file or device, with what an administrator has given. False: see `v`. */
struct verdict;
bool disk_try_volume(xmlNodePtr disk, const char *place, const char *source, const char *name,
		     struct verdict *v);
bool disk_try_path(xmlNodePtr disk, const char *path, const char *format, struct verdict *v);
/* Gives a disk or an interface the source of one in another definition. */
void device_take_source(xmlNodePtr device, xmlNodePtr from);

#endif
