/* SPDX-License-Identifier: GPL-2.0-or-later */
/* jobs.h - a backup job's settings in words, as `backups job list` shows them. */
#ifndef HV_CLI_BACKUPS_JOBS_H
#define HV_CLI_BACKUPS_JOBS_H

#include "cli/cli.h"

/* An object of texts, by the settings' names. */
struct json_t *job_settings(const Hv__BackupJobInfo *job);
/* NULL: the answer has no such job. */
const Hv__BackupJobInfo *job_named(const Hv__ControlResponse *jobs, const char *name);
bool keeps_every_point(const Hv__BackupKeep *keep);
/* May `after` delete a point that `before` has kept? */
bool keeps_less(const Hv__BackupKeep *before, const Hv__BackupKeep *after);

#endif
