/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot_rollback.h - a VM whose RBD images are partly rolled back.
 *
 * PURE. A rollback rewrites an image in place. The tree has `half_reverted` from the entry before the
 * first write until the entry after the last. The task repeats the rollback after a crash. If it fails
 * or is cancelled, nothing starts or reads the VM until a revert or a restore has replaced its disks.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_SNAPSHOT_ROLLBACK_H
#define HV_RESOURCE_CONTROLLER_TASK_SNAPSHOT_ROLLBACK_H

#include "resource/controller/task/task_kind.h"

/* The command that mends such a VM. Malloc'ed. */
char *rollback_remedy(const struct vm *vm);
/* Lets such a VM fail when its start is due. Does nothing for others. */
void rollback_refuse_start(struct cluster *c, struct vm *vm);

#endif
