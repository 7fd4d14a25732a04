/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore.h - the parts of `vm restore`, which `backups restore` runs for each of its VMs.
 *
 * The VM and the point are the words of the command line. Failures are reported before they return.
 */
#ifndef HV_CLI_BACKUPS_RESTORE_H
#define HV_CLI_BACKUPS_RESTORE_H

#include "cli/backups/lookup.h"
#include "cli/backups/restore_sites.h"

/* Answers that all VMs of a command share, so that each is asked for once. Begins zeroed. */
struct restore_shared {
	Hv__ControlResponse *storages;
	uint64_t storages_ms;	   /* when they were read */
	Hv__RestorePlaces *places; /* NULL: GATE_RESTORE_PLACES is closed */
	uint64_t bytes_per_s;
	struct restore_sites sites;
};
void restore_shared_done(struct restore_shared *s);

/* The restore of one VM. Begins zeroed. */
struct restore {
	/* The caller has asked the hosts, and gives `kept_disks` and `lost_disks`. May be NULL. */
	const Hv__BackupQuery *found;
	struct host_replies planned;
	Hv__BackupPlan *answer;	      /* in `planned` */
	char uuid[HV_UUID_LEN + 1];   /* of the VM that a typed name means; empty: not looked up */
	char keeper[HV_NAME_MAX + 1]; /* has the local disks that stay; empty: none do */
	bool runs_here;
	bool held;	 /* a paired site may run the VM, so it is not started */
	bool fails_over; /* the VM is a copy, and is taken over by the same operation */
	bool is_refused; /* a dry run has told why */
};

/* ---- restore_places.c */
/* Reads --place and --bandwidth, and the cluster's storages. */
enum hv_rc restore_read_options(struct cli *cli, struct restore_shared *s);
/* Says which storages a new VM can use, or one that is replaced. */
void restore_offer_storages(struct cli *cli, const struct restore_shared *s);
/* Fills in the storage of each of the answer's disks. */
void restore_name_storages(const struct restore_shared *s, Hv__BackupPlan *answer);

/* ---- restore_remains.c */
/* Adds to ret->lost_disks those that are neither in the point nor on any host. False: there is none. */
bool restore_find_lost_disks(struct cli *cli, const struct restore_shared *s,
			     const Hv__BackupPlan *answer, Hv__BackupQuery *ret);
/* Is one of its disks known to be missing or damaged? Tells of one that is only out of reach. */
bool restore_template_is_lost(struct cli *cli, const struct restore_shared *s, const char *name);
/* Refuses to replace a whole template, and to leave its thin clones without their base. */
enum hv_rc restore_check_template(struct cli *cli, const struct restore_shared *s,
				  const Hv__VmShowResponse *shown, const Hv__BackupPlan *answer);

/* ---- restore_plan.c */
/* Has this host plan the restore, and asks the paired sites. Changes nothing, but takes --start
 * and --instant out of the options if the VM is held. */
enum hv_rc restore_prepare(struct cli *cli, struct restore_shared *s, struct restore *ret);

/* ---- restore.c */
/* The obstacles to a restore in place. The brain judges again (task/replace.c). */
struct replace_obstacles {
	bool runs, has_snapshots;
};
struct replace_obstacles restore_obstacles(const struct options *o, const Hv__VmInfo *vm);
/* Checks the hosts, asks a person before a replacement, and begins the task; or shows the dry run. */
enum hv_rc restore_send(struct cli *cli, const struct restore *r);
/* All of `vm restore`. */
enum hv_rc restore_run(struct cli *cli, bool fails_over);

#endif
