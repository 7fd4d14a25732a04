/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/definition.h"

#include "resource/state/journal.h"
#include "resource/state/level.h"

/* Names are compared, because `replay` may not have the bytes. */
static bool is_known(const struct vm *vm, const char *changes)
{
	struct content *seen = content_new(changes, strlen(changes));
	bool same =
	    vm->changes ? memcmp(vm->changes->name, seen->name, CONTENT_NAME_LEN) == 0 : !seen->len;

	content_unref(seen);
	return same;
}

void definition_seen(struct cluster *c, const Hv__VmDefinition *ev)
{
	struct vm *vm = vm_get(c, ev->uuid);
	size_t len = strlen(ev->changes);

	if (!gate_open(c, GATE_VM_DEFINITION) || !vm || is_known(vm, ev->changes))
		return;
	if (vm->epoch != ev->epoch || (vm->node && vm->node != ev->node))
		return;
	if (vm->task || ev->epoch <= vm->defined_epoch)
		return;
	vm_touch(c, vm);
	content_unref(vm->changes);
	vm->changes = len ? content_new(ev->changes, len) : NULL;
	storage_needs(c, vm, ev->storage, ev->n_storage, ev->media_places);
	journal_why(c, SEV_NOTICE, "vm", vm->name, "devices", len ? "devices changed" : "as given",
		    WHY(DEVICES, .subject = node_name(c, ev->node), .text = ev->text));
}

void definition_media_places(struct cluster *c, const Hv__MediaPlaces *ev)
{
	for (size_t i = 0; i < ev->n_vms && gate_open(c, GATE_STORAGES); i++) {
		const Hv__VmMediaPlaces *item = ev->vms[i];
		struct vm *vm = vm_get(c, item->uuid);
		bool pools = item->n_storage && gate_open(c, GATE_RBD);

		/* A VM whose places have changed meanwhile has got the bits with them. */
		if (!vm || (pools ? item->definition != vm_definition(vm) : vm->media_places != 0))
			continue;
		if (pools)
			storage_needs(c, vm, item->storage, item->n_storage, item->media_places);
		vm->media_places = item->media_places;
		vm_touch(c, vm);
		c->freed = true;
	}
}
