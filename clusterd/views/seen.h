/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * seen.h - what this host sees by itself, whether or not the log goes on.
 *
 * No clock, no I/O: clusterd and the simulator fill a `struct seen`, and the views read it. All 0 is
 * a host that sees nothing. While decisions have stopped, the views put these facts before those of
 * the state (view_now.h).
 */
#ifndef HV_CLUSTERD_VIEWS_SEEN_H
#define HV_CLUSTERD_VIEWS_SEEN_H

#include "fence/lease.h"
#include "proto/log.pb-c.h"
#include "quorum/forecast.h"

/* A change of the members stops decisions for a shorter time, and a working clusterd is never so silent. */
#define SEEN_SETTLED_MS 5000

/* The hosts that have vanished while this one could not decide. All times are the cluster's. */
struct absences {
	struct node_set present; /* at the latest look */
	size_t count;
	struct vanished {
		hv_node_id id;
		uint64_t from_us;
		uint64_t resumed_us; /* when decisions went on without the host; 0: they have not */
	} hosts[HV_MAX_NODES];
};

struct seen {
	/* corosync */
	struct node_set ring;
	struct node_set silent;	       /* in clusterd's group, but their clusterd sends nothing */
	const struct vote_info *votes; /* NULL: not known */
	bool corosync_held;	       /* clusterd itself has stopped it, or restarts it */

	/* probes, and the disk witness */
	const struct lease_report *probes; /* NULL: this host exchanges none */
	struct node_set heard;		   /* by either */
	struct node_set probed;		   /* by probes */
	struct node_set on_links;	   /* by probes on corosync's links */
	struct node_set refusers;	   /* whose probes do not grant this host the lease */
	bool witness_missed; /* this host is bound to the witness, and cannot read it */

	/* hypervisord's latest word on a guest of this host */
	const void *guests; /* NULL: it cannot tell */
	Hv__Observed (*observed)(const void *guests, const char *uuid);
	const char *storage_news; /* intake_storage_news() */

	/* the log */
	uint64_t stuck_ms;     /* since this host could act; 0: it can */
	uint64_t state_age_ms; /* since its state was the cluster's; 0: it is, or not known */
	struct node_set last_members;	 /* of its last effective epoch; none: as in the state */
	const struct absences *absences; /* NULL: none are known */
};

/* Adds what lease-keeper reports. `now_us` is CLOCK_BOOTTIME. */
void seen_take_probes(struct seen *s, const struct lease_orders *o, const struct lease_report *r,
		      uint64_t now_us);
/* The members of the stored log's last effective epoch; none if that began before its base. */
void seen_last_members(const struct rl_boot *boot, struct node_set *ret);

/* After each change of the ring, of the hosts that are heard, or of `current`. */
void absences_look(struct absences *a, const struct seen *s, bool current, uint64_t now_us);
/* The host's latest absence; NULL: none is known. `a` may be NULL. */
const struct vanished *absences_find(const struct absences *a, hv_node_id id);

#endif
