/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/stats/table.h"

#include "base/sorted.h"

#include <stdio.h>
#include <string.h>

struct stats_table *stats_table(void)
{
	static struct stats_table *table;

	if (!table) {
		table = hv_xcalloc(1, sizeof(*table));
		figures_init(&table->host);
	}
	return table;
}

struct stats_vm *stats_vm_get(struct stats_table *t, const char *uuid)
{
	size_t low = LOWER_BOUND(i, t->count, strcmp(t->vms[i]->uuid, uuid) < 0);
	struct stats_vm *vm;

	if (low < t->count && strcmp(t->vms[low]->uuid, uuid) == 0)
		return t->vms[low];
	vm = hv_xcalloc(1, sizeof(*vm));
	snprintf(vm->uuid, sizeof(vm->uuid), "%s", uuid);
	figures_init(&vm->figures);
	t->vms = hv_xrealloc(t->vms, t->count + 1, sizeof(void *));
	memmove(t->vms + low + 1, t->vms + low, (t->count - low) * sizeof(void *));
	t->vms[low] = vm;
	t->count++;
	return vm;
}

void stats_expire(struct stats_table *t, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < t->count; i++) {
		struct stats_vm *vm = t->vms[i];

		if (vm->sampling || vm->dynamic ||
		    now_ms - vm->present_ms < SERIES_MINUTES * 60000ULL)
			t->vms[kept++] = vm;
		else
			free(vm);
	}
	t->count = kept;
}
