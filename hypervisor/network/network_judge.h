/* SPDX-License-Identifier: GPL-2.0-or-later */
/* network_judge.h - can a host with these interfaces have a named network? No I/O. */
#ifndef HV_HYPERVISOR_NETWORK_NETWORK_JUDGE_H
#define HV_HYPERVISOR_NETWORK_NETWORK_JUDGE_H

#include "base/host_links.h"
#include "proto/network.pb-c.h"

/* Without a problem the bridge exists, or the VLAN's bridge may be made. The caller frees. */
Hv__NetworkSight *network_judge(const struct host_links *links, const Hv__NetworkAdd *net,
				const char *node);
/* The same for a network that is to be added, whose name must not hide a bridge from `--net`. */
Hv__NetworkSight *network_judge_planned(const struct host_links *links, const Hv__NetworkAdd *net,
					const char *node);
/*
 * Why a network without a problem leads nowhere from this host, as with a pulled cable. NULL: it has
 * a link, or is a bridge for guests only. The caller frees.
 */
char *network_link_fault(const struct host_links *links, const Hv__NetworkAdd *net,
			 const char *node);
/* The same for a bridge, named or not. */
char *bridge_link_fault(const struct host_links *links, const char *bridge);
/* The same for the guests on a bridge, which may also be down, or a VLAN's without its uplink. */
char *bridge_guest_fault(const struct host_links *links, const char *name);
/* Has somebody given this interface of ours an address, an interface on top, or another bridge? */
bool network_link_is_hosts(const struct host_links *links, const char *name);
/* The VLAN or VXLAN port of a bridge that hosts make: "hv.dmz" for "hv-dmz". The caller frees. */
char *network_port_of(const char *bridge);

/* ---- the underlay of private networks; `u` may be NULL */
/* The largest packet of a guest that fits this host's link; 0: not known. */
uint32_t underlay_room(const struct host_links *links, const Hv__Underlay *u);
/* These say why it leads nowhere, and why `mtu` is too large; or NULL. The caller frees. */
char *underlay_fault(const struct host_links *links, const Hv__Underlay *u);
char *underlay_mtu_fault(const struct host_links *links, const Hv__Underlay *u, uint32_t mtu);

#endif
