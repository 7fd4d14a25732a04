/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * feed.h - what clusterd hands to hypervisord's archive (hypervisor/archive/archive.h).
 *
 * Every host applies every entry, so each makes the lines of all actions itself. Load is no part of
 * the log: once a minute each host tells its own to the others, and a message that is lost is a gap.
 */
#ifndef HV_CLUSTERD_ARCHIVE_FEED_H
#define HV_CLUSTERD_ARCHIVE_FEED_H

#include "clusterd/hv_client.h"
#include "resource/brain.h"

#define FEED_RECENT 512 /* lines, and ended operations, that a new hypervisord gets again */

/* Begins zeroed. */
struct archive_feed {
	Hv__ActionLine *recent[FEED_RECENT]; /* by number % FEED_RECENT */
	Hv__EndedOp *ops[FEED_RECENT];	     /* likewise */
	uint64_t count, n_ops;
	uint64_t minute; /* of the latest look; 0: there was none */
};

void archive_feed_applied(struct archive_feed *f, struct hv_client *hv, const struct cluster *c,
			  const Hv__Event *ev, const struct action_list *actions);
/* Repeats the recent lines, which the former hypervisord may not have written. */
void archive_feed_hypervisor_up(const struct archive_feed *f, struct hv_client *hv);
/* Asks for the load when a minute has ended. Returns the milliseconds until the next one ends. */
uint64_t archive_feed_look(struct archive_feed *f, struct hv_client *hv, const struct cluster *c,
			   hv_node_id self, uint64_t date_ms);
/* `packed` is the `load` of another host's Gossip. */
void archive_feed_heard(struct hv_client *hv, ProtobufCBinaryData packed);
void archive_feed_done(struct archive_feed *f);

#endif
