/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/former_job.h"

#include "resource/state/level.h"
#include "resource/state/state_fields.h"

struct copy_keep backup_job_keep_on(const struct backup_job *job, const char *target)
{
	if (backup_job_copies_to(job, target) && job->copy_keep.own)
		return job->copy_keep;
	return (struct copy_keep){true,	       job->last,    job->hourly, job->daily,
				  job->weekly, job->monthly, job->yearly};
}

const struct former_job *former_job_on(const struct cluster *c, const char *name,
				       const char *target)
{
	for (size_t i = 0; target && i < c->backups.n_former_jobs; i++) {
		const struct former_job *j = &c->backups.former_jobs[i];

		if (strcmp(j->name, name) == 0 && strcmp(j->target, target) == 0)
			return j;
	}
	return NULL;
}

static void drop(struct cluster *c, const struct former_job *j)
{
	if (j)
		record_list_remove(c->backups.former_jobs, &c->backups.n_former_jobs,
				   &record_former_job, (struct former_job *)j);
}

static void note_on(struct cluster *c, const struct backup_job *job, const char *target)
{
	struct backups *b = &c->backups;
	struct former_job *j;

	if (!target)
		return;
	drop(c, former_job_on(c, job->name, target));
	if (b->n_former_jobs == BACKUP_REMOVED_JOBS_MAX)
		drop(c, b->former_jobs);
	j = record_list_insert(&b->former_jobs, &b->n_former_jobs, sizeof(*j), b->n_former_jobs);
	*j = (struct former_job){hv_xstrdup(job->name), hv_xstrdup(target),
				 backup_job_keep_on(job, target)};
}

void former_job_note(struct cluster *c, const struct backup_job *job)
{
	if (!gate_open(c, GATE_CONSEQUENCES))
		return;
	note_on(c, job, job->target);
	note_on(c, job, job->copy_to);
}

void former_job_resumed(struct cluster *c, const struct backup_job *job)
{
	drop(c, former_job_on(c, job->name, job->target));
	drop(c, former_job_on(c, job->name, job->copy_to));
}
