/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_witness.h - which storage is the disk witness (fence/witness.h), and whether it can be used.
 *
 * PURE. The setting only names the storage. A watchdog is a proof when its host has said that it is
 * bound to the witness (clusterd/fence/lease/binding.h).
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_DISK_WITNESS_H
#define HV_RESOURCE_CONTROLLER_FENCE_DISK_WITNESS_H

#include "resource/state/cluster_priv.h"

#define DISK_WITNESS "disk_witness"

/* NULL: none is named, or it does not exist. */
const struct storage *disk_witness_storage(const struct cluster *c);
/* Why the storage of this name cannot be the witness now; static, or NULL. */
const char *disk_witness_obstacle(const struct cluster *c, const char *name);
bool disk_witness_is_in(const struct cluster *c, const char *zone);
/* NULL: `self` is not one of exactly two hosts with a vote. */
const struct node *disk_witness_peer(const struct cluster *c, hv_node_id self);
/* Is this host to be marked? */
bool disk_witness_is_to_decide(const struct cluster *c, const struct node *n);

#endif
