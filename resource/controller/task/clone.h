/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clone.h - what the task "clone" (create.c) needs of its original.
 *
 * PURE. A stopped VM is held while it is copied. The files of a template or of a snapshot do not
 * change, so such an original is only *shared*: it gets no task and is not removed, but it starts,
 * moves and fails over as ever. Any number of clones may share a template.
 *
 * A live clone is the clone of a temporary snapshot. Its steps CLONE_TAKE and CLONE_MERGE each begin
 * a snapshot task of the original, and wait for its end. The merge also follows a failure.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_CLONE_H
#define HV_RESOURCE_CONTROLLER_TASK_CLONE_H

#include "proto/vmfiles.pb-c.h"
#include "resource/controller/task/task_kind.h"

#define CLONE_TAKE "take-snapshot"
#define CLONE_MERGE "delete-snapshot"
#define CLONE_CHANGED "the original's disks have changed meanwhile"

/* Will the command's task share its second VM, in place of holding it? */
bool clone_shares(const struct cluster *c, const Hv__VmTask *cmd);
struct answer clone_admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			  const void *data);
/* The step that follows the present one, where any new VM would go on with `next`. */
const char *clone_next(struct cluster *c, struct vm *vm, const char *next);
/* Are all sources files of the snapshot? The guest may be writing to any other. */
bool clone_copies_only_snapshot(const struct vm *original, const Hv__VmFiles *files);
/* clone_live.c: carries out CLONE_TAKE and CLONE_MERGE. */
void clone_settle(struct cluster *c, struct vm *vm);

static inline bool clone_at_snapshot(const struct vm *vm)
{
	return task_at(vm, CLONE_TAKE) || task_at(vm, CLONE_MERGE);
}

#endif
