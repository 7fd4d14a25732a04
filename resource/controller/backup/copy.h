/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * copy.h - second copies of a VM's points, and the cluster's configuration on a target. PURE.
 *
 * Both are runs (backup.h) that hold up no backup: they take none of its places on a host or target.
 *  - A job's backup puts its VM into the queue of copies. The copy is a run with the step COPY, and
 *    sometimes VERIFY. Both give way when the VM's next backup is due and a host can read the VM:
 *    COPY goes back to the queue, and VERIFY waits (waiting.h), or follows the job's next copy.
 *    A job's READ that no host can take goes back to its queue, if the VM owes a copy.
 *  - A job that becomes due marks its targets. Each of them then gets a run with the step
 *    CONFIGURATION, one after the other, as if CONFIGURATION_UUID were a VM.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_COPY_H
#define HV_RESOURCE_CONTROLLER_BACKUP_COPY_H

#include "proto/configuration_id.h"
#include "resource/controller/backup/backup.h"

/* ---- copy.c */
/* Call when the run has made a point, before the VM's jobs count as met. */
void backup_copy_owe(struct cluster *c, struct vm *vm, const struct backup_run *run);
/* Call when the job's date has come. */
void backup_copies_fire(struct cluster *c, const struct backup_job *job);
/* VMs owe the job no copy any more: with `all` none of them, else those that it does not cover. */
void backup_copies_drop(struct cluster *c, const struct backup_job *job, bool all);
void backup_copies_give_way(struct cluster *c);
/* Without `all` only the VMs that the entry has touched are looked at. */
void backup_copies_admit(struct cluster *c, bool all);
/* Records and tells how a step of a copy has ended for good. */
void backup_copy_note(struct cluster *c, const struct backup_run *run, enum hv_rc rc,
		      const char *text);
/* Call when any verification of the record's target has come to its end. */
void backup_copy_verified(struct cluster *c, struct backup_record *r);
/* Ends a run that has met damage in its source. */
void backup_copy_end_damaged(struct cluster *c, struct backup_run *run, const char *text);
struct answer backup_copy_check(const struct cluster *c, const struct backup_target *from,
				const char *to);

/* ---- configuration.c */
void backup_configuration_owe(struct cluster *c, const struct backup_job *job);
void backup_configuration_admit(struct cluster *c);
void backup_configuration_note(struct cluster *c, const struct backup_run *run, enum hv_rc rc,
			       const char *text);
/* The VM owes no copy to the jobs in `bit`. */
void backup_copy_release(struct cluster *c, struct vm *vm, uint64_t bit);

#endif
