/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * keeper.h - keeps the VMs' records on the storages up to date (doc/internals/records.md).
 *
 * Level-triggered. Each host follows the changes of all VMs, and has vm-records write those of the
 * sites that are its own (sites.h): one program for each storage at a time, so none delays another.
 * All times are CLOCK_MONOTONIC.
 */
#ifndef HV_CLUSTERD_RECORDS_KEEPER_H
#define HV_CLUSTERD_RECORDS_KEEPER_H

#include "clusterd/requests/kept_cache.h"

#include <qb/qbloop.h>

#define RECORD_WAIT_US (3 * HV_US_PER_S) /* the longest that a job waits for a record */

struct record_keeper;
/* `wake` asks for a call of record_keeper_reconcile(). */
struct record_keeper *record_keeper_new(qb_loop_t *loop, const char *program,
					void (*wake)(void *user), void *user);
void record_keeper_free(struct record_keeper *k);

/* Borrowed for one call. The host must be current. */
struct record_moment {
	const struct cluster *c;
	struct kept_cache *kept;
	const char *cluster_name;
	hv_node_id self;
	uint64_t now_us;
};

/* Returns when to call again; 0: on the next change. */
uint64_t record_keeper_reconcile(struct record_keeper *k, const struct record_moment *m);
/*
 * A guest must not write to disks that no record names, nor a task delete those that one still names.
 * Returns until when the operation's job waits at most; 0: it may begin.
 */
uint64_t record_keeper_holds(struct record_keeper *k, const struct record_moment *m,
			     const struct operation *op);
/* As in StatusResponse. */
uint32_t record_keeper_pending(const struct record_keeper *k, const struct record_moment *m);

#endif
