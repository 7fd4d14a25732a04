/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * downtime.h - the downtime ledger: when each VM did not run, for how long, and why.
 *
 * PURE. An outage in progress belongs to its VM; resource/controller/vm/outage.h decides when one
 * begins and ends. Finished outages are packed into pages. A page is a content (proto/image.h), so
 * a snapshot writes and sends only the pages that have changed.
 *
 * VM number N uses page N % DOWNTIME_PAGES. A page is a sequence of outage records (record.h), each
 * tagged with its VM's number: ascending number, then oldest first. A full page drops the oldest
 * outage of the VM that has the most, so a crash loop does not erase the history of other VMs.
 *
 * Pages are not in the digest, because `hvcluster replay` has no contents. Outages in progress are.
 */
#ifndef HV_RESOURCE_STATE_DOWNTIME_H
#define HV_RESOURCE_STATE_DOWNTIME_H

#include "proto/ids.h"
#include "proto/image.h"
#include "resource/state/reason.h"

#define DOWNTIME_PAGES 2048	  /* with two contents for each VM below HV_MAX_CONTENTS */
#define DOWNTIME_PAGE_OUTAGES 256 /* about 15 KiB, copied and hashed when an outage ends */

/* Stored as numbers: add at the end. */
#define OUTAGE_PHASE_LIST(X)                                                                       \
	X(STOPPING, "stopping")                                                                    \
	X(STOPPED, "stopped")                                                                      \
	X(PAUSED, "paused")                                                                        \
	X(SWITCHOVER, "switchover")                                                                \
	X(GUEST, "guest")                                                                          \
	X(FROZEN, "frozen")                                                                        \
	X(FENCING, "fencing")                                                                      \
	X(PLACEMENT, "placement")                                                                  \
	X(BLOCKED, "blocked")                                                                      \
	X(FAILED, "failed")                                                                        \
	X(STARTING, "starting")
enum outage_phase {
#define X(name, text) OUTAGE_##name,
	OUTAGE_PHASE_LIST(X)
#undef X
};
#define X(name, text) +1
enum { OUTAGE_PHASES = OUTAGE_PHASE_LIST(X) };
#undef X

struct outage {
	uint64_t began_wall_ms;
	bool planned;
	bool switched_off;	/* the guest did not shut down */
	struct reason reason;	/* without its text, which may differ between releases */
	char *node;		/* where the VM ran before */
	uint64_t unobserved_ms; /* before the outage the cluster itself was down for so long */
	uint64_t phase_ms[OUTAGE_PHASES];
	/* while in progress: */
	enum outage_phase phase;
	uint64_t phase_began_ms; /* of downtime_clock_ms() */
};

struct vm_downtime {
	uint32_t number;	/* in the ledger; 0: the VM has not run yet */
	uint64_t since_wall_ms; /* when the VM got its number */
	uint32_t finished;	/* outages, including the dropped ones */
	hv_node_id node;	/* where the VM ran last */
	struct outage *ongoing; /* NULL: the VM is up */
	size_t n_ongoing;	/* 0 or 1 */
	bool in_incident;	/* the next summary tells of the VM (incident.h) */
};

struct downtime {
	uint32_t last_number;
	/* The cluster's date; without a calendar (calendar.h) the latest event's own. */
	uint64_t wall_ms;
	uint64_t standstill_ms; /* cluster time does not advance while no clusterd runs */
};

struct downtime_page {
	uint32_t place; /* below DOWNTIME_PAGES */
	struct content *outages;
};

struct cluster;
struct vm;

/* The clock for durations at this cluster time. */
uint64_t downtime_clock_ms(const struct cluster *c, uint64_t cluster_us);
uint64_t outage_duration_ms(const struct outage *o);
const char *outage_phase_name(enum outage_phase phase);

/* Adds a copy of a finished outage. */
void downtime_append(struct cluster *c, struct vm *vm, const struct outage *o);
void downtime_forget_vm(struct cluster *c, const struct vm *vm);
bool downtime_page_valid(const struct content *page);

struct outage_list {
	struct outage *items; /* oldest first; the one in progress is the last */
	size_t count;
	uint32_t dropped;	/* older outages that are no longer kept */
	uint64_t since_wall_ms; /* the list is complete from here on; 0: the VM has not run yet */
};
/* The VM's outages as of cluster time `now_us`. */
struct outage_list downtime_read(const struct cluster *c, const struct vm *vm, uint64_t now_us);
void outage_list_done(struct outage_list *list);

#endif
