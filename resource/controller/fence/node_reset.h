/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_reset.h - a host has booted although nobody announced that, and no device has fenced it. The
 * reset becomes an event, the node's reason, and the cause of its VMs' outages. PURE.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_NODE_RESET_H
#define HV_RESOURCE_CONTROLLER_FENCE_NODE_RESET_H

#include "resource/state/cluster_priv.h"

void node_expect_boot(struct cluster *c, struct node *n, bool expected);
/* Call for each report, before the node takes anything from it. */
void node_reset_notice(struct cluster *c, struct node *n, const Hv__NodeReport *ev);
/* The reset from which the node is just back, else `otherwise`. */
struct why node_reset_or(const struct node *n, struct why otherwise);

#endif
