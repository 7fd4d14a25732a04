/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_replace.h - a new machine takes the place of a node that is off for good.
 *
 * PURE. A replacement is a removal followed by a join, so that the new machine may have the old
 * one's name and addresses. The same NodeJoin command is sent for each half.
 *
 * Until the new host has its vote, one node has the old name in `replaces` and holds the rules and
 * fence devices: first the old node, then the new one. That node is not forgotten when it leaves the
 * node list, so a replacement that failed can be repeated.
 */
#ifndef HV_RESOURCE_CONTROLLER_MEMBERS_NODE_REPLACE_H
#define HV_RESOURCE_CONTROLLER_MEMBERS_NODE_REPLACE_H

#include "resource/controller/answer.h"

/* The node that a replacement of `name` takes over from; NULL: none. */
struct node *node_replace_find(struct cluster *c, const char *name);
/* Refuses unless the node is proven off. */
struct answer node_replace_check(const struct node *old);
/* Moves rules, VMs' home nodes and, if wanted, fence devices other than BMCs to `successor`. */
void node_replace_pass_on(struct cluster *c, struct node *old, struct node *successor,
			  const Hv__NodeJoin *cmd);

#endif
