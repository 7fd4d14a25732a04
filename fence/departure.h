/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * departure.h - a host that is apart tells in its probes which migrations have left it.
 *
 * PURE. libvirt ends a migration without clusterd, and the guest stays paused at the target until the log
 * has the source's result. A guest that is merely missing in the probes proves nothing: it may have run on
 * and crashed. So the result takes another way, with the same proof as hypervisord's:
 *
 *   1. clusterd notes this host's migrations in DEPARTURES_FILE.
 *   2. While the host is apart, disk-reader looks for the proof (keeper/departure_watch.h).
 *   3. lease-keeper puts each proven departure among the guests of its probes.
 *   4. The listener proposes the operation's result (clusterd/fence/lease/departures.h).
 *
 * A departure takes the place of three guests' names, so the board keeps its layout, and 0.19.0 sees guests
 * that it does not know. Two of them name the VM and the operation, so an old one fits no later migration.
 */
#ifndef HV_FENCE_DEPARTURE_H
#define HV_FENCE_DEPARTURE_H

#include "fence/lease.h"

#define DEPARTURES_FILE "departures" /* beside the board */
#define DEPARTURES_MAX 80	     /* more than migrate_parallel allows */

struct departures {
	uint32_t count;
	struct departure {
		hv_op_id op;
		uint64_t left_us; /* by the source's clock; 0 in the file */
		char uuid[HV_UUID_LEN + 1], name[HV_NAME_MAX + 1];
	} items[DEPARTURES_MAX];
};

/* Before any guest, so that it fits. */
void departure_add(struct lease_guests *g, const struct departure *d, uint64_t now_us);
/* Has this VM left by this operation, and how long ago? */
bool departure_find(const struct lease_guests *g, hv_op_id op, const char *uuid,
		    uint64_t *ret_ago_us);

#endif
