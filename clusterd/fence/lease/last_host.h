/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * last_host.h - when the last of two hosts may go on without votes, leases and further proofs.
 *
 * No clock, no I/O; the simulator runs it as it is. The peer can lead only if it is caught up
 * (doc/internals/protocol.md). That ends with its boot and with its goodbye, and begins again only in
 * an epoch that this host has promised. Until that promise nobody counts a deadline for this host, so
 * lease-keeper feeds the watchdog whatever clusterd and corosync do.
 *
 * The caller keeps rl_status()->alone in /run, as the *note* for the next clusterd. A note counts only
 * beside its flag in the orders, which a release without notes takes away. The caller publishes both
 * before it lets the log go on. tests/model/alone.pml is the model.
 */
#ifndef HV_CLUSTERD_FENCE_LEASE_LAST_HOST_H
#define HV_CLUSTERD_FENCE_LEASE_LAST_HOST_H

#include "clusterd/fence/lease/binding.h"

enum last_host {
	LAST_HOST_NOT,	       /* there are other members, a barrier, or a majority */
	LAST_HOST_SURE,	       /* the peer cannot lead */
	LAST_HOST_NO_PAIR,     /* the absent hosts could form a majority */
	LAST_HOST_OLD_LEVEL,   /* the cluster's level has no direct lease */
	LAST_HOST_PEER_RUNS,   /* a device has only cut it off from the storage */
	LAST_HOST_PEER_UNSEEN, /* it has said goodbye, but may have been back since */
};

/* For a host that is current. With LAST_HOST_SURE, *ret_peer is for rl_lead_alone(). */
enum last_host last_host_judge(const struct cluster *c, const struct rl_status *s,
			       hv_node_id *ret_peer);
/* The note that a new process has found, for rl_config; all 0 without its flag in the orders. */
struct rl_alone last_host_found(const struct rl_alone *note, const struct lease_orders *o);
/* Before each write goes to the disk. True: the orders have changed. */
bool last_host_write(const struct rl_status *s, const struct binding *b, struct lease_orders *o);

#endif
