/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * task.h - VM tasks: changes of a VM that take several steps and survive any crash.
 *
 * PURE. A VM has at most one task. Each step is an idempotent job for hypervisord: on the VM's owner,
 * or on a host that sees its storage if it has none. A step's result is committed, with the new
 * definition and data, before the next step is sent.
 *
 *  - A step stays with its host until that host answers for certain or is proven off.
 *  - The VM's state follows its host's reports as always. Moves, starts and graceful stops wait for
 *    the task (vm_held()). `vm stop --force` does not: for the task it is a crash of QEMU.
 *  - After a crash the kind chooses the next step. The VM starts again before the first step that
 *    has STEP_YIELDS, else after the task.
 *  - The task "fill" lasts for hours, and so lets its VM start and stop (fill.h).
 *  - So may a restore. A drain cancels its step, migrates the VM if that runs, and sends the step again.
 *  - Reports of the running domain's devices are ignored during a task, because a step may commit a
 *    definition ahead of the domain. At the task's end both must have the same disks and interfaces.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_TASK_H
#define HV_RESOURCE_CONTROLLER_TASK_TASK_H

#include "resource/controller/task/task_kind.h"

/* ---- task.c: from one step to the next */
/* Makes `step` the present step of the VM's task, or ends the task. */
void task_enter(struct cluster *c, struct vm *vm, const char *step);
/* The present step is over. `next` NULL: the successor is that of its row. */
void task_step_ended(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *text,
		     const char *next);
/* The same with the codes of `text` (proto/code_list.h). */
void task_step_ended_with(struct cluster *c, struct vm *vm, enum hv_rc rc, uint32_t codes,
			  const char *text, const char *next);
void task_interrupted(struct cluster *c, struct vm *vm);
void task_step_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);
const struct task_step *task_step_of(const struct vm *vm);

/* ---- task_settle.c */
/* Sends the steps that are due, and carries out those without a job. */
void tasks_settle(struct cluster *c);
uint64_t tasks_deadline_us(const struct cluster *c);

/* ---- admin_task.c */
/* For a dry run: the answer to a command of a known kind. */
struct answer task_would_begin(const struct cluster *c, Hv__VmTask *task);
/* Is the VM about to start, with nothing else to wait for? */
bool task_may_precede_start(const struct vm *vm);
/* Begins a task of the cluster's own. False: an administrator's would be refused now. */
bool task_begin_unasked(struct cluster *c, struct vm *vm, Hv__VmTask *cmd);
/* Begins the task that a pending VM with `compare_snapshots` waits for. Does nothing for others. */
void task_compare_if_due(struct cluster *c, struct vm *vm);
/* The same for a stopped VM whose backup waits, once no later overlay is in doubt. */
void task_compare_for_backup(struct cluster *c, struct vm *vm);
/* Before an administrator's request sets the intent: a restore then neither starts the VM nor keeps it stopped. */
void task_overrule(struct cluster *c, struct vm *vm, enum vm_intent intent);
struct answer admin_task_cancel(struct cluster *c, const char *actor, struct operation *op);

#endif
