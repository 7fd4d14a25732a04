/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/memory_budget.h"

#include "resource/state/vm_memory.h"

#include <string.h>

void memory_budget_forget(struct memory_budget *b)
{
	for (size_t i = 0; i < b->sent.n_vms; i++)
		hv__hv_memory_bounds__free_unpacked(b->sent.vms[i], NULL);
	free(b->sent.vms);
	*b = (struct memory_budget){0};
}

static void add_bounds(Hv__HvMemory *m, const struct cluster *c, const struct vm *vm)
{
	Hv__HvMemoryBounds *bounds = hv_xcalloc(1, sizeof(*bounds));

	hv__hv_memory_bounds__init(bounds);
	bounds->uuid = hv_xstrdup(vm->uuid);
	bounds->floor_mib = (uint32_t)vm_guaranteed_mib(vm);
	bounds->ceiling_mib = (uint32_t)vm_ceiling_mib(vm);
	bounds->priority = vm->memory_priority;
	bounds->hold = vm->state != VM_RUNNING || !vm->managed || cluster_arm(c) == DISARMED_IGNORE;
	m->vms = hv_xrealloc(m->vms, m->n_vms + 1, sizeof(void *));
	m->vms[m->n_vms++] = bounds;
}

static Hv__HvMemory budget_of(const struct cluster *c, const struct node *n)
{
	Hv__HvMemory m = HV__HV_MEMORY__INIT;

	m.pool_mib = (int64_t)n->mem_mib;
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];

		if (vm_memory_is_dynamic(vm))
			add_bounds(&m, c, vm);
		else
			m.pool_mib -= (int64_t)vm->mem_mib;
		if (vm->state == VM_STARTING)
			m.arriving_mib += vm->mem_mib;
	}
	for (size_t i = 0; i < n->incoming.count; i++) {
		const struct vm *vm = n->incoming.items[i];
		uint64_t mib = vm_memory_is_dynamic(vm) ? vm_ceiling_mib(vm) : vm->mem_mib;

		m.pool_mib -= (int64_t)mib;
		m.arriving_mib += mib;
	}
	return m;
}

static bool same_bounds(const Hv__HvMemoryBounds *a, const Hv__HvMemoryBounds *b)
{
	return strcmp(a->uuid, b->uuid) == 0 && a->floor_mib == b->floor_mib &&
	       a->ceiling_mib == b->ceiling_mib && a->priority == b->priority && a->hold == b->hold;
}

static bool same_budget(const Hv__HvMemory *a, const Hv__HvMemory *b)
{
	if (a->n_vms != b->n_vms)
		return false;
	for (size_t i = 0; i < a->n_vms; i++)
		if (!same_bounds(a->vms[i], b->vms[i]))
			return false;
	return !a->n_vms || (a->pool_mib == b->pool_mib && a->arriving_mib == b->arriving_mib);
}

void memory_budget_reconcile(struct memory_budget *b, const struct cluster *c, hv_node_id self,
			     void (*send)(void *user, const Hv__HvRequest *request), void *user)
{
	const struct node *n = cluster_node(c, self);
	Hv__HvRequest request = HV__HV_REQUEST__INIT;
	Hv__HvMemory now;

	if (!n || b->index == cluster_index(c))
		return;
	now = budget_of(c, n);
	request.body_case = HV__HV_REQUEST__BODY_MEMORY;
	request.memory = &now;
	if (!same_budget(&b->sent, &now))
		send(user, &request);
	memory_budget_forget(b);
	*b = (struct memory_budget){.index = cluster_index(c), .sent = now};
}
