/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * media_places.h - tells the brain which places of a VM hold only media, where an earlier release has
 * added the VM. Once after the upgrade, the first host that is online reads the XML of all VMs.
 */
#ifndef HV_CLUSTERD_MIRRORS_MEDIA_PLACES_H
#define HV_CLUSTERD_MIRRORS_MEDIA_PLACES_H

#include "clusterd/mirrors/intake.h"

/* Proposes it for the next few VMs. Returns the proposal's mark; 0: there was nothing to do. */
uint64_t media_places_propose(const struct cluster *c, hv_node_id self,
			      const struct intake_ops *ops, void *user);
/* The same for Ceph pools, which were no places before level 15. *ret_done: no VM lacks one. */
uint64_t rbd_places_propose(const struct cluster *c, hv_node_id self, const struct intake_ops *ops,
			    void *user, bool *ret_done);

#endif
