/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/memory/steering.h"

#include "base/clock.h"
#include "base/condition.h"
#include "hypervisor/host/health.h"
#include "hypervisor/stats/host_sample.h"

#include <inttypes.h>
#include <qb/qblog.h>
#include <stdatomic.h>

static int64_t pool_mib, arriving_mib;
static atomic_bool reclaiming;

bool steering_delays(uint64_t asked_us)
{
	return atomic_load(&reclaiming) && mono_us() - asked_us < STEERING_START_WAIT_US;
}

void steering_restart(struct stats_vm *vm)
{
	const struct memory_guest *g = &vm->memory;

	vm->memory = (struct memory_guest){.floor_mib = g->floor_mib,
					   .ceiling_mib = g->ceiling_mib,
					   .priority = g->priority,
					   .hold = g->hold};
	vm->steerable = false;
	vm->checked_run = 0;
	vm->order_mib = 0;
}

static void set_bounds(struct stats_vm *vm, const Hv__HvMemoryBounds *bounds)
{
	vm->dynamic = true;
	vm->memory.floor_mib = bounds->floor_mib;
	vm->memory.ceiling_mib = bounds->ceiling_mib;
	vm->memory.priority = bounds->priority;
	vm->memory.hold = bounds->hold;
	if (bounds->hold || vm->order_mib == BALLOON_RELEASE)
		vm->order_mib = 0;
}

void steering_configure(const Hv__HvMemory *budget)
{
	struct stats_table *t = stats_table();

	pool_mib = budget->pool_mib;
	arriving_mib = (int64_t)budget->arriving_mib;
	for (size_t i = 0; i < t->count; i++)
		t->vms[i]->dynamic = false;
	for (size_t i = 0; i < budget->n_vms; i++)
		if (hv_uuid_valid(budget->vms[i]->uuid))
			set_bounds(stats_vm_get(t, budget->vms[i]->uuid), budget->vms[i]);
	steering_plan(t);
}

void steering_observe(struct stats_vm *vm, const struct vm_sample_request *request,
		      const struct vm_sample *sample)
{
	if (sample->checked) {
		vm->checked_run = sample->run;
		vm->steerable = sample->steerable;
	}
	if (sample->target_set && request->target_mib == BALLOON_RELEASE)
		steering_restart(vm);
	else if (sample->target_set && request->target_mib == vm->order_mib)
		vm->order_mib = 0;
	else if (vm->steerable && sample->balloon_mib)
		memory_observe(&vm->memory, (int64_t)sample->balloon_mib,
			       (int64_t)sample->usable_mib, sample->report_stamp,
			       sample->readings.at_ms);
}

/* The host's own share pays for QEMU and the daemons, too: half of it is to stay available. */
static struct memory_host host_now(void)
{
	uint64_t total_mib, available_mib, share_mib;

	if (!host_memory(&total_mib, &available_mib))
		return (struct memory_host){.pool_mib = pool_mib, .available_mib = pool_mib};
	share_mib = total_mib - health_memory_rest(total_mib, 0);
	return (struct memory_host){
	    .pool_mib = pool_mib,
	    .available_mib = (int64_t)available_mib - (int64_t)share_mib / 2 - arriving_mib,
	    .critical = available_mib < share_mib / 4,
	};
}

static void order(struct stats_vm *vm)
{
	const struct memory_guest *g = &vm->memory;

	if (!vm->dynamic) {
		vm->order_mib = BALLOON_RELEASE;
	} else if (g->stepped) {
		vm->order_mib = (uint64_t)g->target_mib;
		qb_log(g->reason == MEMORY_IDLE ? LOG_DEBUG : LOG_INFO,
		       "VM %s: memory %" PRId64 " -> %" PRId64 " MiB: %s", vm->name, g->size_mib,
		       g->target_mib, memory_reason_text(g->reason));
	} else if (mono_ms() > g->stepped_ms + MEMORY_FRESH_MS) {
		vm->order_mib = 0; /* QEMU was busy, and the statistics behind the step are old */
	}
}

static void report_missing_balloons(const struct stats_table *t)
{
	condition_clear(CONDITION_NO_BALLOON, NULL);
	for (size_t i = 0; i < t->count; i++) {
		const struct stats_vm *vm = t->vms[i];

		if (vm->present && vm->dynamic && vm->checked_run && !vm->steerable)
			condition_set(CONDITION_NO_BALLOON, vm->name, "");
	}
}

void steering_plan(struct stats_table *t)
{
	_cleanup_free_ struct memory_guest **guests = hv_xcalloc(t->count + 1, sizeof(void *));
	struct memory_host host = {0};
	size_t n = 0;

	for (size_t i = 0; i < t->count; i++)
		if (t->vms[i]->dynamic)
			guests[n++] = &t->vms[i]->memory;
	if (n)
		host = host_now();
	atomic_store(&reclaiming, memory_plan(guests, n, &host, mono_ms()));
	for (size_t i = 0; i < t->count; i++)
		if (t->vms[i]->steerable)
			order(t->vms[i]);
	report_missing_balloons(t);
}
