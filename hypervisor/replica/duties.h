/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * duties.h - runs one vm-replica for each duty of this host, and tells clusterd what they report.
 *
 * A VM has one run at a time (run.h). A program that has ended by itself is reported as a problem, and
 * is started again within 10 s. A sender runs only while no job needs its VM. Main loop only.
 */
#ifndef HV_HYPERVISOR_REPLICA_DUTIES_H
#define HV_HYPERVISOR_REPLICA_DUTIES_H

#include "hypervisor/job/job.h"
#include "hypervisor/link.h"
#include "hypervisor/replica/run.h"

/* Also ends the programs that a former hypervisord has left. The host's members are borrowed. */
struct duties *duties_new(qb_loop_t *loop, struct job_table *jobs, struct link *link,
			  const struct run_host *host);
/* A new, changed or withdrawn duty. Each withdrawal is answered with `released`. */
void duties_take(struct duties *d, const Hv__ReplicaDuty *duty);
void duties_tell_all(struct duties *d);
/* The job table's make_way(). */
bool duties_make_way(struct duties *d, const char *uuid);

#endif
