/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * carry.h - the two copies of a VM's local disks during a live migration, and which one counts.
 *
 * PURE. The source's copy counts until the entry that makes the target the owner, and the target's
 * from then on. The guest does not run at the target before that entry, so the copy that counts has
 * all its writes. However the migration ends, the other host gets an operation DROP_COPY. That waits
 * for a host that is away and outlives the VM; until it ends the VM does not come to that host.
 *
 * A migration *via the copy* sends the last writes after libvirt has finished. Only its job's success
 * says that the target has them (doc/internals/host-replica.md).
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_CARRY_H
#define HV_RESOURCE_CONTROLLER_VM_CARRY_H

#include "resource/state/cluster_priv.h"

/* The time that a live migration of the VM may take. */
uint32_t carry_timeout_s(const struct cluster *c, const struct vm *vm);
/* The VM's migration has just begun. */
void carry_begin(const struct cluster *c, struct vm *vm);
/* The VM has arrived via its copy. Notes what was sent, and how long the guest was paused. */
void carry_report(struct cluster *c, struct vm *vm, const Hv__OpResult *res);
/* Takes the VM's target away. `keeper` is that target if the VM has arrived, else its source. */
void carry_end(struct cluster *c, struct vm *vm, hv_node_id keeper);

void drop_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);
void drops_settle(struct cluster *c);
uint64_t drops_deadline_us(const struct cluster *c);

#endif
