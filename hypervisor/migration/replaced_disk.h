/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replaced_disk.h - a disk whose path no longer leads to the file that QEMU writes. A migration's target would open the other one. */
#ifndef HV_HYPERVISOR_MIGRATION_REPLACED_DISK_H
#define HV_HYPERVISOR_MIGRATION_REPLACED_DISK_H

/* Why the VM must not migrate; malloc'ed. NULL: no disk is known to be replaced. `xml` is the live one. */
char *replaced_disk_obstacle(const char *uuid, const char *xml);

#endif
