/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dhcp_mirror.h - keeps hypervisord told of the networks' leases. */
#ifndef HV_CLUSTERD_NETWORK_DHCP_MIRROR_H
#define HV_CLUSTERD_NETWORK_DHCP_MIRROR_H

#include "clusterd/requests/kept_cache.h"
#include "proto/hypervisor.pb-c.h"

/* Begins zeroed, also for another hypervisord. */
struct dhcp_mirror {
	bool sent;
	uint64_t stamp; /* of the networks and addresses from which the message was made */
	uint64_t hash;	/* of the message */
};

/* Call before jobs are sent. A cluster with a DHCP server waits for the cache, so that no lease goes meanwhile. */
void dhcp_mirror_send(struct dhcp_mirror *m, const struct cluster *c, struct kept_cache *kept,
		      hv_node_id self, void (*request)(void *user, const Hv__HvRequest *req),
		      void *user);
/* Has the cache read NICs that hypervisord has not been told? */
bool dhcp_mirror_lags(const struct dhcp_mirror *m, const struct cluster *c,
		      const struct kept_cache *kept);

#endif
