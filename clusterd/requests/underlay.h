/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * underlay.h - the hosts' network that carries the private networks.
 *
 * It is the migration network if one is set, and else corosync's last link, because corosync prefers its
 * first. All hosts make the same choice. There is no fallback, which would move guests' traffic onto
 * corosync's link unasked: a host without the underlay lacks the networks, and its VMs move.
 *
 * `list` may be NULL. The caller frees what is returned.
 */
#ifndef HV_CLUSTERD_REQUESTS_UNDERLAY_H
#define HV_CLUSTERD_REQUESTS_UNDERLAY_H

#include "proto/network.pb-c.h"
#include "quorum/nodelist.h"
#include "resource/state/cluster.h"

/* NULL: the host has none. */
char *underlay_address(const struct cluster *c, const struct nodelist *list, hv_node_id id);
char *underlay_name(const struct cluster *c, const struct nodelist *list);
bool underlay_is_only_link(const struct cluster *c, const struct nodelist *list);
/* The largest MTU of the private networks; 0: there are none. */
uint32_t underlay_guest_mtu(const struct cluster *c);

/*
 * A host stops reporting an address that has lost its link. The last one is remembered, so that the
 * tunnels are not made again, and work as soon as the link is back. Initialise with {0}.
 */
struct underlay_memory {
	struct {
		hv_node_id id;
		char address[HV_NAME_MAX + 1];
	} hosts[HV_MAX_NODES];
};
Hv__Underlay *underlay_describe(struct underlay_memory *m, const struct cluster *c,
				const struct nodelist *list);

#endif
