/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * departures.h - clusterd's two ends of fence/departure.h: the source's note, and the listener's proposal.
 *
 * The listener proposes the very result that the source would, so the brain knows no second way.
 * A migration via the VM's copy takes no part: its last writes follow after the guest has left.
 *
 * No clock, no I/O; the simulator runs it as it is.
 */
#ifndef HV_CLUSTERD_FENCE_LEASE_DEPARTURES_H
#define HV_CLUSTERD_FENCE_LEASE_DEPARTURES_H

#include "fence/departure.h"
#include "resource/state/cluster.h"

/* Brings the note up to a current state. True: it has changed. */
bool departures_note(const struct cluster *c, hv_node_id self, struct departures *note);
/* The next result to propose for a host that is apart; NULL: none. The caller frees. */
Hv__OpResult *departures_heard(const struct cluster *c, const struct lease_orders *o,
			       const struct lease_report *r, uint64_t now_us, uint64_t cluster_us);

#endif
