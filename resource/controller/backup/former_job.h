/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * former_job.h - the retention that a job had on a target which it no longer uses. PURE.
 *
 * Its points stay there, and a later job of that name applies its own retention to them. The list only
 * serves to warn of that (resource/effects/backups.c).
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_FORMER_JOB_H
#define HV_RESOURCE_CONTROLLER_BACKUP_FORMER_JOB_H

#include "resource/controller/backup/backup.h"

/* Before the job is changed or removed. */
void former_job_note(struct cluster *c, const struct backup_job *job);
/* After it was added or changed. */
void former_job_resumed(struct cluster *c, const struct backup_job *job);
/* NULL: nothing is known. */
const struct former_job *former_job_on(const struct cluster *c, const char *name,
				       const char *target);
/* What the job keeps on that target of its own. */
struct copy_keep backup_job_keep_on(const struct backup_job *job, const char *target);

#endif
