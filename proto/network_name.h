/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * network_name.h - how commands name what an interface joins. Pure.
 *
 * "br0" is a bridge, and "network:default" a network of libvirt. clusterd replaces the name of a
 * named network (resource/state/network.h) with its bridge, so hypervisord gets only these two.
 */
#ifndef HV_PROTO_NETWORK_NAME_H
#define HV_PROTO_NETWORK_NAME_H

#include "base/text.h"
#include "proto/network.pb-c.h"

#include <stdbool.h>
#include <string.h>

#define NETWORK_PREFIX "network:"
#define INTERFACE_NAME_MAX 15 /* the kernel's */

static inline bool network_is_bridge(const char *network)
{
	return strncmp(network, NETWORK_PREFIX, strlen(NETWORK_PREFIX)) != 0;
}

/* The name without the prefix. */
static inline const char *network_bare_name(const char *network)
{
	return network_is_bridge(network) ? network : network + strlen(NETWORK_PREFIX);
}

/*
 * The bridge that hosts make for a VLAN: "hv-dmz", and for a long name "hv-product-1f3a". VMs'
 * definitions and exports have it, so it depends on the network's name alone, and must never change.
 */
static inline char *network_own_bridge(const char *name)
{
	uint32_t hash = 0;

	if (strlen("hv-") + strlen(name) <= INTERFACE_NAME_MAX)
		return hv_xasprintf("hv-%s", name);
	for (const char *p = name; *p; p++)
		hash = (hash * 31 + (unsigned char)*p) % 65521;
	return hv_xasprintf("hv-%.7s-%04x", name, hash);
}

/*
 * A private network's bridge is this prefix and 12 hex digits, which no later network gets. So a VM, a
 * snapshot or a backup that names a removed network, or another cluster's, reaches nobody.
 */
#define PRIVATE_BRIDGE_PREFIX "hvp"
#define PRIVATE_MTU_MIN 1280  /* IPv6 needs that much */
#define PRIVATE_MTU_SAFE 1430 /* fits plain Ethernet, also over IPv6 */
#define PRIVATE_MTU_MAX 9000
#define ETHERNET_MTU 1500
#define NEEDS_OTHER_MTU                                                                            \
	"interface %s needs another MTU on that network, which a running guest does not learn"
#define OTHER_MTU_WAYS "stop the VM first, or use 'nic add' and 'nic remove'"
/* This VXLAN interface is in no bridge, and only learns who has sent to it (setup/check/probe_tunnel.c). */
#define TUNNEL_PROBE_PORT "hvx-probe"
#define TUNNEL_PROBE_VNI 0xffffff /* the highest */

/* The port of a network's DHCP and name server is this prefix and 12 digits. */
#define SERVER_PORT_PREFIX "hvd"

static inline bool network_bridge_is_private(const char *bridge)
{
	const char *digits = text_after(bridge, PRIVATE_BRIDGE_PREFIX);

	return digits && strlen(bridge) == INTERFACE_NAME_MAX &&
	       !digits[strspn(digits, "0123456789abcdef")];
}

/* The bridge of the VMs' definitions. The caller frees. */
static inline char *network_bridge_of(const Hv__NetworkAdd *net)
{
	return net->vlan ? network_own_bridge(net->name) : hv_xstrdup(net->bridge);
}

static inline bool network_is_for(const Hv__NetworkAdd *net, const char *node)
{
	return !net->n_hosts || texts_have(net->hosts, net->n_hosts, node);
}

/* "": the host has none. */
static inline const char *network_uplink_on(const Hv__NetworkAdd *net, const char *node)
{
	for (size_t i = 0; i < net->n_host_uplinks; i++)
		if (strcmp(net->host_uplinks[i]->node, node) == 0)
			return net->host_uplinks[i]->uplink;
	return net->uplink;
}

/* The warning of `network add` and of its dry run. */
#define NETWORK_SHARED_LINK                                                                        \
	"private networks run over corosync's only link, so guests' traffic can get a healthy "    \
	"host fenced: give the hosts a second network, and set migration_network"

#endif
