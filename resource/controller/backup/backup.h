/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup.h - backups of VMs: jobs that become due, and runs that give way to everything else.
 *
 * PURE. A *run* is one piece of work on a VM's repository. A backup has the steps READ, COMMIT and
 * sometimes VERIFY and TEST (proto/vmbackup.proto); the other commands are runs of one step.
 *
 *  - A VM has at most one run, and a run at most one step on a host. The next step is sent only
 *    when that host has answered or is proven off. So a repository has one writer.
 *    Further runs may wait for their turn (waiting.h).
 *  - A run never holds its VM. Runs are looked at after all else was decided, and a step that is
 *    in the way (placement/backup_host.h) is cancelled in the same entry, and sent again later.
 *  - The result of a READ that was cancelled does not count. A stopped VM's disks are read without
 *    a lock, so only this rule keeps a point from mixing two moments.
 *  - Every run ends: the number of its steps and the time that it waits are bounded.
 *
 * The brain cannot evaluate a schedule. The coordinator proposes each job's next date
 * (clusterd/background/backup_dates.h). At that date the job's VMs join a queue, which costs no operations.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_BACKUP_H
#define HV_RESOURCE_CONTROLLER_BACKUP_BACKUP_H

#include "resource/controller/answer.h"
#include "resource/placement/backup_host.h"

#define BACKUP_PATIENCE_US (6 * 3600 * HV_US_PER_S)   /* for which a step may wait for its turn */
#define BACKUP_JOB_RUNS_MAX (BACKUP_RUNS_MAX * 3 / 4) /* the rest is kept for commands */

static inline uint64_t backup_date_s(const struct cluster *c)
{
	return c->wall_ms / 1000;
}
static inline struct backup_run *backup_run_get(struct cluster *c, const char *uuid)
{
	return (struct backup_run *)cluster_backup_run(c, uuid);
}

/* ---- run.c. A pointer to a run is valid until any run begins or ends. */
/* The caller has checked the room for the run and its operation. */
struct backup_run *backup_run_begin(struct cluster *c, const char *uuid, const char *name,
				    const char *target, uint32_t verb);
/* Its second half, for a run that has its place in a list. */
void backup_run_init(struct cluster *c, struct backup_run *run, const char *uuid, const char *name,
		     const char *target, uint32_t verb);
void backup_step_send(struct cluster *c, struct backup_run *run, hv_node_id node);
void backup_run_end(struct cluster *c, struct backup_run *run, enum hv_rc rc, const char *text);
/* The same, for a caller that has recorded the result itself. */
void backup_run_finish(struct cluster *c, struct backup_run *run, enum hv_rc rc, const char *text);
/* Is a job's work due again that it does every so many days? */
bool backup_days_over(const struct cluster *c, uint64_t last_s, uint32_t days);
void backup_step_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);
void backups_node_off(struct cluster *c, const struct node *n);
/* For a forecast: ends all steps, and keeps new ones from being sent. */
void backups_keep_still(struct cluster *c);
/* "backup to nas (job nightly)". The caller frees. */
char *backup_run_summary(const struct backup_run *run);
/* Why no host works on the run, or why its host does not; NULL: it does. The caller frees. */
char *backup_run_waits_for(const struct cluster *c, const struct backup_run *run);

/* ---- settle.c */
/* Call after all other decisions of an entry, also behind a barrier. */
void backups_settle(struct cluster *c, const Hv__Event *ev);
uint64_t backups_deadline_us(const struct cluster *c);

/* ---- schedule.c */
void backup_due_seen(struct cluster *c, const Hv__BackupDue *ev);
/* Queues the VMs of jobs whose date has come. True: there was such a job. */
bool backup_jobs_settle(struct cluster *c);
/* The job's next date is to be worked out anew, from now on. */
void backup_job_redate(struct cluster *c, struct backup_job *job);
uint64_t backup_job_deadline_us(const struct cluster *c, const struct backup_job *job);

/* ---- summary.c */
/* Call before the job's VMs are queued. What an earlier run has left is summed up first. */
void backup_summary_begin(struct cluster *c, struct backup_job *job);
/* Sums up now, with the VMs that are not done as not backed up. */
void backup_summary_close(struct cluster *c, struct backup_job *job);
void backup_summaries_settle(struct cluster *c);
/* Before the job's summaries are turned off: tells what its VMs' own alerts have left to them. */
void backup_summary_flush(struct cluster *c, struct backup_job *job);
/* The job's unfinished run as it stands now, and its VMs at work. The caller frees `problem`. */
struct job_run backup_job_progress(const struct cluster *c, const struct backup_job *job,
				   uint32_t *ret_at_work);

/* ---- admin_run.c */
struct answer admin_backup_cancel(struct cluster *c, const char *actor, struct operation *op);
struct answer answer_no_backup_target(const struct cluster *c, const char *name);
/* Is the text short enough, and free of control characters? */
bool backup_text_valid(const char *text, size_t max);

/* ---- admin_target.c */
/* Refuses a target that a run or a restore uses. */
struct answer backup_check_idle(const struct cluster *c, const struct backup_target *t);
/* Refuses a read-only target. */
struct answer backup_check_writable(const struct backup_target *t);

/* ---- admin_job.c */
struct answer answer_no_backup_job(const char *name);
/* Adds the job, or replaces it. `change` is the journal's word for the latter. */
struct answer backup_job_store(struct cluster *c, const char *actor, const Hv__BackupJobAdd *cmd,
			       const char *change);
/* The job no longer covers the VM, which so owes it nothing. */
void backup_job_release(struct cluster *c, const struct backup_job *job, struct vm *vm);

#endif
