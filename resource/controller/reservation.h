/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reservation.h - a failover chooses the hosts of all its VMs at once.
 *
 * PURE. A host starts only start_parallel VMs at a time, and a VM may wait for another. If each VM
 * were placed when its turn comes, its host would depend on which start ends first, and no forecast
 * could be exact. So when a host is proven off, all waiting VMs get a host in order of rank
 * (vm->reserved), where they count as if they ran. This is repeated when such a host drops out, or a
 * start fails. A VM whose reservation ends is placed like any other: its host no longer fits, has
 * been busy with the same starts for too long, or a VM that it needs will not run.
 *
 * VMs that get no host may get room later, from VMs that are evicted or stop for a rule. For the same
 * reason that goes in *rounds*: they are looked at again when all that the last round began has
 * ended, or has taken too long. A VM that has claimed a host by preemption (vm->prefer) does not wait
 * for that: it gets the host as soon as the room is free.
 *
 * A VM that is only restarted reserves its own room, or a waiting VM would take it. It keeps the room
 * through the pause that follows repeated crashes, or a start that is to be tried there again.
 */
#ifndef HV_RESOURCE_CONTROLLER_RESERVATION_H
#define HV_RESOURCE_CONTROLLER_RESERVATION_H

#include "resource/state/cluster_priv.h"

#define RESERVATION_PATIENCE_US (60 * HV_US_PER_S)
#define TIED_VMS_MAX 32 /* each is tried for each VM with a device */

/* A waiting VM with a named device and one possible host. VMs with a choice leave it its unit. */
struct tied_vm {
	struct vm *vm;
	const struct node *host;
};

struct tied_vms {
	struct tied_vm at[TIED_VMS_MAX];
	size_t count;
};

/*
 * Ends all reservations but those for restarts. Returns the waiting VMs: by priority, then those with
 * one possible host, then by name. The caller frees the set, and cannot search it.
 */
struct set reservations_renew(struct cluster *c);
struct tied_vms reservations_tied(const struct cluster *c, const struct set *waiting);
/* Also for the VMs that it needs or must be with. False: no host can be kept for it. */
bool reservation_make(struct cluster *c, struct vm *vm, const struct tied_vms *tied);
/* The VM has stopped on `node` because another starts anew, and keeps its room there. */
void reservation_keep(struct cluster *c, struct vm *vm, hv_node_id node);
/* The VM has ended on `node`. It keeps its room if it is to start there again, and still fits. */
void reservation_for_restart(struct cluster *c, struct vm *vm, hv_node_id node);
/* The VM's next start waits for retry_us. It keeps its room, or gets some where it is to go. */
void reservation_for_pause(struct cluster *c, struct vm *vm);
/* No host takes the VM that has crashed on `node`. It keeps its room despite a drain or vcpus_per_cpu. */
void reservation_after_crash(struct cluster *c, struct vm *vm, hv_node_id node, bool has_grown);
/* A VM that has crashed before the drain has not been asked yet whether another host takes it. */
void reservations_drain_begins(struct cluster *c, const struct node *n);
/* Is a crashed VM about to start on this host again? */
bool reservations_hold_drain(const struct cluster *c, const struct node *n);
/* Ends the VM's reservation if its new size does not fit there. */
void reservation_resized(struct cluster *c, struct vm *vm);
/* Is there a reservation, other than for a task's restart or a pause? `n` NULL: on any host. */
bool reservations_queued(const struct cluster *c, const struct node *n);
/* The VM must not lose the remaining room to VMs of lower priority that are still queued. */
void reservation_start_failed(struct cluster *c, const struct vm *vm);
/* True: all waiting VMs are to get their hosts anew. */
bool reservations_due(struct cluster *c);
/* Moves for rules begin only with a round, or they would take the room that evictions are making. */
bool reservations_hold_moves(const struct cluster *c);
void reservations_review(struct cluster *c);
uint64_t reservations_deadline_us(const struct cluster *c);

#endif
