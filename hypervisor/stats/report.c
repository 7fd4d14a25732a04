/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the host query for statistics from table.h, without asking libvirt. */
#include "base/clock.h"
#include "hypervisor/host/health.h"
#include "hypervisor/query/query.h"
#include "hypervisor/stats/collector.h"
#include "hypervisor/stats/table.h"

#include <string.h>

static Hv__Series *series_message(const struct series *s, bool history, uint64_t now_ms)
{
	Hv__Series *m = MESSAGE_NEW(series);

	m->now = series_latest(s, now_ms, STATS_MAX_AGE_MS);
	if (history) {
		m->minutes = hv_xcalloc(SERIES_MINUTES, sizeof(*m->minutes));
		m->n_minutes = series_history(s, now_ms, m->minutes);
	}
	return m;
}

static Hv__Figures *figures_message(const struct figures *f, bool brief)
{
	Hv__Figures *m = MESSAGE_NEW(figures);
	Hv__Series **fields[] = {
#define X(name, field, scale) &m->field,
	    FIGURE_LIST(X)
#undef X
	};
	uint64_t now_ms = mono_ms();

	for (size_t i = 0; i < FIGURE_COUNT; i++)
		*fields[i] = series_message(&f->series[i], !brief || i == FIGURE_CPU, now_ms);
	return m;
}

static const char *steering_problem(const struct stats_vm *vm)
{
	const struct memory_guest *g = &vm->memory;

	if (vm->checked_run && !vm->steerable)
		return "the VM was started without a usable balloon; stop and start it";
	if (g->hold)
		return "the VM is paused, migrating or not managed";
	if (!g->stamp)
		return "the guest has not reported its memory; it needs the virtio balloon driver";
	return "";
}

static Hv__VmStats *vm_message(const struct stats_vm *vm, bool brief)
{
	Hv__VmStats *m = MESSAGE_NEW(vm_stats);

	message_set(&m->name, vm->name);
	message_set(&m->uuid, vm->uuid);
	m->vcpus = vm->vcpus;
	m->paused = vm->paused;
	m->emulated = vm->emulated;
	m->unresponsive = vm->hung;
	m->figures = figures_message(&vm->figures, brief);
	if (vm->dynamic) {
		Hv__DynamicMemory *d = m->dynamic_memory = MESSAGE_NEW(dynamic_memory);

		d->floor_mib = (uint64_t)vm->memory.floor_mib;
		d->ceiling_mib = (uint64_t)vm->memory.ceiling_mib;
		d->target_mib = (uint64_t)vm->memory.target_mib;
		message_set(&d->reason, memory_reason_text(vm->memory.reason));
		message_set(&d->problem, steering_problem(vm));
	}
	return m;
}

enum hv_rc query_stats(struct query *q, const Hv__StatsQuery *request, Hv__HostStats *reply)
{
	struct stats_table *t = stats_table();

	stats_catch_up();
	if (request->watched)
		t->quick_until_ms = mono_ms() + STATS_INTERVAL_MS;
	reply->cpus = health_cpus();
	reply->figures = figures_message(&t->host, request->brief);
	for (size_t i = 0; i < t->count; i++) {
		const struct stats_vm *vm = t->vms[i];

		if (vm->present && (request->vms || strcmp(vm->uuid, q->head->uuid) == 0))
			MESSAGE_APPEND(reply, vms, vm_message(vm, request->brief));
	}
	return HV_OK;
}
