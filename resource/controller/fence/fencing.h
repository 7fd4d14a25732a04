/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fencing.h - which lost node is fenced, by what, and what its outcome means.
 *
 * PURE. A lost node is fenced when something depends on it: it owns VMs, may hold a copy, has a
 * claim on a LUN, is a migration's target, is behind the barrier of a reduced-quorum epoch, or its
 * fencing is asked for (node_want_fence(); setting fence_lost=always: in any case).
 * fencing_needed() decides it. Only fencing goes on behind a barrier. fence/fence_plan.h has the
 * order of the devices. fence_delay.h decides how long a device waits before it is used,
 * fence_window.h whether it may be used now.
 *
 * What proves it off: a level whose devices have all done it, and are known to be its own
 * (fence_trust.h). Some only wait (fence_sbd: the poison was written, msgwait has passed; a
 * watchdog: time has), and where seeing is demanded, by the
 * setting fence_proof for all or by node->seen_levels for one level, such a level is no proof: the
 * next one is tried, and in the end an administrator has to look.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_FENCING_H
#define HV_RESOURCE_CONTROLLER_FENCE_FENCING_H

#include "resource/state/cluster_priv.h"

bool fencing_needed(const struct cluster *c, const struct node *n);
/* Look at a LOST node: fence it, wait for its deadline, or find that nothing depends on it. */
void fencing_settle(struct cluster *c, struct node *n);
void fencing_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);
/* The executor of this FENCE operation is no member any more. */
void fencing_executor_lost(struct cluster *c, struct operation *op);
/* The victim came back as a member: what comes of the agent now is no proof. */
void fencing_call_off(struct cluster *c, struct node *n);
/* It is a member again: it feeds its watchdog. Devices go on if it is to be fenced. */
void fencing_time_is_no_proof(struct cluster *c, struct node *n);
/* The administrator's word. */
void fencing_confirm(struct cluster *c, struct node *n, const char *actor);
/* Who runs an agent against `victim`: 0 when no other member is there. */
hv_node_id fencing_executor(const struct cluster *c, hv_node_id victim, uint32_t attempt);
/* What this level of its devices demands is changed; what is under way is judged by it. */
void fencing_demand(struct cluster *c, struct node *n, uint32_t level, bool seen,
		    const char *actor);
/* With every device of the level that has switched it off: a host may have two power supplies. */
void fencing_power_on(struct cluster *c, struct node *n, uint32_t level, hv_node_id executor);

#endif
