/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * link_watch.h - where corosync has several links, raises the conditions that say that one of them
 * would not stand in for another: LINK_DOWN and PING_TIMEOUT. No decision depends on this.
 *
 * A link counts as down only while another one reaches the same host, so a host that is off raises
 * nothing. A child asks corosync, which may hang.
 */
#ifndef HV_CLUSTERD_BACKGROUND_LINK_WATCH_H
#define HV_CLUSTERD_BACKGROUND_LINK_WATCH_H

#include "base/child.h"
#include "resource/state/cluster.h"

#define LINK_WATCH_US (5 * HV_US_PER_S)
#define LINK_WATCH_FAILURES 3 /* a booting host's links come up one by one */

/* All zero at first. */
struct link_watch {
	struct ring_conf *conf; /* NULL: it could not be read */
	unsigned loads;
	struct child *child;
	uint64_t next_us;
	unsigned failures[HV_MAX_NODES]; /* in a row, by the host's place in the state */
};

/*
 * Reads corosync.conf if `loads` (nodelist_watch_loads()) has changed. corosync has just read it then,
 * so it is in memory, and a slow disk does not stall the loop.
 */
void link_watch_follow(struct link_watch *w, unsigned loads);
/* Call about once a second. */
void link_watch_look(struct link_watch *w, const struct cluster *c, hv_node_id self,
		     uint64_t now_us);
/* Judges one output of the child. */
void link_watch_take(struct link_watch *w, const struct cluster *c, const char *output);
void link_watch_done(struct link_watch *w);

#endif
