/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * zone_wait.h - the VMs of a lost zone start when all of its hosts are proven off.
 *
 * PURE. The proofs come within moments, in any order. Without the wait, unimportant VMs of the first
 * host would take the room of important ones, and no forecast could say which VMs return. It ends
 * ZONE_WAIT_US after the first proof, so a host without a proof holds up no others for long.
 *
 * Hosts report a failed storage only when the barrier is lifted. So the loss of a storage's zone waits
 * as long for those reports, or running VMs would be evicted for VMs that have no disks.
 * A failover that is under way never waits.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_ZONE_WAIT_H
#define HV_RESOURCE_CONTROLLER_FENCE_ZONE_WAIT_H

#include "resource/state/cluster_priv.h"

#define ZONE_WAIT_US (5 * HV_US_PER_S)

/* True: no VM is placed or evicted now. */
bool zone_wait_settle(struct cluster *c);
/* 0: there is no wait. */
uint64_t zone_wait_deadline_us(const struct cluster *c);

#endif
