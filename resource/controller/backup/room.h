/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * room.h - how full each backup target is, and the repositories of removed VMs. PURE.
 *
 * Each step reports the size of its repository and of the target's file system. The repositories
 * that the cluster has no record of are measured once a day, beside the step CONFIGURATION.
 * A target is *nearly full* by storage_warn_percent, if its room lasts less than a week, or if a
 * step has found none. All of this is behind GATE_BACKUP_ROOM.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_ROOM_H
#define HV_RESOURCE_CONTROLLER_BACKUP_ROOM_H

#include "resource/controller/backup/backup.h"

#define BACKUP_DAY_US (86400 * HV_US_PER_S)
#define BACKUP_EXPIRE_ALL_S BACKUP_LATEST_S /* expire_before_s of a PRUNE by --keep-removed */

/* ---- room.c */
struct backup_space {
	uint64_t used_bytes;
	uint64_t size_bytes,
	    free_bytes; /* by the capacity or the file system, whichever has less free */
	uint64_t daily_bytes;
};
/* A size of 0: not known. */
struct backup_space backup_target_space(const struct cluster *c, const struct backup_target *t);
/* The figures of a target that is nearly full, and the next step. The caller frees. */
char *backup_room_problem(const struct cluster *c, const struct backup_target *t);
/* Of the run's VM and target; made if need be. NULL: the VM is gone, or a PRUNE finds none. */
struct backup_record *backup_run_record(struct cluster *c, const struct backup_run *run);
/* Call before the result is taken otherwise. */
void backup_room_take(struct cluster *c, const struct backup_run *run, const Hv__BackupRoom *room,
		      enum hv_rc rc);
void backup_prune_failed(struct cluster *c, const struct backup_run *run, const char *text);
/* Raises the alerts. */
void backup_room_settle(struct cluster *c);
bool backup_survey_is_due(const struct cluster *c, const struct backup_run *run);
/* Is the repository counted without a survey, or about to be? */
bool backup_room_knows(const struct cluster *c, const struct backup_target *t, const struct vm *vm);
struct answer backup_room_check(const struct cluster *c, const Hv__BackupTargetAdd *cmd);
/* Takes the command's capacity and expiry. The rest of the target is stored already. */
void backup_room_set(struct cluster *c, const Hv__BackupTargetAdd *cmd);

/* ---- removed.c */
/* Call before the VM is deleted. Returns what becomes of its points and jobs (malloc'ed), or NULL. */
char *backup_removed_add(struct cluster *c, const struct vm *vm);
/* A new VM with a removed one's UUID gets that one's records, and their expiry ends. */
void backup_removed_return(struct cluster *c, struct vm *vm);
/* The record that waits for the run's VM, or NULL. */
struct backup_record *backup_removed_record(struct cluster *c, const struct backup_run *run);
/* The repository counts among the other ones from now on. */
void backup_removed_drop(struct cluster *c, const struct backup_removed *r);
void backup_removed_forget(struct cluster *c, const char *target);
/* When its next PRUNE with expiry begins; 0: never. */
uint64_t backup_removed_due_us(const struct cluster *c, const struct backup_removed *r);
/* For the host: the points of a PRUNE expire unless one is newer than this; 0: they stay. */
uint64_t backup_expiry_date_s(const struct cluster *c, const struct backup_run *run);
/* A PRUNE has succeeded. */
void backup_removed_pruned(struct cluster *c, const struct backup_run *run, uint32_t own_points);
/* Takes the expiry from a PRUNE whose cause has gone. True: it has done so. */
bool backup_expiry_revoke(const struct cluster *c, struct backup_run *run);

/* ---- admin_prune.c */
struct answer admin_backup_prune(struct cluster *c, const char *actor, const Hv__BackupUpkeep *cmd);
/* Begins a PRUNE for each removed VM that is due. */
void backup_prune_expired(struct cluster *c);
/* The target's PRUNE runs, also those that wait. */
uint32_t backup_target_prunes(const struct cluster *c, const struct backup_target *t);

#endif
