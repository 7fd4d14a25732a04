/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot.h - the cluster's whole state at one moment, fetched from clusterd.
 */
#ifndef HV_CLI_SNAPSHOT_H
#define HV_CLI_SNAPSHOT_H

#include "cli/cli.h"
#include "resource/brain.h"

struct snapshot {
	struct cluster *c;
	char *cluster_name;
	bool stale; /* this node is not part of the active cluster */
};

/* `ret` is zeroed before, and needs snapshot_done() in any case. A failure is reported. */
enum hv_rc snapshot_fetch(struct cli *cli, struct snapshot *ret);
void snapshot_done(struct snapshot *s);

#endif
