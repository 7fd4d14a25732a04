/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/saved.h"

#include "resource/controller/reservation.h"
#include "resource/placement/cpu_vendor.h"

#include <inttypes.h>

static void set_leftover(struct cluster *c, struct vm *vm, char *file)
{
	free(vm->saved.leftover);
	vm->saved.leftover = file;
	vm_touch(c, vm);
}

void saved_drop(struct cluster *c, struct vm *vm)
{
	if (!vm_is_saved(vm))
		return;
	if (vm->saved.kind != SAVED_SNAPSHOT)
		set_leftover(c, vm, steal_ptr(vm->saved.file));
	free(steal_ptr(vm->saved.file));
	free(steal_ptr(vm->saved.cpu_vendor));
	vm->saved.kind = SAVED_BY_ADMIN;
	if (!vm->node && vm->next_size.mem_mib) {
		vm_set_size(c, vm, vm->next_size);
		reservation_resized(c, vm);
	}
	vm_touch(c, vm);
}

void saved_set(struct cluster *c, struct vm *vm, const char *file, enum saved_kind kind,
	       const char *cpu_vendor)
{
	saved_drop(c, vm);
	vm->saved.file = hv_xstrdup(file);
	vm->saved.kind = kind;
	vm->saved.cpu_vendor = cpu_vendor ? hv_xstrdup(cpu_vendor) : NULL;
	vm_touch(c, vm);
}

void saved_state_changes(struct cluster *c, struct vm *vm, enum vm_state to)
{
	bool may_run = to == VM_RUNNING || to == VM_RESUMING || to == VM_PAUSED;
	bool in_vain = to == VM_FAILED ||
		       (to == VM_STARTING && vendor_rejects_saved(c, vm, node_get(c, vm->node)));

	if (to == VM_STARTING)
		vm->saved.failed = false;
	if (!vm_is_saved(vm))
		return;
	vm->saved.set_clock = may_run;
	if (may_run || (in_vain && vm->saved.kind == SAVED_TO_MOVE))
		saved_drop(c, vm);
}

void saved_begin(struct cluster *c, struct vm *vm)
{
	set_leftover(c, vm, hv_xasprintf("%s-%" PRIu64 ".save", vm->name, vm->op));
	vm->saved.set_clock = true;
	vm->arriving = !vm->want_paused;
}

void saved_cleaned_up(struct cluster *c, struct vm *vm)
{
	set_leftover(c, vm, NULL);
	vm->saved.set_clock = false;
}
