/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * prune_list.h - `backups prune` of many repositories: one operation for each target, which begins
 * their runs a few at a time. PURE. The results add up in the target's `room`.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_PRUNE_LIST_H
#define HV_RESOURCE_CONTROLLER_BACKUP_PRUNE_LIST_H

#include "resource/controller/answer.h"
#include "resource/state/prune_list.h"

/* Begins the target's operation, or adds to it. The repositories have been validated. */
struct answer prune_list_add(struct cluster *c, const struct backup_target *t,
			     Hv__BackupPruned *const *each, size_t count);
/* The target's operation; NULL: none. */
struct operation *prune_list_of(const struct cluster *c, const char *target);
/* Cancels that, if there is one. */
void prune_list_drop(struct cluster *c, const char *target, const char *why);
/* Begins the next runs. */
void prunes_feed(struct cluster *c);
/* Ends the operations whose runs have ended. */
void prunes_settle(struct cluster *c);

/* ---- admin_prune.c */
/* Clears the results of former prunes, unless some are still at work. */
void backup_prune_reset(struct cluster *c, const struct backup_target *t);
/* The caller has checked backup_waiting_has_room(). */
struct backup_run *backup_prune_begin(struct cluster *c, const struct backup_target *t,
				      const char *uuid, const char *name, uint64_t expire_before_s);

#endif
