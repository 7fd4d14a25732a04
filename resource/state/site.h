/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site.h - the state of a shutdown of all hosts. resource/controller/maintenance/site_shutdown.h has the rules.
 *
 * PURE. The enums are stored as numbers.
 */
#ifndef HV_RESOURCE_STATE_SITE_H
#define HV_RESOURCE_STATE_SITE_H

#include "proto/ids.h"

#include <stdbool.h>

enum site_phase {
	SITE_UP,
	SITE_GOING_DOWN, /* guests stop, then hosts go down */
	SITE_RETURNING,	 /* a quorum is back, and waits a little for the other hosts */
	SITE_HELD,	 /* back, and waits for 'hvcluster startup' */
};

/* A host that is going down now. An announcement alone (node->leaving) may be hours early. */
enum node_going {
	GOING_NOT,
	GOING_BUSY,  /* its VMs leave or stop */
	GOING_READY, /* the cluster can do no more for its VMs */
};

struct site_state {
	enum site_phase phase;
	bool hold;	      /* the return ends in SITE_HELD */
	bool quorum_ends;     /* a host is about to leave, and the rest is no majority */
	hv_op_id op;	      /* of 'hvcluster shutdown', until the hosts may power off */
	uint64_t deadline_us; /* SITE_RETURNING: missing hosts are no longer waited for */
};

struct cluster;
const struct site_state *cluster_site(const struct cluster *c);
const char *site_phase_name(enum site_phase phase);
const char *node_going_name(enum node_going going);
/* "the site is being shut down"; NULL while it is up. Static. */
const char *site_text(const struct cluster *c);

/* Is a loss of quorum planned? No host resets itself for it then. */
static inline bool site_spares_hosts(const struct site_state *s)
{
	return s->phase != SITE_UP || s->quorum_ends;
}

#endif
