/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pool_disk.h - a disk that is a volume of a libvirt pool, as the file or device that it is on this
 * host. Whoever works on a disk's data resolves it first, and then knows no pools.
 */
#ifndef HV_HYPERVISOR_DEFINITION_POOL_DISK_H
#define HV_HYPERVISOR_DEFINITION_POOL_DISK_H

#include "hypervisor/definition/kept.h"

/* Rewrites the disk and its backing files. A volume without a path in an active pool stays. */
void pool_disk_resolve(xmlNodePtr disk);
/* The same for a VM's own disks. Returns `doc`, which may be NULL. */
xmlDocPtr pool_disks_resolved(xmlDocPtr doc);
/* The same, but a volume that is a device stays. */
xmlDocPtr pool_files_resolved(xmlDocPtr doc);
/* kept_read() of the resolved XML. The firmware state is not in that list's folder. */
void pool_disks_kept(const char *xml, struct kept_list *list);

/* The path of a volume that is a file of an active pool (malloc'ed); else NULL. `pool` may be "". */
char *pool_file(const char *pool, const char *volume);
/* Is it a volume, and one of the VM's own disks? */
bool pool_disk_is_own(const struct kept *k);
/* As kept_dies_with_vm(). Also true if only another host can tell. */
bool pool_disk_may_die_with_vm(const struct kept *k);

#endif
