/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * steering.h - applies policy.h to this host's VMs. New targets are left in the table of
 * statistics, and reach QEMU with the VM's next sample. Main loop only, but for steering_delays().
 */
#ifndef HV_HYPERVISOR_MEMORY_STEERING_H
#define HV_HYPERVISOR_MEMORY_STEERING_H

#include "hypervisor/stats/table.h"
#include "hypervisor/stats/vm_sample.h"
#include "proto/hypervisor.pb-c.h"

#define STEERING_START_WAIT_US (10 * HV_US_PER_S)

/* Takes clusterd's budget. A VM that is no longer in it gets all of its memory back. */
void steering_configure(const Hv__HvMemory *budget);
/* Forgets what was known of the balloon of a QEMU that is gone. */
void steering_restart(struct stats_vm *vm);
void steering_observe(struct stats_vm *vm, const struct vm_sample_request *request,
		      const struct vm_sample *sample);
void steering_plan(struct stats_table *t);
/* Should a start that was asked for at that time still wait for guests to return memory? */
bool steering_delays(uint64_t asked_us);

#endif
