/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * large_probes.h - finds a port that loses large packets, and passes the small ones.
 *
 * Once a second lease-keeper sends each host a packet of its route's MTU on each of corosync's links,
 * and its ordinary probes there say so. A *way* is the receiving end of that. It loses large packets
 * when many ordinary probes have come without one, which plain loss does not bring about.
 * Large packets count for no lease. Hosts up to 0.19.0 announce none, and drop those of others.
 *
 * lease-keeper leaves its verdicts in a file beside the board: "HOST LINK MTU LOST" for each way.
 */
#ifndef HV_FENCE_KEEPER_LARGE_PROBES_H
#define HV_FENCE_KEEPER_LARGE_PROBES_H

#include "fence/keeper/board.h"

#define LARGE_EVERY 5	/* rounds */
#define LARGE_MISSED 50 /* ordinary probes: 10 s */

struct large_way {
	hv_node_id from;
	uint32_t link, mtu;
	bool lost;
};
struct large_verdicts {
	struct large_way ways[HV_MAX_NODES * BOARD_LINKS];
	size_t count;
};

/* Begins as {0}. */
struct large_probes {
	struct large_count {
		struct large_way way;
		uint32_t small; /* since the latest large one */
		bool passed;	/* a large one has come at some time */
		uint64_t heard_us;
	} counts[HV_MAX_NODES][BOARD_LINKS]; /* as lease_orders.hosts */
	bool told;
	uint32_t told_sum;
};

/* For lease-keeper. Any probe whose HMAC is right. */
void large_probes_receive(struct large_probes *l, const struct lease_orders *o, const Hv__Probe *p,
			  uint64_t now_us);
/* Writes the file if the verdicts have changed. */
void large_probes_tell(struct large_probes *l, const char *folder, uint64_t now_us);

/* For clusterd. A missing file has no verdicts. */
void large_probes_read(const char *folder, struct large_verdicts *ret);
/* The host at whose port a way loses them: its sender, `self`, or 0 if it may be either. */
hv_node_id large_probes_blame(const struct large_verdicts *v, const struct large_way *way,
			      hv_node_id self);

#endif
