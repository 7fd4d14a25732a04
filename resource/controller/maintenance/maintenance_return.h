/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * maintenance_return.h - VMs that left a node for its maintenance go back when that is over (setting
 * maintenance_return).
 *
 * PURE. vm->home is set when a drain, or an announced shutdown, moves a VM away, and kept when its
 * new host is drained or lost in turn: home is where it came from at first. It is forgotten when
 * the VM is back, is stopped, is moved by an administrator, or cannot be moved. A VM with a named
 * device is not restarted merely to return.
 */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_MAINTENANCE_RETURN_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_MAINTENANCE_RETURN_H

#include "resource/state/cluster_priv.h"

/* All that may go home now. */
void maintenance_return_settle(struct cluster *c);

#endif
