/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_disks.h - the disks of a running guest, by libvirt's status file. Drives for media do not count.
 *
 * libvirt writes that file in one fixed form, so the text is searched: libxml2 and what it loads
 * would be locked into memory with lease-keeper.
 */
#ifndef HV_FENCE_KEEPER_GUEST_DISKS_H
#define HV_FENCE_KEEPER_GUEST_DISKS_H

#include "base/base.h"

/* A file, a device, a volume of a network protocol, or with only NULLs none of these. */
struct guest_disk {
	char *path;
	char *protocol, *name;
};

/* Begin with the file's text in `*at`. False: there is no further disk. Frees the former `*disk`. */
bool guest_disk_next(const char **at, struct guest_disk *disk);

#endif
