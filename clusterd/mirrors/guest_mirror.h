/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_mirror.h - what the hypervisor layer said last of the guests of this host, compared with
 * what the cluster believes; proposes the difference (GuestHealth).
 *
 * No clock, no I/O, level-triggered: a part of intake.h. Only VMs count that this node owns, that
 * run or are paused, and that no operation is working on: with every change of a VM the state
 * forgets its guest's health, and is told again. A restarted hypervisord asks the agents again
 * within moments, so the cluster is told only after GUEST_MIRROR_PATIENCE_US that nothing is known
 * of a guest that was well.
 */
#ifndef HV_CLUSTERD_MIRRORS_GUEST_MIRROR_H
#define HV_CLUSTERD_MIRRORS_GUEST_MIRROR_H

#include "resource/state/cluster.h"

#define GUEST_MIRROR_PATIENCE_US (10 * HV_US_PER_S)

struct guest_mirror;
struct guest_mirror_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* mark, 0: not now */
	bool (*pending)(void *user, uint64_t mark);
};
struct guest_mirror *guest_mirror_new(const struct guest_mirror_ops *ops, void *user);
void guest_mirror_free(struct guest_mirror *g);

void guest_mirror_set(struct guest_mirror *g, const Hv__GuestSeen *seen);
/* The VM is gone: what was seen of its guest is void. */
void guest_mirror_forget(struct guest_mirror *g, const char *uuid);
/*
 * The cluster has reset the guest: what was seen is void, except how often its own devices have
 * reset it.
 */
void guest_mirror_reset(struct guest_mirror *g, const char *uuid);
/* gone: hypervisord has ended. back: its successor has reported all guests again. */
void guest_mirror_gone(struct guest_mirror *g);
void guest_mirror_back(struct guest_mirror *g);
/* Returns when to call again even if nothing happens, 0: never. */
uint64_t guest_mirror_reconcile(struct guest_mirror *g, const struct cluster *c, hv_node_id self,
				uint64_t now_us);

#endif
