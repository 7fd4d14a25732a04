/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conflicts.h - which command may touch a VM in which condition.
 *
 * PURE. Each row of COMMAND_LIST and of TASK_KINDS says its *effects*. conflict_list.h has a cell for each
 * effect and each condition of a VM. A row without effects does not compile, nor one that lacks a cell.
 * Whether the VM runs, and whether the arguments fit, is for each command to check.
 */
#ifndef HV_RESOURCE_CONTROLLER_CONFLICTS_H
#define HV_RESOURCE_CONTROLLER_CONFLICTS_H

#include "resource/controller/answer.h"
#include "resource/controller/conflict_list.h"

enum effect {
#define X(name, cells, words) EFFECT_##name,
	EFFECT_LIST(X)
#undef X
};
#define DOES(name) (UINT64_C(1) << EFFECT_##name)

/* Parts of the table. A command's own checks stand between them, and the first refusal answers. */
#define CONFLICTS_LATE_OF(groups) ((groups) << 3)
enum {
	CONFLICTS_ROLE = 1, /* the VM's part in a replication */
	CONFLICTS_HOLD = 2, /* somebody else is using the VM */
	CONFLICTS_DISKS = 4,
	CONFLICTS_EARLY = 7, /* these three groups, which leave out the cells 'l' */
	CONFLICTS_LATE = CONFLICTS_LATE_OF(CONFLICTS_EARLY),
	CONFLICTS_ALL = CONFLICTS_EARLY | CONFLICTS_LATE,
};

/* `vm` may be NULL, and then has no conflict. */
struct answer conflicts_check_vm(const struct cluster *c, const struct vm *vm, uint64_t effects,
				 unsigned groups);

/* ---- effects.c */

/* Before a command's handler. Of a task it checks CONFLICTS_ROLE, and admin_vm_task() the rest. */
struct answer conflicts_check(const struct cluster *c, const Hv__Command *cmd, unsigned groups);
uint64_t effects_of_task(const Hv__VmTask *task);
/* On the VM that the task reads, VmTask.other. */
uint64_t effects_on_original(const struct cluster *c, const Hv__VmTask *task);

#endif
