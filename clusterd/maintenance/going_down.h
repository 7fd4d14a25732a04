/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * going_down.h - this host's part of its own shutdown, begun by systemd or by 'hvcluster shutdown'.
 *
 * No clock, no I/O: the time comes in, acts go out through ops; the simulator runs it as it is.
 *
 *   1. The cluster is told, and empties the host (resource/controller/maintenance/site_shutdown.h).
 *   2. The host stops the VMs that are left by itself, dependents first, each with its stop timeout.
 *      The host begins when the cluster has released it, has not been able to act for
 *      GOING_DOWN_ALONE_US, or makes no progress. These stops need no log: they prove nothing to
 *      anybody, and what runs here is observed in any case. A migration is cancelled first, and a
 *      save once it has taken the VM's stop timeout. The stop waits for the end of that job, because
 *      only its result tells whether a paused guest may be resumed to shut down.
 *   3. An update program that still runs (roll_step.h) is waited for, because an interrupted dpkg
 *      can leave the host unable to boot. Its time runs beside that of the guests.
 *   4. clusterd ends, if systemd waits for that. Else the host is powered off, once the cluster
 *      spares no host that is apart.
 *
 * Only a node that is current believes an order to power off, and only for the boot that the order
 * names. From then on the host follows the order without quorum, too. A host that is apart gets the
 * order by a current member's probes, which a later boot ignores (fence/lease.h).
 */
#ifndef HV_CLUSTERD_MAINTENANCE_GOING_DOWN_H
#define HV_CLUSTERD_MAINTENANCE_GOING_DOWN_H

#include "resource/state/cluster.h"

#define GOING_DOWN_JOB 0xc000000000000000ULL	/* in the ids of its jobs */
#define GOING_DOWN_ALONE_US (3 * HV_US_PER_S)	/* a new epoch takes less */
#define GOING_DOWN_STALL_US (240 * HV_US_PER_S) /* at least; more with a longer stop timeout */
#define GOING_DOWN_MOST_US (1200 * HV_US_PER_S) /* systemd cuts the power after 30 minutes */
#define GOING_DOWN_MARGIN_US (30 * HV_US_PER_S) /* after a stop timeout; for libvirt to return */

struct going_down;
struct going_down_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* as intake.h */
	bool (*pending)(void *user, uint64_t mark);
	/* As quorum_loss.h. */
	void (*stop)(void *user, const struct vm *vm, hv_op_id job, uint32_t timeout_s);
	bool (*has_vm)(void *user, const char *uuid);
	bool (*sees_vms)(void *user);
	void (*power_off)(void *user); /* repeated until systemd ends clusterd */
	void (*over)(void *user);      /* systemd may go on; called once */
	bool (*updates)(void *user);   /* this host's update program runs; may be NULL */
	/* This host migrates or saves the VM. May be NULL, if stop() ends that by itself. */
	bool (*departs)(void *user, const struct vm *vm);
	void (*cancel)(void *user, const struct vm *vm); /* repeated until the job has ended */
};
struct going_down *going_down_new(hv_node_id self, uint64_t incarnation, const char *boot_id,
				  const struct going_down_ops *ops, void *user);
void going_down_free(struct going_down *g);
/* systemd takes the host down. */
void going_down_begin(struct going_down *g, enum node_leaving leaving);
/* The order to power off has come by a probe. */
void going_down_order(struct going_down *g);
/* Looks and acts. Returns when to call again even if nothing changes, 0: never. */
uint64_t going_down_look(struct going_down *g, const struct cluster *c, bool current,
			 uint64_t now_us);
/* The remainder of an operation on any host has shrunk. Counts if VMs of a going host may wait for it. */
void going_down_advanced(struct going_down *g, const struct cluster *c, hv_op_id id,
			 uint64_t now_us);
/* Has systemd or a probe said that this host goes down? `g` may be NULL. */
bool going_down_has_begun(const struct going_down *g);
/* Has over() been called? */
bool going_down_is_over(const struct going_down *g);

#endif
