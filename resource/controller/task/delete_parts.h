/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * delete_parts.h - the snapshots and the replica of a VM that the task "delete" removes. PURE.
 *
 * Snapshots are not merged: their files go with the disks. A replication ends once the VM has stopped,
 * and before its own files go, because only the VM's state knows which hosts have a copy or old disks.
 * Another site keeps its copy.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_DELETE_PARTS_H
#define HV_RESOURCE_CONTROLLER_TASK_DELETE_PARTS_H

#include "resource/controller/task/task_kind.h"

#define DELETE_COPY_STEP "drop-copy" /* has no job: it waits for the hosts' chores */

struct answer delete_parts_admit(const struct cluster *c, const struct vm *vm,
				 const Hv__VmFiles *files);
/* The VM has stopped. Returns the next step. */
const char *delete_end_replica(struct cluster *c, struct vm *vm, const char *next);
/* Once the copy's operation has ended: why DELETE_COPY_STEP fails, or NULL. Malloc'ed. */
char *delete_copy_failure(const struct cluster *c, const struct vm *vm);
/* The refusal of `vm remove` that no waiting ends, and its worded hint as a second line; or NULL. Malloc'ed. */
char *delete_obstacle(const struct cluster *c, const struct vm *vm, bool with_disks);

#endif
