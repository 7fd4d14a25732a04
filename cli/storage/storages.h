/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storages.h - the cluster's storages, with their size and free space. */
#ifndef HV_CLI_STORAGE_STORAGES_H
#define HV_CLI_STORAGE_STORAGES_H

#include "cli/cli.h"

/*
 * Asks for the storage of that name, or with NULL for all: (*ret)->storage_list. Size and free space
 * are those of a host that has the storage, and stay 0 if none answers. With `quiet` a failure is
 * not reported.
 */
enum hv_rc cli_storages(struct cli *cli, const char *name, bool quiet, Hv__ControlResponse **ret);
/*
 * Is the folder in a storage that is only for other hosts? A local one is for the host that makes the
 * folder (NULL: not known). False if that cannot be found out.
 */
bool cli_storage_excludes(struct cli *cli, const char *folder, const char *node, const char *maker);
/*
 * Warns if new disks in the folder would lie beside backups. For a default the warning comes only
 * with the storage's first VM.
 */
void cli_storage_warn_of_backups(struct cli *cli, const char *folder, bool named);

/* Asks all hosts whether they see a new file; see cli_file_is_missing(). False: none was asked. */
struct host_replies;
bool cli_file_ask(struct cli *cli, const char *path, struct host_replies *ret);
/* `answer` is a reply's body. */
bool cli_file_is_missing(const void *answer);

#endif
