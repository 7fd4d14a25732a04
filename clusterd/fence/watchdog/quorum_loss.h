/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * quorum_loss.h - carries out the setting quorum_loss on this host, as fence/selfguard.h orders it:
 * VMs are shut down, or the host is reset.
 *
 * No clock, no I/O: the time comes in, jobs go out through ops; the simulator runs it as it is. Its
 * jobs are no operations of the state: their ids have the highest bit set, and their results are
 * of no consequence, since what runs here is observed in any case. A VM that is still there when
 * its job should long have ended gets another.
 */
#ifndef HV_CLUSTERD_FENCE_WATCHDOG_QUORUM_LOSS_H
#define HV_CLUSTERD_FENCE_WATCHDOG_QUORUM_LOSS_H

#include "fence/selfguard.h"
#include "resource/state/cluster.h"

#define QUORUM_LOSS_JOB 0x8000000000000000ULL
#define QUORUM_LOSS_LOOK_US (5 * HV_US_PER_S)	/* while it stops VMs: one may have started late */
#define QUORUM_LOSS_AGAIN_US (30 * HV_US_PER_S) /* after a job's own timeout */

struct quorum_loss;
struct quorum_loss_ops {
	void (*stop)(void *user, const struct vm *vm, hv_op_id job, uint32_t timeout_s);
	void (*reset)(void *user); /* called once for each loss of quorum */
	/* Does the VM exist on this host, as far as is known? Has hypervisord reported all VMs? */
	bool (*has_vm)(void *user, const char *uuid);
	bool (*sees_vms)(void *user);
};
struct quorum_loss *quorum_loss_new(const struct quorum_loss_ops *ops, void *user);
void quorum_loss_free(struct quorum_loss *g);
/* This host stood still: see selfguard.h. */
void quorum_loss_stalled(struct quorum_loss *g);
/*
 * Looks and acts; `active`: this node may act. Returns when to call again even if nothing changes,
 * 0: never.
 */
uint64_t quorum_loss_reconcile(struct quorum_loss *g, const struct cluster *c, bool active,
			       uint64_t now_us);
/* The action in progress, for status; NULL: none. Static. */
const char *quorum_loss_doing(const struct quorum_loss *g);
enum selfguard_policy quorum_loss_policy(const struct cluster *c);
/*
 * The outage that this host's watchdog rides out. A process that starts without quorum has only
 * its last snapshot, which may lack the setting.
 */
void quorum_loss_set_outage(struct quorum_loss *g, uint32_t outage_ms);

#endif
