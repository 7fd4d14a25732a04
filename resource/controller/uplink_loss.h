/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * uplink_loss.h - moves running VMs that are cut off from a network (setting uplink_loss).
 *
 * PURE. The VM's host reports a fault that has lasted (clusterd/mirrors/uplink_mirror.h). The VM then leaves
 * live, as from a failed storage, for a host whose verdict has no obstacle. No VM is stopped for it.
 *
 * The brake: after such a move the VM stays for a minute, and twice as long after each further one, up
 * to 32 minutes. Rules and balance wait as long (move_budget.h), or they would take the VM back to a
 * flapping link that it may not leave yet.
 */
#ifndef HV_RESOURCE_CONTROLLER_UPLINK_LOSS_H
#define HV_RESOURCE_CONTROLLER_UPLINK_LOSS_H

#include "resource/state/cluster_priv.h"

/* Of an armed cluster only. */
void uplink_loss_settle(struct cluster *c);
/* The VM's migration has arrived; before it changes its node. */
void uplink_loss_migrated(struct cluster *c, struct vm *vm);
/* The fault, and why the VM has not left; malloc'ed. NULL: it is not cut off. */
char *uplink_loss_text(const struct cluster *c, const struct vm *vm);

#endif
