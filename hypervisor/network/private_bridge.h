/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * private_bridge.h - makes and removes the interfaces of the private networks. Blocks.
 *
 *   guests' taps --- hvp1f3a... (bridge) --- hvx1f3a... (VXLAN port) ~~~ UDP TUNNEL_PORT of each other host
 *
 * A port floods to all other hosts, and learns where the guests are. Its alias has a hash of those hosts,
 * so a pass that finds all in order reads no forwarding table and starts no program. Changes are made in
 * three batches, however many networks there are. No port is up unless the firewall guards TUNNEL_PORT.
 *
 * Ports and taps have an MTU of 1500 or more, whatever the network's. A bridge silently drops what is too
 * large for a port, whereas VXLAN tells the guest when a packet is too large for the underlay.
 */
#ifndef HV_HYPERVISOR_NETWORK_PRIVATE_BRIDGE_H
#define HV_HYPERVISOR_NETWORK_PRIVATE_BRIDGE_H

#include "base/host_links.h"
#include "proto/network.pb-c.h"

/* Does what is missing, and renews `links` after a change. NULL, or the first failure; the caller frees. */
char *private_bridges_keep(struct host_links *links, const Hv__HvNetworks *wanted);
/* Can guests join the network? On a host without an address in the underlay its bridge is enough. */
bool private_bridge_is_ready(const struct host_links *links, const Hv__HvNetworks *wanted,
			     const Hv__NetworkAdd *net);
/* Does br_netfilter send all bridges' packets through the host's own IP firewall? */
bool private_bridges_meet_netfilter(void);

#endif
