/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fitness_mirror.h - has hypervisord check each VM's next definition, and proposes the verdicts that
 * differ from the state's (resource/placement/fitness.h).
 *
 * No clock, no I/O, no XML: definitions go to hypervisord as they are stored. One batch of definitions
 * and one proposal are under way at a time, and a call looks at a bounded number of VMs.
 *
 * A task may be about to make a file, and a storage about to be mounted. So no obstacle is proposed
 * meanwhile, and the VM is checked again afterwards. A verdict that alone has kept a VM blocked for
 * FITNESS_PATIENCE_US is withdrawn, so that the start is tried: a hook of libvirt may make what the
 * check misses.
 */
#ifndef HV_CLUSTERD_MIRRORS_FITNESS_MIRROR_H
#define HV_CLUSTERD_MIRRORS_FITNESS_MIRROR_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

#define FITNESS_PATIENCE_US (15 * HV_US_PER_S)

struct fitness_mirror_ops {
	void (*request)(void *user, const Hv__HvRequest *req);
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* mark, 0: not now */
	bool (*pending)(void *user, uint64_t mark);
};

struct fitness_mirror;
struct fitness_mirror *fitness_mirror_new(const struct fitness_mirror_ops *ops, void *user);
void fitness_mirror_free(struct fitness_mirror *m);
/* Has a running VM of this host lost its network, whether the log knows or not? */
bool fitness_mirror_uplink_lost(const struct fitness_mirror *m);
/* Another hypervisord has started, which knows no definition. */
void fitness_mirror_forget(struct fitness_mirror *m);
void fitness_mirror_take(struct fitness_mirror *m, const Hv__HvFitness *news);
/* Only while this node may act. Returns when to call again (CLOCK_MONOTONIC), 0: on the next change. */
uint64_t fitness_mirror_reconcile(struct fitness_mirror *m, const struct cluster *c,
				  hv_node_id self, uint64_t now_us);

#endif
