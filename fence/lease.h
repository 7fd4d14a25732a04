/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lease.h - the direct lease: a host that a majority hears may feed its watchdog, whatever
 * corosync, the log or clusterd do.
 *
 * PURE. lease-keeper runs it, on the *orders* of its host's clusterd, and leaves a *report*.
 *
 *   1. Every 200 ms each host sends each other one a probe, which echoes the peer's latest.
 *   2. An echo *grants*, unless the echoing host holds a *mark* for the peer: a log entry that gives
 *      it up (resource/controller/fence/apart.h). Marks count from before they are written, and so before
 *      they are acknowledged (clusterd/fence/lease/grants.h).
 *   3. A host has the lease if it and those who grant have more than half of the votes, all by the
 *      same node list. The lease counts from the *sending* of the oldest probe that is needed.
 *
 * timing.h has the argument, tests/model/lease.pml the model. All times are CLOCK_BOOTTIME, so a
 * suspension ends the lease.
 */
#ifndef HV_FENCE_LEASE_H
#define HV_FENCE_LEASE_H

#include "fence/bad_link.h"
#include "proto/ids.h"
#include "proto/probe.pb-c.h"

#define LEASE_PROBE_US (200 * HV_US_PER_MS)
#define LEASE_SENT 128	 /* probes whose echo is awaited: more than the longest lease */
#define LEASE_GUESTS 256 /* names in a probe, which has to fit IPv6's least MTU */
#define LEASE_COPIES 8	 /* of each probe on a link that loses some */

struct lease_orders {
	hv_node_id self;
	bool on;       /* this host has been a member since its boot; without, it is silent */
	uint32_t list; /* checksum of the ids and votes */
	uint32_t n_hosts;
	struct lease_host {
		hv_node_id id;
		uint32_t votes;
		bool granted; /* no mark is held */
		bool absent;  /* no member: ask for its guests */
		bool
		    ordered_off; /* by a shutdown of the site, which it cannot learn from the log */
	} hosts[HV_MAX_NODES];
	uint64_t heard_us; /* a host counts as heard for so long (timing_heard_ms()) */
	uint64_t ready_us; /* when clusterd last saw its corosync */
	bool uplink_lost;
	/* the watchdog, as clusterd's feeder uses it */
	uint64_t ring_from_us; /* from when the ring's lease counts */
	uint32_t lease_ms, outage_ms, timeout_ms;
	bool starves; /* a drill waits for the reset */
	/* the disk witness (witness.h) */
	uint64_t witness_from_us;
	bool unrivalled; /* this host has won there, or is the last of two: it feeds without end */
	bool witness_missed; /* this host is bound to it, and cannot read it */
};

/* How many of a guest's disks have stopped answering. Without evidence: none. */
enum lease_disks { LEASE_NONE_HANG, LEASE_SOME_HANG, LEASE_ALL_HANG, LEASE_DISKS_COUNT };

/*
 * If disks hang, `names` is sorted by lease_disks, and ends with the sizes of the last two groups.
 * `count` is then `living` + 2. Up to 0.19.0 a host takes these for names, so all guests live for it.
 */
struct lease_guests {
	uint32_t living, count;	      /* count: of `names` */
	uint32_t names[LEASE_GUESTS]; /* lease_name_sum(); its complement for a paused guest */
};

struct lease_report {
	uint64_t at_us;
	uint64_t from_us; /* from when the latest direct lease counts; 0: there was none */
	uint64_t off_us;  /* when we sent the latest probe whose echo orders this host off */
	bool bad_link;	  /* bad_link.h */
	bool dispensable; /* the other hosts that are ready have a majority */
	struct lease_heard {
		hv_node_id id;
		uint64_t echoed_us; /* when we sent the latest probe that it has echoed */
		uint64_t link_us;   /* when it was last heard on one of corosync's links */
		bool uplink_lost, bad_link, guests_known;
		bool lossy; /* the way to it or from it loses 5 % or more */
		struct lease_guests guests;
	} hosts[HV_MAX_NODES];
};

/*
 * A process begins with a random nonce and its predecessor's report, lest its restart make all other
 * hosts look silent. The rest is 0.
 */
struct lease {
	uint64_t nonce, number;
	uint64_t sent_us[LEASE_SENT];
	uint32_t list;
	struct lease_peer {
		uint64_t nonce, number; /* to be echoed */
		uint64_t granted_us;
		struct link_window window;
		uint32_t gaps; /* in ours, as it says */
		bool ready, has_good_link, asks;
	} peers[HV_MAX_NODES];
	struct bad_link link;
	struct lease_report report;
};

/* A probe whose HMAC is right. It may be an old one, or meant for another host. */
void lease_receive(struct lease *l, const struct lease_orders *o, const Hv__Probe *p,
		   uint64_t now_us);
/* Renews the report, and begins the next round of probes. */
void lease_tick(struct lease *l, const struct lease_orders *o, uint64_t now_us);
/* Does a peer ask which guests live here? */
bool lease_is_asked(const struct lease *l, const struct lease_orders *o);
/*
 * This round's probe for o->hosts[host], which borrows from `guests`. Returns how many copies to
 * send. The orders must have been read after the latest lease_receive().
 */
unsigned lease_probe(const struct lease *l, const struct lease_orders *o, size_t host,
		     const struct lease_guests *guests, Hv__Probe *ret);

/* Does o->hosts[host] answer on corosync's links, although they lose probes? */
bool lease_link_is_lossy(const struct lease *l, const struct lease_orders *o, size_t host);

/* Is feeding allowed by the disk witness, or because the only peer cannot take over? */
bool lease_is_witnessed(const struct lease_orders *o, uint64_t now_us);
/* Is the direct lease valid? */
bool lease_holds(const struct lease_report *r, const struct lease_orders *o, uint64_t now_us);
/* May the watchdog be fed, by any lease or by network_outage_s? */
bool lease_may_feed(const struct lease_report *r, const struct lease_orders *o, uint64_t now_us);
/* Does a member say, right now, that this host is to power off? */
bool lease_is_ordered_off(const struct lease_report *r, const struct lease_orders *o,
			  uint64_t now_us);
/* NULL: the host is not heard. */
const struct lease_heard *lease_heard(const struct lease_report *r, const struct lease_orders *o,
				      hv_node_id id, uint64_t now_us);
uint32_t lease_name_sum(const char *name);
void lease_guests_add(struct lease_guests *g, const char *name);
void lease_guests_add_paused(struct lease_guests *g, const char *name);
/* Joins the groups into one list. A list that is too long does not tell whose disks hang. */
void lease_guests_join(const struct lease_guests groups[LEASE_DISKS_COUNT],
		       struct lease_guests *ret);
bool lease_guests_have(const struct lease_guests *g, const char *name);
bool lease_guests_have_paused(const struct lease_guests *g, const char *name);
enum lease_disks lease_guest_disks(const struct lease_guests *g, const char *name);

#endif
