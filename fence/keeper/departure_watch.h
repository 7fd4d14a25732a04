/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * departure_watch.h - finds the noted migrations whose guests have left this host (fence/departure.h).
 *
 * The proof is that of hypervisor/migration/handover.h: libvirt's log says that the domain ended by
 * migration, and no QEMU of it can run. Reading either may hang, so a thread of disk-reader does it.
 */
#ifndef HV_FENCE_KEEPER_DEPARTURE_WATCH_H
#define HV_FENCE_KEEPER_DEPARTURE_WATCH_H

#include "fence/departure.h"

#include <stdatomic.h>

struct departure_watch {
	_Atomic bool busy; /* the thread has `found` */
	struct departures found;
};

/* `folder` is the board's. Waits a moment at most; a look that hangs finds nothing. */
void departure_watch_look(struct departure_watch *w, const char *folder, struct departures *ret);

#endif
