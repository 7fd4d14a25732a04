/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * retention.h - which points of a repository stay after a job has run.
 *
 * A point stays if any rule keeps it: the last N, or the newest point of each of the last N hours,
 * days, ISO weeks, months and years that have one. Besides:
 *  - Only points of this job and this writer can go. Points that were made by hand have no job.
 *  - A pinned point stays, and does not count for the rules.
 *  - A damaged point does not count either. It goes once it is older than all that the rules keep.
 *  - The newest point of the repository that is not damaged stays.
 *  - Points dated after `now_s` come from a wrong clock, then or now. All of the above is applied
 *    to them separately, so that they cannot displace the others. The same holds for points
 *    without disks, and for those of damaged disks.
 */
#ifndef HV_BACKUP_RETENTION_H
#define HV_BACKUP_RETENTION_H

#include "base/base.h"
#include "proto/vmbackup.pb-c.h"

/*
 * Sets ret_stays[i] for points[i]; their order does not matter. `keep` may be NULL, which keeps all.
 * Changes TZ for the time of the call, so no other thread may use the environment meanwhile.
 */
void retention_choose(const Hv__BackupKeep *keep, const char *job, const char *writer,
		      uint64_t now_s, Hv__BackupPoint *const *points, size_t count,
		      bool *ret_stays);

#endif
