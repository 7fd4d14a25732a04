/* SPDX-License-Identifier: GPL-2.0-or-later */
/* task_prepare.h - checks of a VM task that need XML, made before the task is proposed. */
#ifndef HV_CLUSTERD_REQUESTS_TASK_PREPARE_H
#define HV_CLUSTERD_REQUESTS_TASK_PREPARE_H

#include "clusterd/requests/command.h"

/* clang-format off */
/* Optional for a kind. The function may change the command, as command_prepare() may. */
#define TASK_PREPARE_LIST(X) \
	X("rename", prepare_rename) \
	X("template", prepare_template) \
	X("clone", prepare_clone) \
	X("import", prepare_import) \
	X("delete", prepare_delete) \
	X("untrash", prepare_untrash) \
	X("replace", prepare_replace) \
	X("change", prepare_change) \
	X("move", prepare_move) \
	X("snapshot", prepare_snapshot) \
	/* end of the list */
/* clang-format on */

#define X(kind, function)                                                                          \
	enum hv_rc function(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan);
TASK_PREPARE_LIST(X)
#undef X

/* Calls the kind's function, and refuses claims of another VM's disks. See also task_host.h. */
enum hv_rc task_prepare(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan);
/* For any prepared command, before it is proposed: only a trial needs a revert's definition. */
void task_drop_reverted_definition(Hv__Command *cmd);
/* For a task that puts the VM's snapshots into the trash. */
void warn_of_detached_disk(const struct cluster *c, const struct vm *vm, const Hv__VmTask *task,
			   struct command_plan *plan);

#endif
