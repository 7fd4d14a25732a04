/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_replica.h - other sites in `restore`, which brings back neither pairings nor replicas. */
#ifndef HV_CLI_RESTORE_REPLICA_H
#define HV_CLI_RESTORE_REPLICA_H

#include "cli/cli.h"
#include "cli/restore_plan.h"

struct copy_search {
	struct cli *cli;
	bool met_ceph;
	bool failed; /* a warning was given, and no more VMs are looked at */
};

/* For restore_options.find_copy. `user` is a struct copy_search. */
char *restore_find_copy(void *user, const Hv__VmAdd *add, uint64_t since_wall_ms);
/* Names the pairings of the backup that the cluster lacks, with the commands that make them. */
void restore_name_sites(struct cli *cli, const Hv__Backup *b, const struct cluster *c);

#endif
