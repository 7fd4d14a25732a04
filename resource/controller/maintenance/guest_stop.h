/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_stop.h - stops a guest whose host is going down now (site_shutdown.h).
 *
 * PURE. The host will not wait for an administrator, so a lock is dropped, and a disarmed cluster
 * stops the guest, too. A guest stops after those that start after it or follow it, if their hosts
 * are going as well.
 */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_GUEST_STOP_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_GUEST_STOP_H

#include "resource/state/cluster_priv.h"

/* False: the cluster cannot stop this managed VM now, and does not wait for it. */
bool guest_stop(struct cluster *c, struct vm *vm, struct why why);
/* Is the VM's host going down, and does the cluster wait for the VM to stop or leave? */
bool guest_stop_is_awaited(const struct cluster *c, const struct vm *vm);
/* Is the VM being stopped although the cluster is not armed? */
bool guest_stop_overrides(const struct cluster *c, const struct vm *vm);

#endif
