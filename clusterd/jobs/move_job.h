/* SPDX-License-Identifier: GPL-2.0-or-later */
/* move_job.h - the parts of a job for hypervisord that concern a move's target and saved memory. */
#ifndef HV_CLUSTERD_JOBS_MOVE_JOB_H
#define HV_CLUSTERD_JOBS_MOVE_JOB_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

/* `job` borrows from the state. True: the job needs the VM's definition. */
bool move_job_fill(const struct cluster *c, const struct vm *vm, const struct operation *op,
		   Hv__HvJob *job);
/* The URI of the target's libvirtd. The caller frees. */
char *migration_uri(const struct node *target, bool tls);
/* Borrows the texts. `vm` may be NULL. False: the job has no terms. */
bool move_job_terms(const struct cluster *c, const struct vm *vm, const struct operation *op,
		    Hv__MigrationTerms *terms);
/* HvJob.memory_address. `task` may be NULL. Malloc'ed. */
char *move_job_address(const struct cluster *c, const struct operation *op, const Hv__HvTask *task);

#endif
