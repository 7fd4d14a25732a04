/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lun_blocker.h - a host that keeps a LUN's lock while another host's guest needs room.
 *
 * PURE. Only a proof can take the lock from it. Its time counts while a host that waits for growth
 * reaches the LUN, and begins again after each outage and each change of members.
 *
 *   after 60 s   an alert. It gets no VMs, and its own leave live unless their storage hangs
 *   30 s later   it is fenced (member_fence.h). An outage of the array would have shown by then
 *
 * The fence waits for the grace of storage_loss.h, and for migrations up to ten minutes, since other
 * guests may be paused meanwhile. A holder that is apart or frozen is given up instead.
 * A member that has only its watchdog resets itself.
 */
#ifndef HV_RESOURCE_CONTROLLER_STORAGE_LUN_BLOCKER_H
#define HV_RESOURCE_CONTROLLER_STORAGE_LUN_BLOCKER_H

#include "resource/state/cluster_priv.h"

/* Starts or stops the holder's time. */
void lun_blocker_clock(const struct cluster *c, struct lun *l, uint64_t now_us);
/* Restarts each holder's time, since a lock cannot be returned without a quorum. */
void lun_blockers_see_view(struct cluster *c);
/* Is a host marked that blocks no more? */
bool lun_blocker_has_yielded(const struct cluster *c);
/* Marks, empties and fences; before anything else is moved or started in a step. */
void lun_blockers_settle(struct cluster *c);
uint64_t lun_blockers_deadline_us(const struct cluster *c);

#endif
