/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fence_address.h - do two fence devices switch the same host?
 *
 * PURE. Two devices of different nodes with the same agent, address and outlet are one: a host that
 * was replaced left its own behind, or an address was copied. Agents without an address (a shared
 * LUN) name their host by other means and are not compared.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_FENCE_ADDRESS_H
#define HV_RESOURCE_CONTROLLER_FENCE_FENCE_ADDRESS_H

#include "resource/state/cluster_priv.h"

/*
 * The device of another node than `n` that `cmd` describes, too, and in *ret_owner that node; NULL:
 * there is none. `plug`: the outlet, where a map says it and not the options; else NULL.
 */
const struct fence_device *fence_address_taken(const struct cluster *c, const struct node *n,
					       const Hv__FenceAdd *cmd, const char *plug,
					       const struct node **ret_owner);

#endif
