/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * waiting.h - runs that have stepped aside, so that they hold up no backup. PURE.
 *
 * A *waiting* run keeps its operation, but has no step, and is not its VM's one run (backup.h).
 * VERIFY and PRUNE wait there between their steps, and get only the places that backups and copies
 * have left. On a target that is nearly full PRUNE comes first, since the backups would fail.
 * A backup by hand waits there for the end of a verification's slice.
 * All of this is behind GATE_BACKUP_ROOM.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_WAITING_H
#define HV_RESOURCE_CONTROLLER_BACKUP_WAITING_H

#include "resource/controller/backup/backup.h"

#define BACKUP_SLICE_S 600
#define BACKUP_WAIT_DAYS 7 /* after which a waiting run fails */

bool backup_waiting_has_room(const struct cluster *c, size_t runs);
/* As backup_run_begin(). */
struct backup_run *backup_waiting_begin(struct cluster *c, const char *uuid, const char *name,
					const char *target, uint32_t verb);
/* A restore has failed at damage. The record shows that, and a verification finds out the rest. */
void backup_damage_found(struct cluster *c, const Hv__BackupSource *point, const char *name);
/* Ends the waiting runs that are cancelled, or have lost their cause. */
void backup_waiting_watch(struct cluster *c);
void backup_waiting_drop(struct cluster *c, const char *target);
/* Call before steps are sent: runs step aside, and those that come before backups go on. */
void backup_waiting_make_way(struct cluster *c);
/* Call after backups and copies have taken their places. */
void backup_waiting_admit(struct cluster *c);

#endif
