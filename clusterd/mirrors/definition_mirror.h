/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * definition_mirror.h - disks and network interfaces of the VMs of this host, as the hypervisor
 * layer saw them last, compared with what the cluster would start next; proposes the difference
 * (VmDefinition).
 *
 * No clock, no I/O, level-triggered: a part of intake.h. The devices belong to one run of the VM,
 * named by its ownership epoch. A difference is also proposed when that run has just ended and no
 * other has begun, because a disk may change right before a shutdown.
 */
#ifndef HV_CLUSTERD_MIRRORS_DEFINITION_MIRROR_H
#define HV_CLUSTERD_MIRRORS_DEFINITION_MIRROR_H

#include "resource/state/cluster.h"

/* A difference that was proposed and changed nothing is not proposed again sooner. */
#define DEFINITION_REPEAT_US (10 * HV_US_PER_S)
/* Comparisons in one call: each reads two XML texts. */
#define DEFINITION_COMPARE_MAX 32

struct definition_mirror;
struct definition_mirror_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* mark, 0: not now */
	bool (*pending)(void *user, uint64_t mark);
	/* The difference between these devices and the VM's XML: changes, storage and text are
	 * filled in. The caller frees it as if it was unpacked. NULL: that cannot be told. */
	Hv__VmDefinition *(*compare)(const struct cluster *c, const struct vm *vm,
				     const char *devices);
};
struct definition_mirror *definition_mirror_new(const struct definition_mirror_ops *ops,
						void *user);
void definition_mirror_free(struct definition_mirror *m);

void definition_mirror_set(struct definition_mirror *m, const char *uuid, const char *devices);
/* The VM does not run here any more. */
void definition_mirror_ended(struct definition_mirror *m, const char *uuid);
/* The VM is about to be started: the devices seen so far belong to an earlier run. */
void definition_mirror_forget(struct definition_mirror *m, const char *uuid);
/* hypervisord is gone: the next one reports all devices again. */
void definition_mirror_gone(struct definition_mirror *m);
/* Are the devices of the VM's latest run here known, and without a difference to propose? */
bool definition_mirror_agrees(struct definition_mirror *m, const struct cluster *c,
			      const struct vm *vm, hv_node_id self);
/* Returns when to call again even if nothing happens, 0: never. */
uint64_t definition_mirror_reconcile(struct definition_mirror *m, const struct cluster *c,
				     hv_node_id self, uint64_t now_us);

#endif
