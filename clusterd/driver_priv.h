/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_priv.h - what driver.c (inputs, outputs, life) and driver_ask.c (proposing, questions)
 * share.
 */
#ifndef HV_CLUSTERD_DRIVER_PRIV_H
#define HV_CLUSTERD_DRIVER_PRIV_H

#include "clusterd/cluster_time.h"
#include "clusterd/driver.h"
#include "clusterd/history.h"
#include "clusterd/proposer.h"
#include "clusterd/state_reader.h"
#include "quorum/cpg_link.h"
#include "quorum/log_store.h"
#include "quorum/vote_link.h"

struct driver {
	qb_loop_t *loop;
	struct driver_ops ops;
	void *user;
	hv_node_id self;
	struct log_store *store;
	struct cpg_link *cpg;
	struct vote_link *vote;
	struct replog *log;
	struct cluster *cluster;
	struct state_reader reader;
	struct proposer *proposer;
	struct cluster_time time;
	struct history *history; /* NULL: none is kept */
	bool booted;		 /* the first state is installed */
	struct action_list actions;
	struct rl_epoch applied_epoch; /* of the entry applied last; number 0 after an install */
	char *store_warning;
	qb_loop_timer_handle tick;
	uint64_t last_tick_us;
	/* Since when corosync has left our messages unread; 0: it has read all. */
	uint64_t unread_us;
	/* Start (0: none) and end of a stall of this host or its corosync (driver_stall.c). */
	uint64_t stalled_us, stall_end_us;
	uint64_t clock_mark, clock_quiet_us; /* driver_clock.c */
	/* The rest of the committed entries is applied in the next turn of the loop. */
	qb_loop_timer_handle going_on;
	struct rl_input votes; /* votequorum's latest answer */
	bool ignoring;	       /* quorum_loss=ignore is in force */
	bool forcing;	       /* quorum force: the log is told as soon as votequorum agrees */
	unsigned divergences;
	struct node_set group, boot_members;
	uint64_t spoke_us[HV_MAX_NODES]; /* as `group`: its latest message, or the group's change */
	bool turning, unsettled, closing, must_leave;
	enum rl_phase phase; /* the phase that was logged last */
	struct rl_epoch epoch;
	size_t barrier;
};

/* After `quorum force`: the log may lead with the entries that it holds. */
void driver_force_log(struct driver *d);
/* Proposes a tick if the cluster does not know this host's wall clock. A turn must follow. */
void driver_tell_clock(struct driver *d);
/* At each tick. Sets stalled_us, and must_leave if the whole host stood still. */
void driver_notice_stall(struct driver *d);
/* Carries out what the log has put out, and settles. */
void driver_turn(struct driver *d);

#endif
