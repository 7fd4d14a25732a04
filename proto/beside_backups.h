/* SPDX-License-Identifier: GPL-2.0-or-later */
/* beside_backups.h - the warning for disks that go to the storage of a backup target. */
#ifndef HV_PROTO_BESIDE_BACKUPS_H
#define HV_PROTO_BESIDE_BACKUPS_H

/* Takes the names of the storage and of the target. */
#define BESIDE_BACKUPS                                                                             \
	"storage %s holds backup target %s: if it is lost, so are the VM and its backups there, "  \
	"and if backups fill it, the VM pauses"

#define BACKUP_TARGET_MARKER "hvcluster-target" /* a file in each backup target */

#endif
