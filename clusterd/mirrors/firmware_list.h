/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firmware_list.h - tells hypervisord which VMs have NVRAM or TPM state on the hosts' own disks
 * (hypervisor/running/firmware_watch.h).
 *
 * Level-triggered. A VM is compared with what was told when it changes, and all are when a storage does.
 */
#ifndef HV_CLUSTERD_MIRRORS_FIRMWARE_LIST_H
#define HV_CLUSTERD_MIRRORS_FIRMWARE_LIST_H

#include "clusterd/requests/vm_follower.h"
#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"
#include "resource/state/set.h"

/* Begins zeroed. */
struct firmware_list {
	struct set items;
	struct vm_follower follower;
	uint64_t storages; /* their hash */
};

typedef void (*firmware_list_send)(void *user, const Hv__HvRequest *req);

/* Returns when to call again (CLOCK_MONOTONIC, 0: on the next change). */
uint64_t firmware_list_reconcile(struct firmware_list *l, const struct cluster *c, hv_node_id self,
				 uint64_t now_us, firmware_list_send send, void *user);
/* Also for a new hypervisord, which knows nothing yet. */
void firmware_list_done(struct firmware_list *l);

#endif
