/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash.h - the brain's part in the trash (storage/trash.h), whose entries only the hosts know. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_TASK_TRASH_H
#define HV_RESOURCE_CONTROLLER_TASK_TRASH_H

#include "proto/trash_kind.h"
#include "proto/trashkept.pb-c.h"
#include "resource/controller/task/task_kind.h"

/* ---- trash.c */
/* By the setting and --purge. */
bool task_trashes(const struct cluster *c, const Hv__VmTask *cmd);
/* Does a task with this data discard something that the trash can keep (hypervisor/trash/step.c)? */
bool task_fills_trash(const struct task_kind *kind, const void *data);
/* A task's answer says what has become of the data that it has discarded. */
/* `remark` is a host's, and may be NULL or "". */
void trash_take_remark(const struct cluster *c, struct vm *vm, const char *remark);
void trash_end_answer(const struct cluster *c, struct vm *vm);

/* ---- task_data.c */
/* NULL: the files are no sound plan of the task "untrash". The caller frees. */
Hv__TrashReturn *untrash_way(const Hv__VmFiles *files);

/* ---- untrash.c. The task "replace" shares these steps and functions for a swap (swap.h). */
#define UNTRASH_TAKE "trash-take"
#define UNTRASH_UNDO "trash-undo"
#define UNTRASH_END "trash-end"

/* The VM that is coming back from this entry, or NULL. */
const struct vm *untrash_vm_of(const struct cluster *c, const char *id);
/* Refuses while the VM's task may still be filling one of its entries. */
struct answer untrash_check_source(const struct cluster *c, const char *uuid);
/* The same, and refuses an entry that is on its way back. */
struct answer untrash_check_entry(const struct cluster *c, const Hv__TrashReturn *back);
/* The entry's snapshots, under their new names. *ret is zeroed. False: they are damaged. */
bool untrash_tree(const Hv__TrashReturn *back, struct snapshot_tree *ret);
/*
 * The loss of the step's host is no failure: another one goes on, or the task waits. False: the only host
 * with the files has left the cluster.
 */
bool untrash_outlast_host(struct cluster *c, struct vm *vm, const Hv__VmFiles *files);

#endif
