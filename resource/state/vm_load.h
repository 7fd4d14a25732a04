/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_load.h - the CPU and memory that VMs and hosts use, for `placement load`.
 *
 * PURE. The figures are means over minutes, and change only when a host reports a lasting difference
 * (clusterd/mirrors/load_mirror.h). A VM keeps its figures when it moves or stops.
 */
#ifndef HV_RESOURCE_STATE_VM_LOAD_H
#define HV_RESOURCE_STATE_VM_LOAD_H

#include "resource/state/vm_memory.h"

#define LOAD_CPU 1000 /* one processor */
#define LOAD_CPU_MAX (HV_MAX_CPUS * LOAD_CPU)
/* A host is short of memory above the first share. Balance fills none above the second. */
#define LOAD_PRESSURE_PERCENT 90
#define LOAD_FILL_PERCENT 85

/* A VM that was never measured counts with half of its vCPUs, and with its guaranteed memory. */
static inline uint64_t vm_load_cpu(const struct vm *vm)
{
	return vm->load_known ? vm->load_cpu : (uint64_t)vm->vcpus * LOAD_CPU / 2;
}

static inline uint64_t vm_load_mib(const struct vm *vm)
{
	if (!vm->load_known || vm->pages == PAGES_HUGE)
		return vm_guaranteed_mib(vm);
	return vm->load_mib < vm->mem_mib ? vm->load_mib : vm->mem_mib;
}

static inline uint64_t node_load_mib(const struct node *n)
{
	return n->vms_load_mib + n->other_load_mib;
}

static inline bool node_short_of_memory(const struct node *n)
{
	return n->mem_mib && node_load_mib(n) * 100 > n->mem_mib * LOAD_PRESSURE_PERCENT;
}

#endif
