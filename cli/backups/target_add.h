/* SPDX-License-Identifier: GPL-2.0-or-later */
/* target_add.h - a target that exists, by the options of `backups target add`. */
#ifndef HV_CLI_BACKUPS_TARGET_ADD_H
#define HV_CLI_BACKUPS_TARGET_ADD_H

#include "cli/cli.h"
#include "proto/vmbackup.pb-c.h"

/* Has all hosts open it, and changes nothing. A failure is reported. The caller frees. */
enum hv_rc target_describe(struct cli *cli, const char *location, Hv__BackupTarget **ret);

#endif
