/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * roll_tied.h - VMs that no other host can run, in a roll with --stop-tied-vms.
 *
 * PURE. When the drain has moved all other VMs, the tied ones are shut down, dependents first. Their
 * intent stays "started", so none can be forgotten. They are FROZEN, which is planned downtime, only
 * while a running roll is going to resume their host. Then they are placed like any VM: they start if
 * the host is back, and are BLOCKED, with an alert, until it is.
 */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_ROLL_TIED_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_ROLL_TIED_H

#include "resource/state/cluster_priv.h"

/* Does the VM run, and could no other host take it, even if that were active and had room? */
bool roll_vm_is_tied(const struct cluster *c, const struct vm *vm);
/* Shuts the tied VMs of the host down, if nothing else is left there. The roll is draining it. */
void roll_tied_stop(struct cluster *c, struct node *n);
/* Frozen VMs that no longer wait are placed again. */
void roll_tied_release(struct cluster *c);
/* The first VM that a roll has shut down on this host, and that has not run since; NULL: none. */
const struct vm *roll_tied_down(const struct cluster *c, const struct node *n);

/* Does the VM, which a roll has shut down, still wait for its host? */
static inline bool roll_tied_waits(const struct cluster *c, const struct vm *vm)
{
	const struct roll *r = &c->roll;

	return r->state == ROLL_RUNNING && r->turn.drained && r->at < r->n_hosts &&
	       r->hosts[r->at].node == vm->roll_host;
}

#endif
