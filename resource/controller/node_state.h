/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_state.h - the states of a node: the table of moves, and the one function that makes them. The
 * diagram is in doc/internals/states.md.
 *
 * PURE.
 */
#ifndef HV_RESOURCE_CONTROLLER_NODE_STATE_H
#define HV_RESOURCE_CONTROLLER_NODE_STATE_H

#include "resource/state/cluster_priv.h"

bool node_move_allowed(enum node_state from, enum node_state to);
void node_move(struct cluster *c, struct node *n, enum node_state to, struct why why);
/* A new reason, the same state. */
void node_reason(struct cluster *c, struct node *n, struct why why);
/*
 * Only its reason says that an offline host was never proven off (whereabouts_doubtful()). From
 * level 19 on node_reason() keeps such a reason, and only this replaces it.
 */
void node_proof_reason(struct cluster *c, struct node *n, struct why why);
void node_admin_move(struct cluster *c, struct node *n, enum node_admin to, struct why why);
/* Every VM that may wait for this node is looked at. */
void node_dirty_vms(struct cluster *c, struct node *n);

#endif
