/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mirror.h - jobs of QEMU that pass each write of a guest on to a socket, for the holder of the turn
 * (pull.h). libvirt does not know them, and so migrates the VM meanwhile. All of this blocks.
 */
#ifndef HV_HYPERVISOR_BACKUP_MIRROR_H
#define HV_HYPERVISOR_BACKUP_MIRROR_H

#include "hypervisor/backup/bitmap.h"

#define MIRROR_SOCKET "mirror" /* for pull_path() */

/* Another thread must serve that socket meanwhile. False: QEMU refuses. */
bool mirror_begin(virDomainPtr d, const json_t *node, const char *disk);
/* QEMU's NBD server, for bitmaps_export() without a job of libvirt. */
bool mirror_server_start(virDomainPtr d, const char *socket);
bool mirror_server_stop(virDomainPtr d);
/* Ends the jobs and the server, if the socket exists. */
void mirrors_end(virDomainPtr d);

#endif
