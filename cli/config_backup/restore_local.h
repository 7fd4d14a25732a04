/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_local.h - finds the host of a restored VM's local disks.
 *
 * The VM may have moved since the backup, so every host is asked. The backup's own word counts only
 * where that host does not answer.
 */
#ifndef HV_CLI_CONFIG_BACKUP_RESTORE_LOCAL_H
#define HV_CLI_CONFIG_BACKUP_RESTORE_LOCAL_H

#include "cli/config_backup/backup.h"
#include "cli/cli.h"

struct disk_search {
	struct cli *cli;
	const Hv__Backup *backup;
	const struct cluster *c;
	const char
	    *recorded; /* had the disks last, which counts before the backup's host; may be NULL */
	bool silent[HV_MAX_NODES]; /* by the index of a host, which is not waited for again */
};

/*
 * Sets add->disk_host, if the VM has local disks and their host is found. Returns why they may be stale
 * (malloc'ed), or NULL. *ret_skip: the VM must not be restored.
 */
char *restore_find_disks(struct disk_search *search, Hv__VmAdd *add, bool *ret_skip);

#endif
