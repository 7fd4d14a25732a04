/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_machine.h - the life of a node: the declared table, the one function that moves it, and what
 * membership, reports and proofs do to it. The diagram is in doc/internals/states.md.
 *
 * PURE.
 */
#ifndef HV_RESOURCE_CONTROLLER_NODE_MACHINE_H
#define HV_RESOURCE_CONTROLLER_NODE_MACHINE_H

#include "resource/state/cluster_priv.h"

void node_view(struct cluster *c, const Hv__View *view);
void nodes_configured(struct cluster *c, const Hv__NodesConfigured *ev);
/* Nodes that left corosync.conf are forgotten as soon as nothing depends on them. */
void nodes_forget_gone(struct cluster *c);
void node_report(struct cluster *c, const Hv__NodeReport *ev);
void node_health(struct cluster *c, const Hv__HostHealth *ev);
/*
 * It is to be fenced though it is a member: from now on it counts as lost, its VMs recover when it
 * is proven off, and being in the next view with the same incarnation changes nothing. False, and
 * nothing is done: it has no fence device, no other member can run one, or it is off already.
 * A caller who holds one of its VMs finds it RECOVERING afterwards.
 */
bool node_want_fence(struct cluster *c, struct node *n, struct why why);
bool node_may_be_fenced(const struct cluster *c, const struct node *n);
/* A spared node (apart.h) counts as lost from now on, unless it returns before its proof. */
void node_give_up(struct cluster *c, struct node *n, struct why why);
/* The grace of a gone clusterd is over? */
void node_settle(struct cluster *c, struct node *n);
/* Is this lost node given time to come back before it is fenced? */
bool node_is_awaited(const struct node *n);

#endif
