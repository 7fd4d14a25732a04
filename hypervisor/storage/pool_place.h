/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pool_place.h - where a storage pool of libvirt is on this host, without asking libvirt, which may
 * hang: it keeps the XML of each pool that is active in /run, and removes it when the pool ends.
 */
#ifndef HV_HYPERVISOR_STORAGE_POOL_PLACE_H
#define HV_HYPERVISOR_STORAGE_POOL_PLACE_H

#include "base/base.h"

#define POOL_PLACE_DIR "/run/libvirt/storage"
#define POOL_DEFINED_DIR "/etc/libvirt/storage"

/*
 * True: the pool is active; *ret is the folder in which its volumes are, NULL where they are no
 * files (LVM, Ceph). False: it is not, and *ret says so. Malloc'ed.
 */
bool pool_place(const char *dir, const char *name, char **ret);
/* The path of a volume, also if its pool is only defined. Malloc'ed; NULL: it is no file here. */
char *pool_volume_path(const char *pool, const char *volume);
/* The file or block device of a volume in an active pool. Malloc'ed; NULL: its name tells no path. */
char *pool_active_volume(const char *dir, const char *pool, const char *volume, bool *ret_device);

#endif
