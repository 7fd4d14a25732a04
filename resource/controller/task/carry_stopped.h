/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * carry_stopped.h - the task "carry", which is `vm migrate` for a stopped VM with local disks.
 *
 * PURE. Its one step sends the files to the target. They count from the entry of that step's success.
 * However the step ends, the other host drops its copy, as after a live migration (controller/vm/carry.h).
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_CARRY_STOPPED_H
#define HV_RESOURCE_CONTROLLER_TASK_CARRY_STOPPED_H

#include "resource/controller/answer.h"

/* Does `vm migrate` mean this task? */
bool carry_stopped_applies(const struct cluster *c, const struct vm *vm);
/* admin_migrate.c: the refusals that hold for any target. */
struct answer carry_stopped_check(const struct cluster *c, const struct vm *vm);
/* Why the host cannot be the target, on the heap; or NULL. */
char *carry_stopped_obstacle(const struct cluster *c, const struct vm *vm, const struct node *n);
/* The best target; NULL: there is none. */
const struct node *carry_stopped_pick(const struct cluster *c, const struct vm *vm);
bool carry_stopped_runs(const struct vm *vm);
/* Does the step wait until the target has deleted a former copy, or has received another VM's disks? */
bool carry_stopped_waits(const struct cluster *c, const struct vm *vm);

#endif
