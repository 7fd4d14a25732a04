/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup.h - a cluster's configuration as the commands that make it again (proto/backup.proto). No I/O.
 */
#ifndef HV_CLI_CONFIG_BACKUP_BACKUP_H
#define HV_CLI_CONFIG_BACKUP_BACKUP_H

#include "proto/backup.pb-c.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/brain.h"
#include "resource/state/backup.h"
#include "resource/state/project.h"

Hv__Backup *backup_of(const struct cluster *c, const char *cluster_name, uint64_t now_wall_ms);
size_t backup_count(const Hv__Backup *b, Hv__Command__BodyCase kind);
void backup_freep(Hv__Backup **b);
#define _cleanup_backup_ _cleanup_(backup_freep)

/* The command for one object. The caller frees. */
Hv__Command *backup_vm(const struct vm *vm);
/* The data of a command that begins a fill again, on the heap. NULL: `cmd` is no such command. */
Hv__VmFiles *backup_fill_data(const Hv__Command *cmd);
Hv__Command *backup_rule(const struct cluster *c, const struct rule *r);
Hv__Command *backup_storage(const struct storage *s);
/* NULL: no receiver of alerts has the name. */
Hv__Command *backup_receiver(const struct cluster *c, const char *name);
struct network;
struct disk_array;
Hv__Command *backup_array(const struct disk_array *a);
Hv__Command *backup_proxy(const struct cluster *c); /* NULL: there is none */
Hv__Command *backup_network(const struct network *net);
struct firewall_group;
Hv__Command *backup_firewall_group(const struct firewall_group *g);
struct named_device;
Hv__Command *backup_named_device(const struct named_device *d);
Hv__Command *backup_device(const struct node *n, const struct fence_device *d);
Hv__Command *backup_of_target(const struct backup_target *t);
Hv__Command *backup_project(const struct cluster *c, const struct project *p);
Hv__Command *backup_grant(const struct grant *g);
struct login_user;
Hv__Command *backup_user(const struct login_user *u);
/* The second factor of a user of the directory. */
Hv__Command *backup_factor(const struct login_user *entry);
struct login_directory;
Hv__Command *backup_directory(const struct login_directory *d);
Hv__Command *backup_of_job(const struct cluster *c, const struct backup_job *job);

#endif
