/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cmd_backup.h - shared by the commands that write a backup of the configuration. */
#ifndef HV_CLI_CONFIG_BACKUP_CMD_BACKUP_H
#define HV_CLI_CONFIG_BACKUP_CMD_BACKUP_H

#include "cli/config_backup/backup_file.h"
#include "cli/cli.h"

/* May a backup be written to `path`? A refusal is reported. */
enum hv_rc backup_check_path(struct cli *cli, const char *path);
/* Tells what was written to the file of the first word. */
void backup_show(struct cli *cli, const Hv__Backup *b, bool stale);

#endif
