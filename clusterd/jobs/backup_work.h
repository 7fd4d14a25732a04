/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backup_work.h - the job for hypervisord that a step of a backup is. */
#ifndef HV_CLUSTERD_JOBS_BACKUP_WORK_H
#define HV_CLUSTERD_JOBS_BACKUP_WORK_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

/* On the heap (proto/message.h), with the target's secrets. NULL: `op` is no step of a backup. */
Hv__BackupWork *backup_work(const struct cluster *c, const struct operation *op);
/* Likewise, the target that the VM's task restores from. NULL: it is another task. */
Hv__BackupTarget *backup_work_source(const struct cluster *c, const struct vm *vm);
/* The other targets of a salvage. */
void backup_work_add_others(const struct cluster *c, const struct vm *vm, Hv__HvTask *task);
/* The same for the point from which the VM's disks fill. */
Hv__BackupTarget *backup_work_fill(const struct cluster *c, const struct vm *vm);
/* HvDefinition.repository, malloc'ed. NULL: the VM's disks are whole. */
char *backup_work_repository(const struct cluster *c, const struct vm *vm);

#endif
