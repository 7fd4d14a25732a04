/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * task_host.h - commands that write files need a host that has their storages. On another host the
 * files would go into the bare mount point, and be hidden by the next mount.
 */
#ifndef HV_CLUSTERD_REQUESTS_TASK_HOST_H
#define HV_CLUSTERD_REQUESTS_TASK_HOST_H

#include "clusterd/requests/command.h"

/* Refuses the task, or replaces the host that it names if another one can do the same. */
enum hv_rc task_host_check(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan);
/* For saving the memory of the VM with this name. */
enum hv_rc task_host_check_save(const struct cluster *c, const char *name,
				struct command_plan *plan);
/* Only warns. */
enum hv_rc prepare_vm_backup(const struct cluster *c, const Hv__VmBackup *backup,
			     struct command_plan *plan);

#endif
