/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/fitness_seen.h"

#include "base/plural.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

/* The VMs of one event that have changed alike. They share a line, as a bridge may concern thousands. */
struct news {
	const char *vm, *text; /* of the first */
	size_t count;
};

static void note(struct news *news, const struct vm *vm, const char *text)
{
	if (!news->count++)
		*news = (struct news){vm->name, text, 1};
}

static void tell(struct cluster *c, const struct node *n, const struct news *news,
		 enum severity severity, const char *from, const char *to)
{
	_cleanup_free_ char *cause = NULL;

	if (!news->count)
		return;
	cause = news->count == 1
		    ? hv_xasprintf("VM %s: %s", news->vm, news->text)
		    : hv_xasprintf("VM %s: %s (and %zu more VM%s)", news->vm, news->text,
				   news->count - 1, plural(news->count - 1));
	journal(c, severity, "node", n->name, from, to, cause);
}

static void uplinks_seen(struct cluster *c, const struct node *n, const Hv__FitnessSeen *ev)
{
	struct news lost = {0}, back = {0};

	for (size_t i = 0; i < ev->n_uplinks; i++) {
		const Hv__VmUplink *seen = ev->uplinks[i];
		struct vm *vm = vm_get(c, seen->uuid);

		if (!vm || vm->node != n->id)
			continue;
		if (*seen->fault && !vm->uplink.fault) {
			note(&lost, vm, seen->fault);
			vm_migration_reconsider(c, vm);
		}
		if (!*seen->fault && vm->uplink.fault)
			note(&back, vm, "its networks have a link again");
		vm_set_uplink_fault(c, vm, seen->fault);
	}
	/* The alert is that of the condition `uplink-lost`. */
	tell(c, n, &lost, SEV_NOTICE, "uplink good", "uplink lost");
	tell(c, n, &back, SEV_NOTICE, "uplink lost", "uplink good");
}

static void devices_seen(struct cluster *c, const Hv__VmHostDevices *seen)
{
	struct vm *vm = vm_get(c, seen->uuid);

	if (vm && seen->definition == vm_definition(vm))
		vm_set_devices(c, vm, seen->models);
}

static void page_size_seen(struct cluster *c, const Hv__VmPageSize *seen)
{
	struct vm *vm = vm_get(c, seen->uuid);

	if (vm && seen->page_kib && seen->definition == vm_definition(vm) && !vm->next_size.mem_mib)
		vm_set_size(
		    c, vm,
		    (struct vm_size){(uint32_t)vm->mem_mib, vm->vcpus, PAGES_HUGE, seen->page_kib});
}

void fitness_seen(struct cluster *c, hv_node_id node, const Hv__FitnessSeen *ev)
{
	struct node *n = node_get(c, node);
	struct news unfit = {0}, mended = {0};

	if (!gate_open(c, GATE_FITNESS) || !node_is_member(n))
		return;
	for (size_t i = 0; i < ev->n_vms; i++) {
		const Hv__VmFitness *seen = ev->vms[i];
		struct vm *vm = vm_get(c, seen->uuid);
		const char *before = vm ? vm_verdict(vm, n) : NULL;
		bool was_unfit = before && *before;

		if (!vm || seen->definition != vm_definition(vm))
			continue;
		if (!seen->withdrawn && !was_unfit && *seen->obstacle)
			note(&unfit, vm, seen->obstacle);
		if (!seen->withdrawn && was_unfit && !*seen->obstacle)
			note(&mended, vm, "the host can start it now");
		c->freed |= vm->fitness.n_unfit || *seen->obstacle ||
			    (vm->fitness.disk_places && vm->state == VM_BLOCKED);
		vm_set_verdict(c, vm, n, seen->withdrawn ? NULL : seen->obstacle,
			       gate_open(c, GATE_CODES) ? UNMET_OF(seen) : (struct unmet){0});
		vm->fitness.disk_places |= seen->disk_places;
	}
	tell(c, n, &unfit, SEV_NOTICE, "fit", "unfit");
	tell(c, n, &mended, SEV_NOTICE, "unfit", "fit");
	if (ev->devices && gate_open(c, GATE_HOST_DEVICES))
		devices_seen(c, ev->devices);
	if (ev->pages && gate_open(c, GATE_STOCK))
		page_size_seen(c, ev->pages);
	if (gate_open(c, GATE_UPLINK_LOSS))
		uplinks_seen(c, n, ev);
}
