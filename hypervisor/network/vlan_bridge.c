/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/vlan_bridge.h"

#include "hypervisor/network/network_judge.h"
#include "hypervisor/network/own_link.h"

#include <string.h>

/* The alias of a VLAN interface whose id the VLAN-aware bridge below did not have before. */
#define ADDED_ID "hvcluster has added this VLAN to the bridge"

static bool host_uses(const struct host_links *links, const char *bridge, const char *port)
{
	return network_link_is_hosts(links, bridge) || network_link_is_hosts(links, port);
}

/* `link` is NULL for an interface that was just made. */
static char *bring_up(const struct host_link *link, const char *name)
{
	char *failure;

	if (link && link->up)
		return NULL;
	failure = link && *link->address ? NULL : own_link_switch_ip_off(name);
	return failure ? failure : IP_LINK("set", "dev", name, "up");
}

static char *lack_of_vlans(const char *failure)
{
	return failure && strstr(failure, "Unknown device type")
		   ? hv_xstrdup("the kernel has no VLANs (module 8021q)")
		   : NULL;
}

/* The request lacks its uplink, so it fails on any kernel: but not for its type, if that is known. */
char *vlan_kernel_lack(void)
{
	_cleanup_free_ char *failure = IP_LINK("add", "type", "vlan", "id", "1");

	return lack_of_vlans(failure);
}

static char *add_port(const char *port, uint32_t vlan, const char *uplink)
{
	_cleanup_free_ char *id = hv_xasprintf("%u", vlan);
	_cleanup_free_ char *failure = IP_LINK("add", "link", uplink, "name", port, "group",
					       OWN_LINK_GROUP, "type", "vlan", "id", id);
	char *lack = lack_of_vlans(failure);

	if (lack)
		return lack;
	return failure ? hv_xasprintf("VLAN %u cannot be made on %s: %s", vlan, uplink, failure)
		       : NULL;
}

/* A VLAN-aware bridge passes up only the VLANs that it is a member of. The mark comes first, for a crash. */
static char *join_vlan(const struct host_links *links, const char *port, uint32_t vlan,
		       const struct host_link *parent)
{
	_cleanup_free_ char *id = hv_xasprintf("%u", vlan);
	char *failure;

	if (!parent->filters_vlans || host_link_vlan_use(links, parent->name, vlan) != VLAN_ABSENT)
		return NULL;
	failure = IP_LINK("set", "dev", port, "alias", ADDED_ID);
	return failure ? failure : BRIDGE_VLAN("add", "dev", parent->name, "vid", id, "self");
}

/* An id that has become untagged is the host's by now. */
static char *delete_port(const struct host_links *links, const struct host_link *port)
{
	_cleanup_free_ char *id = hv_xasprintf("%u", port->vlan);

	if (strcmp(port->alias, ADDED_ID) == 0 &&
	    host_link_vlan_use(links, port->parent, port->vlan) == VLAN_TAGGED)
		free(BRIDGE_VLAN("delete", "dev", port->parent, "vid", id, "self"));
	return IP_LINK("delete", "dev", port->name);
}

char *vlan_bridge_make(const struct host_links *links, const char *bridge, uint32_t vlan,
		       const char *uplink)
{
	_cleanup_free_ char *port = network_port_of(bridge);
	const struct host_link *has_bridge = own_link(links, bridge),
			       *has_port = own_link(links, port);
	const struct host_link *parent = host_link_named(links, uplink);
	_cleanup_free_ char *mtu = hv_xasprintf("%u", parent->mtu);
	char *failure = NULL;

	if (has_port && (has_port->vlan != vlan || strcmp(has_port->parent, parent->name) != 0)) {
		if (host_uses(links, bridge, port))
			return hv_xasprintf("the host itself uses %s, on VLAN %u of %s", bridge,
					    has_port->vlan, has_port->parent);
		failure = delete_port(links, has_port);
		has_port = NULL;
	}
	if (!failure && !has_port)
		failure = add_port(port, vlan, parent->name);
	if (!failure)
		failure = join_vlan(links, port, vlan, parent);
	/* The kernel lowers a VLAN's MTU with the uplink's, but never raises it. */
	if (!failure && has_port && has_port->mtu < parent->mtu && !host_uses(links, bridge, port))
		free(IP_LINK("set", "dev", port, "mtu", mtu));
	if (!failure && !has_bridge)
		failure = IP_LINK("add", "name", bridge, "group", OWN_LINK_GROUP, "type", "bridge");
	if (!failure && (!has_port || strcmp(has_port->master, bridge) != 0))
		failure = IP_LINK("set", "dev", port, "master", bridge);
	if (!failure)
		failure = bring_up(has_port, port);
	return failure ? failure : bring_up(has_bridge, bridge);
}

void vlan_bridge_disconnect(const struct host_links *links, const char *bridge)
{
	_cleanup_free_ char *port = network_port_of(bridge);
	const struct host_link *has_port = own_link(links, port);

	if (has_port && !host_uses(links, bridge, port))
		free(delete_port(links, has_port));
}

bool vlan_bridge_remove(const struct host_links *links, const char *bridge)
{
	_cleanup_free_ char *port = network_port_of(bridge);
	const struct host_link *has_bridge = own_link(links, bridge),
			       *has_port = own_link(links, port);

	if (host_uses(links, bridge, port))
		return false;
	for (const struct host_link *l = links->at; l < links->at + links->count; l++)
		if (!l->own && strcmp(l->master, bridge) == 0)
			return false;
	if (has_port)
		free(delete_port(links, has_port));
	if (has_bridge)
		free(IP_LINK("delete", "dev", bridge));
	return has_bridge || has_port;
}
