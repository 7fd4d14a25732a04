/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup_file.h - a backup as a file: one line of text, then a packed Backup (proto/backup.proto).
 *
 *     hvcluster-backup FORMAT LENGTH SHA256
 *
 * LENGTH and SHA256 are those of everything after the line. On failure *ret_why is a sentence with
 * the cause, which the caller frees.
 */
#ifndef HV_CLI_CONFIG_BACKUP_BACKUP_FILE_H
#define HV_CLI_CONFIG_BACKUP_BACKUP_FILE_H

#include "cli/config_backup/backup.h"

#define BACKUP_MAGIC "hvcluster-backup "

#define BACKUP_FORMAT 1

/* Mode 0600; whole and on disk, or not at all. Replaces a file of that name. */
enum hv_rc backup_file_write(const char *path, const Hv__Backup *b, char **ret_why);
/* Every command of *ret is well-formed, and one that backup_of() makes. HV_REFUSED: of a later release. */
enum hv_rc backup_file_read(const char *path, Hv__Backup **ret, char **ret_why);
/* The same from an open file, which is closed. `path` names it in *ret_why. */
enum hv_rc backup_file_take(int fd, const char *path, Hv__Backup **ret, char **ret_why);
/* May a backup have this command? */
bool backup_command_is_valid(Hv__Command *cmd);

#endif
