/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * followers.h - those that would come along with a VM: its group, those that follow one of them, their
 * groups, and so on.
 *
 * PURE.
 */
#ifndef HV_RESOURCE_PLACEMENT_FOLLOWERS_H
#define HV_RESOURCE_PLACEMENT_FOLLOWERS_H

#include "resource/placement/placement.h"

/*
 * How many of those that follow it, or one of its group, would have to stop if it came to this node
 * with its group. What is said of a node does not depend on who of them is there already, so
 * nobody is drawn to a node because the others are not there yet.
 */
int64_t followers_left_behind(const struct cluster *c, const struct vm *vm, hv_node_id node);
/*
 * A follower that runs beside the VM, and would have to stop if the VM moved to this node. NULL: none,
 * also while GATE_FOLLOWERS_HOLD is closed.
 */
const struct vm *followers_stranded(const struct cluster *c, const struct vm *vm, hv_node_id node);
/* What those of them that are on this node give back if they leave it. */
struct load followers_load(const struct vm *vm, hv_node_id node);

#endif
