/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bad_link.h - is this the host whose link loses packets?
 *
 * PURE. A *gap* is a run of missing probes among a peer's latest 64, which are 13 s. Gaps count
 * rather than probes, so that one outage, of a switch or of a cable, names nobody. A host is bad if
 * it has gaps with every peer, three on average (a loss of 5 %), while each peer has a clean link
 * with a third host. With two hosts neither can tell.
 */
#ifndef HV_FENCE_BAD_LINK_H
#define HV_FENCE_BAD_LINK_H

#include "base/base.h"

#define BAD_LINK_GAPS 3
#define BAD_LINK_CLEAN_GAPS 1
#define BAD_LINK_SURE_US (5 * HV_US_PER_S)   /* the verdict must last so long */
#define BAD_LINK_CLEAN_US (60 * HV_US_PER_S) /* and its opposite */

/* Which probes of one peer are missing. All 0 at first, and for each new process of the peer. */
struct link_window {
	uint64_t latest, missing; /* bit N: the probe `latest` - N */
};
void link_window_add(struct link_window *w, uint64_t number);
uint32_t link_window_gaps(const struct link_window *w);

struct bad_link {
	bool bad;
	uint64_t since_us; /* the evidence has been against `bad`; 0: it is not */
};
/* Of a peer that is heard. */
struct link_pair {
	uint32_t gaps; /* in the worse direction */
	bool has_good_link;
};
void bad_link_step(struct bad_link *b, const struct link_pair *pairs, size_t count,
		   uint64_t now_us);

#endif
