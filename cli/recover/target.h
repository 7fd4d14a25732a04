/* SPDX-License-Identifier: GPL-2.0-or-later */
/* target.h - what a backup target has of a cluster. It is only read, and need not be added. */
#ifndef HV_CLI_RECOVER_TARGET_H
#define HV_CLI_RECOVER_TARGET_H

#include "cli/config_backup/backup.h"
#include "cli/backups/lookup.h"

struct stored_vm {
	const Hv__BackupPoint *point; /* the best of the cluster's, which may be damaged; or NULL */
	const Hv__BackupPoint *newest; /* of any cluster */
	Hv__BackupInventory *contents; /* of `point`; NULL: not read */
	char *fault;		       /* why it cannot be read */
};

/* Begins zeroed. */
struct stored_cluster {
	Hv__BackupTarget *target; /* NULL: there is none, and all else is empty */
	bool is_added;
	Hv__Backup *backup;  /* empty if no job has stored one */
	char *configuration; /* its id; then "" */
	char *writer;	     /* the lost cluster's id on the target */
	bool is_repeated;    /* this cluster has begun a recovery before */
	uint64_t last_s;     /* the time of the lost cluster's last configuration */
	Hv__Backup *last;    /* that one, if an older one was asked for; else NULL */
	Hv__BackupInventory *all;
	Hv__BackupInventory *latest; /* with --at: as `all` without it; else NULL */
	struct stored_vm *vms;
	size_t n_vms;
	bool measured; /* the contents have each disk's data, and not its size */
};
void stored_cluster_done(struct stored_cluster *s);

void stored_cluster_without_target(const struct cluster *c, struct stored_cluster *s);
/* Both report their failures. The first takes the target from the command line. */
enum hv_rc stored_cluster_open(struct cli *cli, const struct cluster *c, struct stored_cluster *s);
enum hv_rc stored_cluster_fetch(struct cli *cli, struct stored_cluster *s);
/* Sets `contents` or `fault`, once. */
void stored_read_vm(struct cli *cli, const struct stored_cluster *s, struct stored_vm *vm);
/* Has the contents read again, with the amounts of data. */
void stored_measure(struct stored_cluster *s);
struct stored_vm *stored_vm_find(const struct stored_cluster *s, const char *uuid);
/* The VM's newest point of any cluster, also after --at; NULL: none. */
const Hv__BackupPoint *stored_latest(const struct stored_cluster *s, const char *uuid);
/* An attribute, or a key of proto/point_facts.h. NULL: the point lacks it. `vm` may be NULL. */
const char *stored_fact(const struct stored_vm *vm, const char *key);
const Hv__BackupDisk *stored_vm_disk(const struct stored_vm *vm, const char *target);

#endif
