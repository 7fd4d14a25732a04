/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * removed_job.h - the expiry of a removed job's points. PURE, and behind GATE_JOB_EXPIRY.
 *
 * At its date a pass prunes the target's repositories, one at a time. It is repeated each week while
 * one has failed, or has kept a point that may go later. A new job of the same name calls the expiry off.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_REMOVED_JOB_H
#define HV_RESOURCE_CONTROLLER_BACKUP_REMOVED_JOB_H

#include "resource/controller/backup/backup.h"

/* The caller has checked the target, and the room in the list. */
void removed_job_add(struct cluster *c, const char *actor, const Hv__BackupJobRemove *cmd,
		     const char *target);
void removed_job_call_off(struct cluster *c, const char *name);
void removed_jobs_forget(struct cluster *c, const char *target);
/* The job whose points the run deletes. NULL: none, or its expiry was called off or put off. */
const struct removed_job *removed_job_of(const struct cluster *c, const struct backup_run *run);
/* A PRUNE has succeeded. */
void removed_job_pruned(struct cluster *c, const struct backup_run *run, uint32_t job_points);

/* ---- removed_job_pass.c */
void removed_jobs_settle(struct cluster *c);
uint64_t removed_jobs_deadline_us(const struct cluster *c);

#endif
