/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin_check.h - the checks of a command that answer before its late conflicts (conflict_list.h).
 *
 * PURE. admin.c calls each before the handler of the same name, which relies on it.
 */
#ifndef HV_RESOURCE_CONTROLLER_ADMIN_CHECK_H
#define HV_RESOURCE_CONTROLLER_ADMIN_CHECK_H

#include "resource/controller/answer.h"

struct answer admin_vm_start_check(const struct cluster *c, const Hv__VmStart *cmd);
struct answer admin_vm_migrate_check(const struct cluster *c, const Hv__VmMigrate *cmd);
struct answer admin_vm_set_check(struct cluster *c, const Hv__VmSet *cmd);
struct answer admin_vm_backup_check(const struct cluster *c, const Hv__VmBackup *cmd);
struct answer admin_replica_add_check(const struct cluster *c, const Hv__ReplicaAdd *cmd);
struct answer admin_copy_add_check(const struct cluster *c, const Hv__ReplicaAdd *cmd);

#endif
