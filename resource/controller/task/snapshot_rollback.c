/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/snapshot_rollback.h"

#include "proto/vmfiles.pb-c.h"
#include "resource/controller/task/snapshot_compare.h"
#include "resource/controller/vm_machine.h"

char *rollback_remedy(const struct vm *vm)
{
	if (!vm->snapshots.n_items)
		return hv_xstrdup("restore the VM from a backup, or remove it");
	return hv_xasprintf("hvcluster vm snapshot-revert %s %s --wait", vm->name,
			    snapshot_to_return_to(&vm->snapshots));
}

struct answer answer_half_reverted(const struct vm *vm)
{
	_cleanup_free_ char *remedy = rollback_remedy(vm);

	return answer_no(HV_REFUSED, remedy, "VM '%s': " HALF_REVERTED_TEXT, vm->name);
}

static bool needs_present_disks(const struct task_kind *kind, const void *data)
{
	const Hv__SnapshotTask *snapshot = data;
	const Hv__VmFiles *files = data;

	if (strcmp(kind->name, "snapshot") == 0)
		return snapshot->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE;
	if (strcmp(kind->name, "replace") == 0)
		return !files->replacement || files->replacement->keeps_disks;
	return strcmp(kind->name, "delete") != 0;
}

struct answer rollback_check_task(const struct vm *vm, const struct task_kind *kind,
				  const void *data)
{
	return vm && vm->snapshots.half_reverted && needs_present_disks(kind, data)
		   ? answer_half_reverted(vm)
		   : answer_ok(0);
}

void rollback_refuse_start(struct cluster *c, struct vm *vm)
{
	_cleanup_free_ char *remedy = NULL, *text = NULL;

	if (!vm->snapshots.half_reverted || vm->gone || vm->state != VM_PENDING ||
	    vm->intent != INTENT_STARTED || vm_start_held(vm))
		return;
	remedy = rollback_remedy(vm);
	text = hv_xasprintf(HALF_REVERTED_TEXT ": %s", remedy);
	vm_give_up(c, vm, WHY(SNAPSHOTS_HELD, .text = text));
}
