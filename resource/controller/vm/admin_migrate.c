/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm migrate` moves a guest, or only the local disks of a stopped VM. */
#include "resource/controller/admin.h"
#include "resource/controller/admin_check.h"
#include "resource/controller/task/carry_stopped.h"
#include "resource/controller/task/task.h"

struct answer carry_stopped_check(const struct cluster *c, const struct vm *vm)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = vm->name;
	task.kind = (char *)task_carry.name;
	return task_would_begin(c, &task);
}

static struct answer migrate_stopped(struct cluster *c, const char *actor, const struct vm *vm,
				     const Hv__VmMigrate *cmd)
{
	const struct node *n =
	    *cmd->node ? node_find_name(c, cmd->node) : carry_stopped_pick(c, vm);
	Hv__VmTask task = HV__VM_TASK__INIT;
	_cleanup_free_ char *summary = NULL;

	if (!n)
		return answer_no(HV_REFUSED, SAME_WITH("--dry-run") " shows why",
				 "no other host can take " SUBJECT, vm->name);
	task.name = vm->name;
	task.kind = (char *)task_carry.name;
	task.node = n->name;
	task.summary = summary = hv_xasprintf("migrate to %s", n->name);
	return admin_vm_task(c, actor, &task);
}

struct answer admin_vm_migrate_check(const struct cluster *c, const Hv__VmMigrate *cmd)
{
	const struct vm *vm = cluster_vm_by_name(c, cmd->name);

	if (!vm)
		return answer_no_vm(cmd->name);
	if (*cmd->node && !cluster_node_by_name(c, cmd->node))
		return answer_no_node(cmd->node);
	return carry_stopped_applies(c, vm) ? carry_stopped_check(c, vm)
					    : admin_check_migrate(c, vm);
}

struct answer admin_vm_migrate(struct cluster *c, const char *actor, const Hv__VmMigrate *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->name);

	return carry_stopped_applies(c, vm) ? migrate_stopped(c, actor, vm, cmd)
					    : admin_migrate_guest(c, actor, vm, cmd);
}
