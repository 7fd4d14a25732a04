/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/overlay_list.h"

#include "resource/state/level.h"

#include <string.h>

void overlay_doubt(struct cluster *c, struct vm *vm)
{
	if (!gate_open(c, GATE_VM_OVERLAY))
		return;
	/* The overlays that a search would find are the task's own. */
	if (vm->task && (vm->task->flags & TASK_OWNS_DISKS))
		return;
	vm->find_overlays = true;
	vm->overlays_named = false; /* the VM may have run on them, and got more */
	vm_touch(c, vm);
}

void overlay_doubt_all(struct cluster *c)
{
	for (size_t i = 0; gate_open(c, GATE_FORCED_DOUBT) && i < cluster_vm_count(c); i++) {
		struct vm *vm = (struct vm *)cluster_vm_at(c, i);
		const struct node *host = vm->node ? cluster_node(c, vm->node) : NULL;

		/* Only a start ends the doubt. A host that is online knows the disks of its VMs. */
		if ((host && host->state == NODE_ONLINE) || vm->is_template ||
		    vm_is_replica_copy(vm))
			continue;
		overlay_doubt(c, vm);
		vm->compare_snapshots |= vm->find_overlays && vm->snapshots.n_files && !vm->task;
	}
}

void overlays_forget(struct vm *vm)
{
	for (size_t i = 0; i < vm->n_overlays; i++)
		free(vm->overlays[i]);
	free(vm->overlays);
	vm->overlays = NULL;
	vm->n_overlays = 0;
	vm->overlays_named = false;
}

void overlays_forget_attached(struct vm *vm)
{
	size_t left = 0;

	for (size_t i = 0; i < vm->n_overlays; i++) {
		const struct snapshot_file *f = snapshot_file_find(&vm->snapshots, vm->overlays[i]);

		if ((f && f->attached) || strcmp(vm->overlays[i], OVERLAY_LATEST) == 0)
			free(vm->overlays[i]);
		else
			vm->overlays[left++] = vm->overlays[i];
	}
	vm->n_overlays = left;
	if (!left)
		overlays_forget(vm);
}

void overlay_settled(struct vm *vm)
{
	overlays_forget(vm);
	vm->find_overlays = false;
	vm->restored = false;
	vm->compare_snapshots = false;
}
