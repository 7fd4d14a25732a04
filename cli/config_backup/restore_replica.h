/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_replica.h - other sites in `restore`, which brings back neither pairings nor replicas. */
#ifndef HV_CLI_CONFIG_BACKUP_RESTORE_REPLICA_H
#define HV_CLI_CONFIG_BACKUP_RESTORE_REPLICA_H

#include "cli/cli.h"
#include "cli/config_backup/restore_plan.h"

struct copy_search {
	const Hv__Backup *backup;
	bool folders_fail, pools_fail; /* no more are searched, as each may take long */
};

/* A new cluster has a pool's key only in the backup. The caller frees. NULL: it is no storage. */
Hv__RbdImage *restore_way_to(const Hv__Backup *b, const char *place);
/* The folder of the next file that the XML names, malloc'ed; NULL: there is no more. */
char *restore_next_folder(const char **xml);
/* For restore_options.find_copy. `user` is a struct copy_search. */
char *restore_find_copy(void *user, const Hv__VmAdd *add, bool *unknown);
/* Names the pairings of the backup that the cluster lacks, with the commands that make them. */
void restore_name_sites(struct cli *cli, const Hv__Backup *b, const struct cluster *c);

#endif
