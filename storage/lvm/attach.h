/* SPDX-License-Identifier: GPL-2.0-or-later */
/* attach.h - the kind lvm in storage-probe (storage/probe.h): a folder that lun-server provides. */
#ifndef HV_STORAGE_LVM_ATTACH_H
#define HV_STORAGE_LVM_ATTACH_H

#define LUN_MOUNT_TYPE "fuse.hvcluster-lun"

int lun_attach(const char *place, const char *source);
int lun_detach(const char *place);

#endif
