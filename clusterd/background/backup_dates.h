/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup_dates.h - works out the next date of each backup job that lacks one, and proposes it.
 *
 * For the coordinator. host-control evaluates the schedule, one job at a time. A schedule without
 * a date is reported once, and tried again now and then without a word to the log.
 */
#ifndef HV_CLUSTERD_BACKGROUND_BACKUP_DATES_H
#define HV_CLUSTERD_BACKGROUND_BACKUP_DATES_H

#include "clusterd/host_control.h"
#include "resource/state/cluster.h"

struct backup_dates_ops {
	qb_loop_t *loop;
	uint64_t (*propose)(void *user, const Hv__Event *ev);
	bool (*pending)(void *user, uint64_t mark);
	void (*wake)(void *user); /* a call has ended: look again */
	void *user;
};

/* Begins zeroed. */
struct backup_dates {
	struct backup_dates_ops ops;
	struct host_control *call;
	Hv__BackupDue *due; /* being worked out while `call` runs; then to be proposed */
	uint64_t mark;
	uint64_t retry_us[BACKUP_JOBS_MAX]; /* by the job's slot */
};

/* Returns when to call again (CLOCK_MONOTONIC, as `now_us`), or 0. */
uint64_t backup_dates_look(struct backup_dates *d, const struct cluster *c,
			   const struct backup_dates_ops *ops, uint64_t now_us);
void backup_dates_done(struct backup_dates *d);

#endif
