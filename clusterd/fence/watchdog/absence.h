/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * absence.h - since when, by this host's own clock, another node has been away.
 *
 * No clock, no I/O. The proof by time (resource/controller/fence/watchdog.h) is counted here and not in
 * cluster time: from the moment at which this node applied the entry that gave the other one up
 * (resource/controller/fence/apart.h). The other's leases had begun before. A node that has just started,
 * or got the state as a snapshot, counts from that moment: later, never earlier.
 * For a node that is bound to a disk witness, this node must also have won there (fence/witness.h).
 */
#ifndef HV_CLUSTERD_FENCE_WATCHDOG_ABSENCE_H
#define HV_CLUSTERD_FENCE_WATCHDOG_ABSENCE_H

#include "resource/state/cluster.h"

struct absence {
	struct absent {
		hv_node_id node;
		uint64_t index, since_us;
	} nodes[HV_MAX_NODES];
	size_t count;
	uint32_t won; /* set by the caller: binding_won() */
};

/*
 * To be called after entries were applied and before absence_proof_us(); `now_us`: CLOCK_MONOTONIC.
 */
void absence_look(struct absence *a, const struct cluster *c, uint64_t now_us);
/* The state was replaced: its history may have other views at the same index. */
void absence_forget(struct absence *a);
/*
 * When this FENCE operation, which only waits, is over; 0: never, because its victim has come back.
 */
uint64_t absence_proof_us(const struct absence *a, const struct cluster *c,
			  const struct operation *op);
/* Is it to fail, because even a tie on the disk witness would be over? Devices are then tried again. */
bool absence_is_futile(const struct absence *a, const struct cluster *c, const struct operation *op,
		       uint64_t waited_us);

#endif
