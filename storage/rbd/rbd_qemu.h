/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_qemu.h - has a QEMU opened images of Ceph? Any thread but the main loop's. */
#ifndef HV_STORAGE_RBD_RBD_QEMU_H
#define HV_STORAGE_RBD_RBD_QEMU_H

#include "base/base.h"

#include <sys/types.h>

bool rbd_qemu_has_images(pid_t pid);

#endif
