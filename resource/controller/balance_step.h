/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * balance_step.h - carries out the moves that were planned for balance.
 *
 * PURE. Plans are made outside the brain (resource/forecast/balance_plan.h), because the search and
 * the check of `survive` are slow. The coordinator proposes a plan's first step, and plans again when
 * that is over (clusterd/background/balancer.h). It does so always with `stickiness off`, and otherwise while the
 * operation of the command Balance runs. The brain checks each step again, as its plan may be outdated.
 */
#ifndef HV_RESOURCE_CONTROLLER_BALANCE_STEP_H
#define HV_RESOURCE_CONTROLLER_BALANCE_STEP_H

#include "resource/state/cluster_priv.h"

bool balance_step_valid(const Hv__BalanceStep *step);
/* Are steps wanted without an administrator's command? */
bool balance_is_automatic(const struct cluster *c);
/* The running operation of the command Balance; 0: none. */
hv_op_id balance_op(const struct cluster *c);
/* Why nothing may move for balance now: "a host is being drained". NULL: there is no such cause. */
const char *balance_hindrance(const struct cluster *c);
/* VMs start or migrate, so the hosts' figures are about to change. */
bool balance_must_wait(const struct cluster *c);
/* Do the VM's state and rules allow the move? For a group, each member that runs is asked for. */
bool balance_may_go(struct cluster *c, const struct vm *vm, const struct node *to);
/* The VM was moved for balance lately, or came from there. */
bool balance_rests(const struct cluster *c, const struct vm *vm, hv_node_id to);
/* At the end of a step of the brain: counts the operation's moves, and ends it on a failure. */
void balance_op_settle(struct cluster *c);

#endif
