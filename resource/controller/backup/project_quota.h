/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * project_quota.h - a project's quota of backup data (controller/access/quota.h). PURE.
 *
 * A backup's size is known only afterwards, so one by hand is refused once the quota is used up.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_PROJECT_QUOTA_H
#define HV_RESOURCE_CONTROLLER_BACKUP_PROJECT_QUOTA_H

#include "resource/controller/answer.h"

uint64_t quota_backup_mib(const struct vm *vm);
/* The part of quota_use() that belongs to no present VM. */
uint64_t quota_removed_backup_mib(const struct cluster *c, const struct project *p);
/* Raises or ends the alert for backups above the quota. `p` may be NULL. */
void quota_watch_backups(struct cluster *c, const struct project *p);
/* For `vm backup`; `vm` may be NULL. */
struct answer quota_check_backup(const struct cluster *c, const struct vm *vm);
/* For an owner's new VM. */
struct answer quota_check_removed_backups(const struct cluster *c, const struct project *p);

#endif
