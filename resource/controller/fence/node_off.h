/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_off.h - a node is proven off: its VMs are free to run elsewhere. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_NODE_OFF_H
#define HV_RESOURCE_CONTROLLER_FENCE_NODE_OFF_H

#include "resource/state/cluster_priv.h"

/* Proof: nothing of ours runs there. `how` is for the report: "fence agent bmc", "confirmed by
 * root@host1". */
void node_proven_off(struct cluster *c, struct node *n, struct why why, const char *how);
/* Forgets how far the node's fencing has come: the node is lost again, or not any more. */
void fencing_begin_anew(struct node *n);
/* The last lost node of a reduced-quorum epoch is proven off: look at everything that waits. */
void barrier_lifted(struct cluster *c);

#endif
