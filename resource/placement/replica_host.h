/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica_host.h - which host sends a VM, and which one keeps a copy. PURE. */
#ifndef HV_RESOURCE_PLACEMENT_REPLICA_HOST_H
#define HV_RESOURCE_PLACEMENT_REPLICA_HOST_H

#include "resource/state/cluster_priv.h"

/* Is the sender to look for overlays (controller/vm/overlay.h), in place of the VM's next start? */
bool replica_finds_overlays(const struct cluster *c, const struct vm *vm);
/* The host that is to send the VM now. Returns why none is (static), or NULL. */
const char *replica_sender(const struct cluster *c, const struct vm *vm, hv_node_id *ret_node);
/* The best keeper; 0: no host in service has the copy's storages. */
hv_node_id replica_pick_keeper(const struct cluster *c, const struct vm *vm);
/* May its present keeper go on? One that is away does until it is proven off. */
bool replica_keeper_stays(const struct cluster *c, const struct vm *vm);
/* Why no host could start the copy, even if it were the only one; NULL: one could. */
const char *replica_start_obstacle(const struct cluster *c, const struct vm *vm);
/* The site's copies that are meant to run and find no host, by first fit and without rules. */
uint32_t replica_count_without_room(const struct cluster *c, const struct peer_site *s);

/* The host that can send a stopped VM's last writes, also if it is out of service; 0: none, or the copy has them. */
hv_node_id replica_last_sender(const struct cluster *c, const struct vm *vm);

#endif
