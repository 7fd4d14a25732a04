/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * binding.h - when this host is bound to the disk witness (fence/witness.h), and what the log tells that.
 *
 * No clock, no I/O; the simulator runs it as it is. A bound host is reset if it loses its peer and
 * the witness at once. So it is bound only while the witness works and the peer is a member. It says so
 * with its watchdog's figures, in their order (fence/timing.h):
 *
 *     bound in the log, or in a proposal that may still get there  =>  bound on the host
 *
 * The rule above also covers another storage, a third host and a quorum device. Behind a barrier
 * nothing changes. The caller publishes the binding and the orders before it lets the log go on.
 */
#ifndef HV_CLUSTERD_FENCE_LEASE_BINDING_H
#define HV_CLUSTERD_FENCE_LEASE_BINDING_H

#include "fence/lease.h"
#include "fence/witness.h"
#include "quorum/replog.h"
#include "resource/state/cluster.h"

struct binding_now {
	const struct cluster *c;
	uint64_t now_us, epoch;
	uint32_t id;   /* of the witness that the state names; 0: none, or it cannot be used */
	bool current;  /* driver_current() */
	bool two_node; /* in this host's corosync */
	bool alone;    /* rl_status() has this host as the last of two (last_host.h) */
	bool ready;    /* that corosync runs */
	bool telling;  /* feeder_is_telling() */
};

/* After each turn and each round. A change of witness.id voids a round that is under way. */
void binding_look(struct binding *b, const struct binding_now *now, struct lease_orders *o);
/* Before these entries go to the disk. True: the orders have changed. */
bool binding_write(struct binding *b, const struct rl_write *w, struct lease_orders *o);
/* The witness on which this host has won; 0: none. */
uint32_t binding_won(const struct binding *b);

#endif
