/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_plan.h - compares a backup with a cluster, and decides what `restore` does
 * (doc/reference/backups.md). No I/O.
 *
 * Only what is missing is added, each object by one command. So a restore that was interrupted can
 * be repeated.
 */
#ifndef HV_CLI_CONFIG_BACKUP_RESTORE_PLAN_H
#define HV_CLI_CONFIG_BACKUP_RESTORE_PLAN_H

#include "cli/config_backup/backup.h"
#include "proto/vmrecord.pb-c.h"
#include "resource/state/name_list.h"

enum restore_action {
	RESTORE_PRESENT, /* the cluster has the same */
	RESTORE_KEEP,	 /* the cluster has another version, which stays */
	RESTORE_SKIP,	 /* missing, and cannot be restored now */
	RESTORE_ADD,
	RESTORE_START,
};

struct restore_step {
	enum restore_action action;
	char *object; /* "vm web1" */
	char *remark;
	bool partial;	      /* it is added without some of its hosts, VMs or items */
	char *closed;	      /* of a VM: why its firewall passes nothing; NULL: it does */
	Hv__Command *command; /* in the backup */
};

struct disk_search;
struct restore_options {
	const char *const *vms; /* only these, and their rules; none: everything */
	size_t n_vms;
	bool start;
	bool same_fencing; /* the fence devices are right for other machines of the same names */
	/*
	 * Names what shows the VM's disks as a copy since the backup, to be freed; or NULL. Sets *unknown
	 * if a storage cannot be searched. May be NULL.
	 */
	char *(*find_copy)(void *user, const Hv__VmAdd *add, bool *unknown);
	void *user;
	/* As restore_find_disks() (restore_local.h). May be NULL. */
	char *(*find_disks)(struct disk_search *search, Hv__VmAdd *add, bool *ret_skip);
	struct disk_search *disks;
};

struct restore_plan {
	struct restore_step *steps;
	size_t n_steps;
};

/* Leaves the VM stopped if this record, which is newer than the backup, speaks against its saved disks. */
void restore_plan_hold_start(struct restore_plan *plan, const Hv__VmRecord *record,
			     const char *uuid);
/* Adjusts the rules in `b` to the VMs that the cluster will have. `b` must outlive the plan. */
void restore_plan_init(struct restore_plan *ret, Hv__Backup *b, const struct cluster *c,
		       const struct restore_options *options);
void restore_plan_done(struct restore_plan *plan);
size_t restore_plan_count(const struct restore_plan *plan, enum restore_action action);
/*
 * "host2,host3": hosts of the backup that may still run its VMs unseen, because their machines are
 * not in the cluster and the list `off` (or NULL) does not name them. The caller frees.
 */
char *restore_missing_hosts(const Hv__Backup *b, const struct cluster *c, const char *off);
/* The command that replicates as before. The caller frees. */
char *restore_replica_command(const Hv__ReplicaAdd *add);

/* ---- a saved VM (restore_plan_firewall.c) */
/* NULL: it is at its default. */
const char *restore_attribute(const Hv__VmAdd *add, const char *key);
void restore_set_attribute(Hv__VmAdd *add, const char *key, const char *value);
/* Adds the group to its attribute firewall. */
void restore_name_group(Hv__VmAdd *add, const char *group);
/* The backup's firewall groups that select it by tag or project. */
struct name_list restore_selecting_groups(const Hv__Backup *b, const Hv__VmAdd *add);

/* Begins the name of a run of `recover`. The time of the lost cluster's last configuration follows. */
#define RECOVERY_RUN "recovery-"

#endif
