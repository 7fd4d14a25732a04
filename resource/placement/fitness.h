/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fitness.h - can a host start a VM's next definition?
 *
 * PURE. Each host checks each definition in the background and reports its verdict
 * (state/vm_fitness.h). A host is also unfit if the VM has a disk in a folder that is not shared, and
 * has last run on another host: a file of the same name is not that disk.
 *
 * Placement skips unfit hosts, and takes an unchecked host like a fit one. A verdict may be outdated
 * or wrong, so an unfit host is still the last resort of
 *
 *   - a start or move that an administrator or a task has asked for,
 *   - a live migration from a host that the VM must leave; the target is checked afresh
 *     (controller/vm/obstacle.h),
 *   - a VM whose start has failed already, unless a fit host only lacks room.
 *
 * A VM that only verdicts block gets its first try when a host withdraws its own
 * (clusterd/mirrors/fitness_mirror.h). Only `vm start VM HOST --force` overrules the rule about disks.
 */
#ifndef HV_RESOURCE_PLACEMENT_FITNESS_H
#define HV_RESOURCE_PLACEMENT_FITNESS_H

#include "resource/state/cluster_priv.h"

#define FITNESS_WHY_SIZE (HV_OBSTACLE_MAX + HV_NAME_MAX + 32)

/* All hosts are unchecked while GATE_FITNESS is closed. */
enum fitness { FITNESS_UNCHECKED, FITNESS_FIT, FITNESS_UNFIT };

/* `why` may be NULL, and is written for FITNESS_UNFIT only. */
enum fitness fitness_of(const struct cluster *c, const struct vm *vm, const struct node *n,
			char why[FITNESS_WHY_SIZE]);
/* Does the host lack a storage that the VM's start needs? Its verdict says nothing new then. */
bool fitness_lacks_storage(const struct cluster *c, const struct vm *vm, const struct node *n);
/* The host whose folders count where they are not shared; 0: the VM has never run. */
hv_node_id fitness_disk_host(const struct vm *vm);
/* Is that only the host of a first start without an answer, which may never have had the disks? */
bool fitness_disk_host_is_guessed(const struct vm *vm);
/* Does the VM write to a place that is not known to be shared? */
bool fitness_may_have_local_disk(const struct cluster *c, const struct vm *vm);
/* A place of the VM's disks for which the host has its own folder, though that is no local storage; or NULL. */
const char *fitness_unshared_place(const struct cluster *c, const struct vm *vm,
				   const struct node *n);
/* Has the VM a disk in a folder of another host? */
bool fitness_lacks_disk(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Do two VMs pass through a device at the same address, so that no host can run both? */
bool fitness_same_device(const struct vm *a, const struct vm *b);
/* Has a host that answers, and has the VM's storages, not yet checked its present definition? */
bool fitness_awaited(const struct cluster *c, const struct vm *vm);
/* The same in two steps, for thousands of VMs. */
uint64_t fitness_checkers(const struct cluster *c);
bool fitness_awaited_from(const struct cluster *c, uint64_t checkers, const struct vm *vm);

/* The causes that keep a VM from a host; a later one weighs more. */
enum fitness_bar {
	BAR_NONE,
	BAR_COPY, /* a live migration would have to carry its disks there (local_disks.h) */
	BAR_VERDICT,
	BAR_VENDOR, /* its memory would come to the wrong processor (cpu_vendor.h, task/revert.h) */
	BAR_LOCAL_DISK,
};

/* May an administrator's migration go there, after a fresh check of the host? */
static inline bool fitness_bar_yields(enum fitness_bar bar)
{
	return bar == BAR_COPY || bar == BAR_VERDICT;
}

/* For the VM and all of its group that would come along. `migrate` as for placement_fit(). */
enum fitness_bar fitness_bar(const struct cluster *c, const struct vm *vm, const struct node *n,
			     bool migrate, char why[FITNESS_WHY_SIZE]);

#endif
