/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replaced_disk.h - finds a disk whose path no longer leads to the file that QEMU writes. A migration's
 * target, or the VM's next start, would open the other file.
 *
 * Device and inode are compared, since the name of an open file does not show what another NFS client
 * has done. vm-files looks the paths up, because storage may hang. A path without an answer is no finding.
 */
#ifndef HV_HYPERVISOR_MIGRATION_REPLACED_DISK_H
#define HV_HYPERVISOR_MIGRATION_REPLACED_DISK_H

#include "hypervisor/compat/fitness_table.h"

#define REPLACED_DISK_EVERY_MS 20000

/* Why the VM must not migrate; malloc'ed. NULL: no disk is known to be replaced. `xml` is the live one. Blocks. */
char *replaced_disk_obstacle(const char *uuid, const char *xml);
/*
 * Main loop, every few seconds. Keeps the condition DISK_REPLACED for the running ones of `vms`. A thread
 * looks every REPLACED_DISK_EVERY_MS, and at each call while it has a finding.
 */
void replaced_disk_watch(const struct fitness_table *vms, uint64_t now_ms);

#endif
