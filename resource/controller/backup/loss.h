/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * loss.h - notices that points or a whole target have gone without the cluster's doing. PURE.
 *
 * A repository counts the points that this cluster has removed. Those and the present ones make a sum
 * that no job lowers, wherever it is interrupted. So a lower sum than the VM's record has means that
 * points have *vanished*. The coordinator shows both findings as conditions.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_LOSS_H
#define HV_RESOURCE_CONTROLLER_BACKUP_LOSS_H

#include "resource/controller/backup/backup.h"

/* When a step is sent. */
void backup_loss_expect(struct cluster *c, const struct backup_run *run);
/* Before the record takes the rest of a good result. */
void backup_loss_count(struct cluster *c, const struct backup_run *run, struct backup_record *r,
		       const Hv__BackupResult *result);
/* For each answer to a step. `result` may be NULL. */
void backup_loss_see_target(struct cluster *c, const struct backup_run *run,
			    const Hv__BackupResult *result, const Hv__OpResult *res);

#endif
