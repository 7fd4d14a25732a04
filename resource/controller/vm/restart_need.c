/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/restart_need.h"

#include "resource/controller/replica/query.h"
#include "resource/state/lun.h"
#include "resource/state/storage.h"

static bool uses_lun(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(c, vm->storage[i]);

		if (s && cluster_lun(c, s->name))
			return true;
	}
	return false;
}

static bool outgrows_its_room(const struct vm *vm)
{
	const struct vm_size *next = &vm->next_size;

	return next->mem_mib && (next->mem_mib > vm->mem_mib || next->vcpus > vm->vcpus ||
				 next->pages != vm->pages || next->page_kib != vm->page_kib);
}

enum restart_need vm_restart_need(const struct cluster *c, const struct vm *vm)
{
	if (vm->replica && replica_waits_after_outage(c, vm->replica))
		return RESTART_NEEDS_SITE;
	if (outgrows_its_room(vm))
		return RESTART_NEEDS_ROOM;
	return vm->awaits_start && uses_lun(c, vm) ? RESTART_NEEDS_HOLDS : RESTART_NEEDS_NOTHING;
}
