/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore.h - what the tasks "restore" and "replace" have in common. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_TASK_RESTORE_H
#define HV_RESOURCE_CONTROLLER_TASK_RESTORE_H

#include "proto/vmfiles.pb-c.h"
#include "resource/state/cluster_priv.h"

/* Is one of the new folders on a local storage? */
bool restore_makes_local_files(const struct cluster *c, const Hv__VmFiles *files);
/* The VM has the new files. It keeps their run, so that a repeated `backups restore` leaves it alone. */
void restore_note_run(const struct cluster *c, struct vm *vm, const Hv__VmFiles *files);
/* Call with the result of each step. */
void restore_note_result(struct cluster *c, const struct vm *vm, const Hv__VmFiles *files,
			 enum hv_rc rc);
/* Has the VM one of the two tasks? */
bool restore_is_task_of(const struct vm *vm);
/* For a task that has just begun: if it makes local files, only this host may. */
void restore_name_writer(struct cluster *c, struct vm *vm, hv_node_id host);
/* Is the task at its long step, and could another host go on from the checkpoint? */
bool restore_is_movable(const struct cluster *c, const struct vm *vm);
/* As vm_held(), for a live migration. */
static inline bool vm_migration_held(const struct vm *vm)
{
	return vm_held(vm) && !(vm->task && (vm->task->flags & TASK_LETS_MOVE));
}
/* In task_settle.c: would a drain of the host take the VM's restore to another one? */
bool restore_can_leave(const struct cluster *c, const struct vm *vm, const struct node *n);
/* create.c: gives a new VM those of the attributes that it may have. */
void task_restore_attributes(struct cluster *c, struct vm *vm, const Hv__VmFiles *files,
			     const Hv__BackupSource *source);
/* VmInfo.restore_run, on the heap. */
char *restore_run_of(const struct vm *vm);

/* The hard rule that keeps the VM from the host that would get its local disks; or NULL. */
const struct rule *restore_rule_against(const struct cluster *c, const struct vm *vm,
					const struct node *n);
/* template.c: the template has disks now that its earlier points and clones do not fit. */
void template_renew_id(const struct cluster *c, struct vm *vm);

#endif
