/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/stats/symptoms.h"

#include "base/condition.h"
#include "base/proc_figures.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/stats/table.h"

#include <string.h>

void symptoms_init(struct symptoms *s, const struct fitness_table *vms)
{
	*s = (struct symptoms){
	    .vms = vms, .allows_emulation = host_allows_emulation(), .oom_kills = proc_oom_kills()};
}

static void count_oom_kills(struct symptoms *s, uint64_t now_ms)
{
	uint64_t kills = proc_oom_kills();

	if (kills > s->oom_kills) {
		s->oom_ms = now_ms;
		s->oom_kills = kills;
	}
}

/* libvirt only knows that QEMU is gone, and the counter does not name the kernel's victim. */
static void note_crash(struct symptoms *s, const char *name, uint64_t now_ms)
{
	count_oom_kills(s, now_ms);
	if (!s->oom_ms || now_ms - s->oom_ms > SYMPTOMS_EXIT_MS)
		return;
	condition_set(CONDITION_OOM_KILLED, name, "probably by the OOM killer");
	condition_stamp(CONDITION_OOM_KILLED, name, now_ms);
}

void symptoms_event(struct symptoms *s, const struct domain_event *ev, uint64_t now_ms)
{
	if (!fitness_table_has(s->vms, ev->uuid))
		return;
	if (*ev->failed_disk) {
		stats_vm_get(stats_table(), ev->uuid)->io_error_ms = now_ms;
		condition_set(CONDITION_IO_FAILING, ev->name, ev->failed_disk);
		condition_stamp(CONDITION_IO_FAILING, ev->name, now_ms);
	}
	if (!ev->known || ev->observed != HV__OBSERVED__OBSERVED_ABSENT)
		return;
	condition_clear(CONDITION_IO_FAILING, ev->name);
	if (ev->cause == HV__CAUSE__CAUSE_FAILED)
		note_crash(s, ev->name, now_ms);
}

/* All samples hang while libvirt does, and few QEMUs are asked while some hang. So /proc counts, too. */
static bool stands_still(const struct stats_vm *vm, bool libvirt_ok)
{
	pid_t pid = qemu_proc_by_pidfile(vm->name);

	return (vm->hung && libvirt_ok) || (pid && proc_is_held(pid));
}

/* Silence is no proof: a guest stops writing when it has made its file system read-only. */
static bool writes_again(const struct stats_vm *vm, uint64_t now_ms)
{
	uint64_t rate =
	    series_latest(&vm->figures.series[FIGURE_DISK_WRITE], now_ms, STATS_INTERVAL_MS);

	return now_ms - vm->io_error_ms >= SYMPTOMS_CALM_MS && rate && rate != FIGURE_UNKNOWN;
}

static void look_at_vm(const struct symptoms *s, struct stats_vm *vm, bool libvirt_ok,
		       uint64_t now_ms)
{
	bool here = vm->present && fitness_table_has(s->vms, vm->uuid);

	if (!here || vm->paused || !stands_still(vm, libvirt_ok))
		vm->still_ms = 0;
	else if (!vm->still_ms)
		vm->still_ms = now_ms;
	else if (now_ms - vm->still_ms >= SYMPTOMS_FROZEN_MS)
		condition_set(CONDITION_QEMU_FROZEN, vm->name, "");
	if (here && vm->emulated && !s->allows_emulation &&
	    fitness_table_wants_kvm(s->vms, vm->uuid))
		condition_set(CONDITION_EMULATED, vm->name, "");
	if (vm->io_error_ms && writes_again(vm, now_ms)) {
		condition_clear(CONDITION_IO_FAILING, vm->name);
		vm->io_error_ms = 0;
	}
}

static void raise_dead(const char *name)
{
	condition_set(CONDITION_QEMU_DEAD, name, "");
}

static bool is_old(const char *name _unused_, uint64_t stamp_ms, const void *now_ms)
{
	return *(const uint64_t *)now_ms - stamp_ms >= SYMPTOMS_KEPT_MS;
}

void symptoms_look(struct symptoms *s, bool libvirt_ok, uint64_t now_ms)
{
	const struct stats_table *t = stats_table();

	count_oom_kills(s, now_ms);
	condition_clear_if(CONDITION_OOM_KILLED, is_old, &now_ms);
	condition_clear_if(CONDITION_IO_FAILING, is_old, &now_ms);
	condition_clear(CONDITION_QEMU_FROZEN, NULL);
	condition_clear(CONDITION_EMULATED, NULL);
	condition_clear(CONDITION_QEMU_DEAD, NULL);
	for (size_t i = 0; i < t->count; i++)
		look_at_vm(s, t->vms[i], libvirt_ok, now_ms);
	if (!libvirt_ok)
		qemu_proc_each_dead(raise_dead);
}
