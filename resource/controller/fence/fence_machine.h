/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fence_machine.h - whose machine is a fence device in?
 *
 * PURE. A BMC has the UUID of its machine (IPMI's "System GUID"), and each host reports its own
 * (SMBIOS). Makers write the BMC's in several orders of its bytes, and some write anything: only a
 * UUID that is that of a host of the cluster says something.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_FENCE_MACHINE_H
#define HV_RESOURCE_CONTROLLER_FENCE_FENCE_MACHINE_H

#include "resource/state/cluster.h"

/* The other node than `n` whose machine has this UUID, 32 hexadecimal digits; 0: none. */
hv_node_id fence_machine_other(const struct cluster *c, const struct node *n, const char *uuid);
/* Is this the UUID of the machine of `n`? */
bool fence_machine_is(const struct node *n, const char *uuid);
/* Is it that of any other machine? A BMC that has just got its power back may tell a placeholder. */
bool fence_machine_is_not(const struct node *n, const char *uuid);
/* Does another host, or a device of one, have the UUID of `n`? Some makers give all boards the same. */
bool fence_machine_has_twin(const struct cluster *c, const struct node *n);
/* Does only `n` have its UUID? Not a maker's placeholder, nor while another host may hide the same. */
bool fence_machine_is_unique(const struct cluster *c, const struct node *n);

#endif
