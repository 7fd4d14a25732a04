/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_watch.h - probes the pool that QEMU or qemu-img copies into. They wait without an error when it fails. */
#ifndef HV_STORAGE_RBD_RBD_WATCH_H
#define HV_STORAGE_RBD_RBD_WATCH_H

#include "storage/rbd/rbd_program.h"
#include "storage/write_watch.h"

/* Does not block. */
void rbd_watch_poll(struct write_watch *w, const Hv__RbdImage *image);

#endif
