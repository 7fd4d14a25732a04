/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/snapshot_rollback.h"

#include "resource/controller/task/snapshot_compare.h"
#include "resource/controller/vm/vm_machine.h"

char *rollback_remedy(const struct vm *vm)
{
	if (!vm->snapshots.n_items)
		return hv_xstrdup("restore the VM from a backup, or remove it");
	return hv_xasprintf("hvcluster vm snapshot revert %s %s --wait", vm->name,
			    snapshot_to_return_to(&vm->snapshots));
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
