/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lease_acts.h - clusterd's side of the direct lease: it orders, and reads lease-keeper's report. */
#ifndef HV_CLUSTERD_FENCE_LEASE_ACTS_H
#define HV_CLUSTERD_FENCE_LEASE_ACTS_H

#include "clusterd/fence/lease/binding.h"
#include "fence/departure.h"
#include "fence/keeper/board.h"
#include "quorum/view.h"

#include <qb/qbloop.h>

struct clusterd;
struct lease_acts {
	struct board *board; /* NULL: it cannot be made */
	struct keeper_orders orders;
	struct keeper_report report;
	int board_error, key_error, note_error;
	struct rl_alone note; /* in /run (last_host_acts.c) */
	struct node_set heard;
	uint64_t mark, departure_mark; /* a barrier holds only the second proposal */
	struct departures departures;
	bool departures_written;
	uint64_t ring_worked_us;
	bool stays_out;			  /* of the ring, for its bad link */
	unsigned unheard_s[HV_MAX_NODES]; /* of members, as orders.lease.hosts */
	unsigned lossy_s[HV_MAX_NODES];	  /* likewise */
	qb_loop_timer_handle timer;
};

void clusterd_lease_start(struct clusterd *d); /* before the watchdog and the log */
void clusterd_lease_stop(struct clusterd *d);
void clusterd_lease_list(struct clusterd *d);	    /* d->list has changed */
void clusterd_lease_look(struct clusterd *d);	    /* after each turn */
void clusterd_lease_conditions(struct clusterd *d); /* once a second */
void clusterd_lease_publish(struct clusterd *d);    /* the orders have changed */
bool clusterd_lease_holds(const struct clusterd *d);
bool clusterd_keeper_runs(const struct lease_acts *l); /* and does not hang */
/* As driver_ops; `user` is the struct clusterd. */
void clusterd_lease_writes(void *user, const struct rl_write *w);
bool clusterd_lease_hears(void *user, hv_node_id node);

/* last_host_acts.c */
struct rl_alone clusterd_last_host_found(void *user); /* as driver_ops */
void clusterd_last_host_writes(struct clusterd *d);
void clusterd_last_host_look(struct clusterd *d);
void clusterd_last_host_conditions(struct clusterd *d);
/* Would the next clusterd go on alone? */
bool clusterd_last_host_restarts(const struct clusterd *d);

#endif
