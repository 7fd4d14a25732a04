/* SPDX-License-Identifier: GPL-2.0-or-later */
/* configuration.h - reads a configuration that a job has stored. Failures are reported. */
#ifndef HV_CLI_BACKUPS_CONFIGURATION_H
#define HV_CLI_BACKUPS_CONFIGURATION_H

#include "cli/config_backup/backup.h"
#include "cli/backups/lookup.h"

/* The one whose id begins so, or with NULL the newest. NULL: see *ret_rc. */
const struct found_point *configuration_choose(struct cli *cli, const struct lookup *l,
					       const char *named, enum hv_rc *ret_rc);
/* `request` names the target and the point. */
enum hv_rc configuration_fetch(struct cli *cli, Hv__BackupQuery request, Hv__Backup **ret);
/* Does not report a configuration that cannot be read. */
bool configuration_try_fetch(struct cli *cli, Hv__BackupQuery request, Hv__Backup **ret);

#endif
