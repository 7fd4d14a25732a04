/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_watch.h - probes the pool that QEMU or qemu-img copies into. They wait without an error when it fails. */
#ifndef HV_STORAGE_RBD_RBD_WATCH_H
#define HV_STORAGE_RBD_RBD_WATCH_H

#include "storage/rbd/rbd_program.h"
#include "proto/ids.h"

/* Initialise with {0}. */
struct rbd_watch {
	struct program *probe;
	uint64_t next_ms;
	bool full;
	char fault[HV_TEXT_MAX]; /* with the next step; empty while the pool works */
};

/* Does not block. */
void rbd_watch_poll(struct rbd_watch *w, const Hv__RbdImage *image);
void rbd_watch_done(struct rbd_watch *w);

#endif
