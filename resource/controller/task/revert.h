/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * revert.h - judges a revert by what it brings back, before the VM is stopped.
 *
 * PURE. The snapshot's definition and memory lie on the storage, so a host reads them and asks the other
 * hosts (hypervisor/snapshot/revert_needs.h). Its answer is judged twice. The command brings one along, so
 * that a dry run has it and the refusal comes at once. The step "branch" gets a fresh one, which counts.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_REVERT_H
#define HV_RESOURCE_CONTROLLER_TASK_REVERT_H

#include "resource/controller/task/task_kind.h"

/* Fills in the snapshot's files, and the hosts that are to be asked. The disks are the caller's. */
void revert_ask(const struct cluster *c, const struct vm *vm, const struct vm_snapshot *s,
		Hv__SnapshotTask *d);
/* Refuses if no host could run the VM afterwards. `needs` may be NULL. */
struct answer revert_judge(const struct cluster *c, const struct vm *vm,
			   const struct vm_snapshot *s, const Hv__RevertNeeds *needs);
/* Keeps the VM's start from the hosts with an obstacle. NULL lifts that. */
void revert_bar_hosts(struct cluster *c, struct vm *vm, const Hv__RevertNeeds *needs);
/* The VM has got the snapshot's memory, and counts with that size until the guest ends. */
void revert_count_memory(struct cluster *c, struct vm *vm, const struct vm_snapshot *s,
			 const Hv__RevertNeeds *needs);
/* All 0: `size` is NULL, or no VM can have it. */
struct vm_size revert_size(const Hv__RevertSize *size);

#endif
