/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * route.h - the source and the target in the events of a VM's move.
 *
 * PURE. A VM that ceases to run remembers its host as the source. If it is then sent to another
 * host, by a migration, a restart, a restore or a failover, each change of its state names both,
 * until it runs again or is stopped. No decision depends on this.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_ROUTE_H
#define HV_RESOURCE_CONTROLLER_VM_ROUTE_H

#include "resource/state/cluster_priv.h"

/* The VM is about to be stopped so that it can start on `target`. */
void route_plan(struct cluster *c, struct vm *vm, hv_node_id target);
/* Writes the journal line of the VM's change to the state `to`, before that change. */
void route_journal(struct cluster *c, struct vm *vm, enum vm_state to, enum severity severity,
		   struct why why);

#endif
