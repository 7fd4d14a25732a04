/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_call.h - hypervisord's calls of rbd-volume. */
#ifndef HV_STORAGE_RBD_HOST_RBD_CALL_H
#define HV_STORAGE_RBD_HOST_RBD_CALL_H

#include "hypervisor/storage/host_verbs.h"

extern const struct call_verbs rbd_calls;
extern const struct disk_verbs rbd_disks;

#endif
