/* SPDX-License-Identifier: GPL-2.0-or-later */
/* job_index.h - which backup jobs cover a VM. PURE. */
#ifndef HV_RESOURCE_STATE_JOB_INDEX_H
#define HV_RESOURCE_STATE_JOB_INDEX_H

#include "resource/state/cluster.h"

/* For one VM. Jobs are sets of backup_job_bit(). */
uint64_t jobs_covering(const struct cluster *c, const struct vm *vm);

/* For all VMs: by their tags, and not job by job. It borrows the jobs' tags. */
struct job_index {
	struct tag_jobs *slots; /* a hash table */
	size_t mask;
	uint64_t of_all; /* the jobs for all VMs */
};

struct job_index job_index_new(const struct cluster *c);
uint64_t job_index_covering(const struct job_index *index, const struct vm *vm);
void job_index_done(struct job_index *index);

#endif
