/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fill.h - a restore at once: the VM runs on overlays of a point, while its disks fill.
 *
 * PURE. A task "restore" or "replace" with VmFiles.instant makes the overlays, and then turns into the
 * task "fill" under the same operation. From then on the guest's writes are only in those files.
 *
 *  - The fill holds its VM like any task, but the VM may be started, stopped, paused and reset, and
 *    fails over. The step of a stopped VM is cancelled for a start, and is sent again afterwards.
 *  - The step is repeated after each failure. It cannot be cancelled, and nothing is undone.
 *  - Three tasks *supersede* a fill: "replace", "delete" and "abandon". They wait for the end of its
 *    step, and carry its Fill along. If the VM is still on the overlays at their end, the fill goes on.
 *  - So a VM needs a point exactly as long as backup_fill_of() names it.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_FILL_H
#define HV_RESOURCE_CONTROLLER_TASK_FILL_H

#include "resource/controller/task/task_kind.h"

#define FILL_STEP "backup-fill"

/* For the `admit` hook of a restore, with `instant` or not. `files` has a valid `backup`. */
struct answer fill_admit(const struct vm *vm, const Hv__VmFiles *files);
/* May a host be removing the point, for which the VM's task is about to make overlays? */
bool fill_awaits_prune(const struct cluster *c, const struct vm *vm);
/* The VM has the overlays of `files`. Turns its task into the fill, and returns the step. */
const char *fill_begin(struct cluster *c, struct vm *vm, const Hv__VmFiles *files);
/* Refuses an owner's task that would give the fill up, and so leave files that no quota counts. */
struct answer fill_check_owner(const struct cluster *c, const Hv__VmTask *task);
/* The VM's new task takes the place of the fill `former`, which is freed. */
void fill_supersede(struct cluster *c, struct vm *vm, struct vm_task *former);
/* The VM has lost the overlays of the fill that its task has superseded, if there is one. */
void fill_give_up(struct cluster *c, struct vm *vm);
/* At the end of any task. Returns the step with which a superseded fill goes on, or NULL. */
const char *fill_go_on(struct cluster *c, struct vm *vm);

#endif
