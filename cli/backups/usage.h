/* SPDX-License-Identifier: GPL-2.0-or-later */
/* usage.h - the repositories of a target, and whose each one is. */
#ifndef HV_CLI_BACKUPS_USAGE_H
#define HV_CLI_BACKUPS_USAGE_H

#include "cli/backups/lookup.h"
#include "cli/output/format.h"

enum holder {
	HOLDER_PRESENT,
	HOLDER_REMOVED,
	HOLDER_FOREIGN,	      /* only other clusters have written there */
	HOLDER_UNKNOWN,	      /* it has data, but neither a point nor a basis */
	HOLDER_CONFIGURATION, /* of clusters */
};

/* Borrows from the lookup and the reply. */
struct held {
	const Hv__BackupRepository *found;
	enum holder holder;
	const char *name;		     /* the UUID, if nothing else is known */
	const Hv__RemovedVmBackups *removed; /* NULL: the cluster does not remember its removal */
};

/* A failure is reported unless `quiet` is set. */
enum hv_rc usage_of_target(struct cli *cli, const Hv__BackupTargetInfo *target, bool quiet,
			   struct host_replies *ret);
/* The lookup must have `vms`. */
struct held usage_held(const struct lookup *l, const Hv__BackupTargetInfo *target,
		       const Hv__BackupRepository *found);
/* "2027-01-31" */
const char *usage_day(char buf[FORMAT_LEN], uint64_t wall_ms);

/* A line for each target that is nearly full. */
void usage_show_problems(const struct out *o, const Hv__BackupTargetsResponse *list);

/* ---- for `target add` */
/* Fills in capacity and expiry. What is not given stays as in `former`, which may be NULL. */
enum hv_rc usage_read_settings(struct cli *cli, const Hv__BackupTargetInfo *former,
			       Hv__BackupTargetAdd *body);
/* After --keep-removed: says when the points of the VMs that were removed so far expire. */
void usage_tell_expiry(struct cli *cli, const char *target);

#endif
