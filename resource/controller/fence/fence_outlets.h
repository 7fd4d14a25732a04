/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fence_outlets.h - levels with several devices, such as the outlets of two power supplies.
 *
 * PURE. A fence that ends between two of them leaves the host running on one supply.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_FENCE_OUTLETS_H
#define HV_RESOURCE_CONTROLLER_FENCE_FENCE_OUTLETS_H

#include "resource/state/cluster_priv.h"

/* Switches all such levels on, after a fence that has ended without a proof. */
void fence_outlets_restore(struct cluster *c, struct node *n);
/* True: the level must wait. An outlet that comes on before the last is off makes the proof false. */
bool fence_outlets_come_on(const struct cluster *c, const struct node *n, uint32_t level);

#endif
