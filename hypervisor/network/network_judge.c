/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/network_judge.h"

#include "base/uplink.h"
#include "proto/message.h"
#include "proto/network_name.h"

#include <stdarg.h>

#define VXLAN_HEADERS_IPV4 50 /* IP, UDP, VXLAN, and the guest's Ethernet */
#define VXLAN_HEADERS_IPV6 70

enum grade { LACKING, CONFLICT };

/* Only the first problem counts. */
static _printf_(3, 4) void found(Hv__NetworkSight *s, enum grade grade, const char *fmt, ...)
{
	va_list ap;

	if (*s->problem)
		return;
	va_start(ap, fmt);
	s->problem = hv_xvasprintf(fmt, ap);
	va_end(ap);
	s->conflict = grade == CONFLICT;
}

static bool is_bridge(const struct host_link *link)
{
	return link && strcmp(link->kind, "bridge") == 0;
}

char *network_port_of(const char *bridge)
{
	if (network_bridge_is_private(bridge))
		return hv_xasprintf("hvx%s", bridge + strlen(PRIVATE_BRIDGE_PREFIX));
	return hv_xasprintf("hv.%s", bridge + strlen("hv-"));
}

bool network_link_is_hosts(const struct host_links *links, const char *name)
{
	const struct host_link *link = host_link_named(links, name);
	const struct host_link *master = link ? host_link_named(links, link->master) : NULL;

	for (const struct host_link *l = links->at; link && l < links->at + links->count; l++)
		if (strcmp(l->parent, name) == 0)
			return true;
	return link && (*link->address || (master && !master->own));
}

static void judge_bridge(const struct host_links *links, const char *name, Hv__NetworkSight *s)
{
	const struct host_link *link = host_link_named(links, name);

	if (!link)
		found(s, LACKING, "bridge %s does not exist", name);
	else if (!is_bridge(link) && is_bridge(host_link_named(links, link->master)))
		found(s, CONFLICT, "%s is no bridge, but a port of %s", name, link->master);
	else if (!is_bridge(link) && *link->address)
		found(
		    s, CONFLICT,
		    "%s is no Linux bridge, and has the host's address %s, which the cluster does "
		    "not move",
		    name, link->address);
	else if (!is_bridge(link))
		found(s, CONFLICT, "%s is no Linux bridge", name);
	else if (!link->up)
		found(s, LACKING, "bridge %s is down", name);
}

/*
 * A VLAN interface on a bridge's port takes the VLAN's frames before the bridge sees them. So eno1.20
 * would cut off a host that has its address on br0.20.
 */
static bool shares_frames(const struct host_links *links, const struct host_link *vlan,
			  const struct host_link *uplink)
{
	const struct host_link *parent = host_link_named(links, vlan->parent);

	return parent && (parent == uplink || strcmp(parent->name, uplink->master) == 0 ||
			  strcmp(parent->master, uplink->name) == 0);
}

static void judge_rival(const struct host_links *links, const struct host_link *rival,
			Hv__NetworkSight *s)
{
	const struct host_link *master = host_link_named(links, rival->master);
	const struct host_link *holder = master && *master->address ? master : rival;
	_cleanup_free_ char *address =
	    *holder->address
		? hv_xasprintf(", with the host's address %s on %s", holder->address, holder->name)
		: hv_xstrdup("");

	if (is_bridge(master) && !master->own)
		found(s, CONFLICT, "VLAN %u is in use by %s%s; '--bridge %s' would name its bridge",
		      rival->vlan, rival->name, address, master->name);
	else
		found(s, CONFLICT, "VLAN %u is in use by %s%s", rival->vlan, rival->name, address);
}

static void judge_uplink(const struct host_links *links, const struct host_link *uplink,
			 Hv__NetworkSight *s)
{
	const struct host_link *master = host_link_named(links, uplink->master);

	if (!uplink->ethernet || uplink->own)
		found(s, CONFLICT, "%s cannot carry a VLAN", uplink->name);
	if (master && !is_bridge(master) && strcmp(master->kind, "vrf") != 0)
		found(s, CONFLICT, "uplink %s is a member of %s (%s)", uplink->name, master->name,
		      master->kind);
	/* The VLAN would be taken from the bridge's own guests, and perhaps from the host. */
	if (master && master->filters_vlans)
		found(s, CONFLICT,
		      "the VLANs of %s belong to the VLAN-aware bridge %s, so give '--uplink %s'",
		      uplink->name, master->name, master->name);
}

/* Proxmox VE joins its containers, and its guests' firewall bridges, by veth pairs of these names. */
static bool leads_to_guest(const struct host_link *port)
{
	return strcmp(port->kind, "tun") == 0 || text_starts(port->name, "veth") ||
	       text_starts(port->name, "fwpr") || text_starts(port->name, SERVER_PORT_PREFIX);
}

static void judge_aware_bridge(const struct host_links *links, const struct host_link *bridge,
			       uint32_t vlan, Hv__NetworkSight *s)
{
	if (host_link_vlan_use(links, bridge->name, vlan) == VLAN_UNTAGGED)
		found(s, CONFLICT, "VLAN %u is the host's own, untagged one on %s", vlan,
		      bridge->name);
	for (const struct host_link *l = links->at; l < links->at + links->count; l++)
		if (strcmp(l->master, bridge->name) == 0 && !leads_to_guest(l) &&
		    host_link_vlan_use(links, l->name, vlan) != VLAN_ABSENT)
			return;
	found(s, LACKING, "no port of the VLAN-aware bridge %s carries VLAN %u (bridge-vids)",
	      bridge->name, vlan);
}

static void judge_vlan(const struct host_links *links, const Hv__NetworkAdd *net, const char *node,
		       Hv__NetworkSight *s)
{
	const char *name = network_uplink_on(net, node);
	const struct host_link *uplink = host_link_named(links, name);
	_cleanup_free_ char *bridge = network_bridge_of(net), *port = network_port_of(bridge);

	for (const struct host_link *l = links->at; l < links->at + links->count; l++) {
		bool is_ours = strcmp(l->name, bridge) == 0 || strcmp(l->name, port) == 0;

		if (is_ours && !l->own)
			found(s, CONFLICT, "the host has an interface %s of its own", l->name);
		if (is_ours && *l->master && strcmp(l->master, bridge) != 0)
			found(s, CONFLICT, "%s has been put into %s", l->name, l->master);
		if (!is_ours && uplink && l->vlan == net->vlan && shares_frames(links, l, uplink))
			judge_rival(links, l, s);
	}
	if (!*name)
		found(s, LACKING, "no uplink is given for this host");
	else if (!uplink)
		found(s, LACKING, "uplink %s does not exist", name);
	else
		judge_uplink(links, uplink, s);
	if (uplink && uplink->filters_vlans)
		judge_aware_bridge(links, uplink, net->vlan, s);
	if (uplink && !uplink->up)
		found(s, LACKING, "uplink %s is down", name);
}

static const struct host_link *bridge_or_uplink(const struct host_links *links,
						const Hv__NetworkAdd *net, const char *node)
{
	return host_link_named(links, net->vlan ? network_uplink_on(net, node) : net->bridge);
}

Hv__NetworkSight *network_judge(const struct host_links *links, const Hv__NetworkAdd *net,
				const char *node)
{
	Hv__NetworkSight *s = MESSAGE_NEW(network_sight);
	const struct host_link *link = bridge_or_uplink(links, net, node);

	s->name = hv_xstrdup(net->name);
	s->mtu = link && !net->is_private ? link->mtu : net->mtu;
	if (!network_is_for(net, node))
		found(s, LACKING, "it is only for other hosts");
	else if (net->vlan)
		judge_vlan(links, net, node, s);
	else if (!net->is_private)
		judge_bridge(links, net->bridge, s);
	return s;
}

Hv__NetworkSight *network_judge_planned(const struct host_links *links, const Hv__NetworkAdd *net,
					const char *node)
{
	Hv__NetworkSight *s = network_judge(links, net, node);

	if (!network_is_for(net, node))
		message_set(&s->problem, "");
	if (s->conflict || !is_bridge(host_link_named(links, net->name)) ||
	    strcmp(net->name, net->bridge) == 0)
		return s;
	if (s->problem != protobuf_c_empty_string)
		free(s->problem);
	s->problem = hv_xasprintf("%s is the name of another bridge", net->name);
	s->conflict = true;
	return s;
}

char *bridge_link_fault(const struct host_links *links, const char *bridge)
{
	return is_bridge(host_link_named(links, bridge)) ? uplink_fault(links, bridge) : NULL;
}

char *network_link_fault(const struct host_links *links, const Hv__NetworkAdd *net,
			 const char *node)
{
	const struct host_link *link = bridge_or_uplink(links, net, node);

	return link ? uplink_fault(links, link->name) : NULL;
}

char *bridge_guest_fault(const struct host_links *links, const char *name)
{
	const struct host_link *bridge = host_link_named(links, name);
	_cleanup_free_ char *port = NULL;
	char *fault;

	if (!is_bridge(bridge))
		return NULL;
	if (!bridge->up)
		return hv_xasprintf("bridge %s is down", name);
	fault = uplink_fault(links, name);
	if (fault || !bridge->own || !(text_starts(name, "hv-") || network_bridge_is_private(name)))
		return fault;
	port = network_port_of(name);
	return host_link_named(links, port) ? NULL
					    : hv_xasprintf("bridge %s has lost its uplink", name);
}

/* ---- the underlay of private networks */

uint32_t underlay_room(const struct host_links *links, const Hv__Underlay *u)
{
	const struct host_link *link = u ? host_link_with(links, u->address) : NULL;
	uint32_t headers =
	    link && strchr(u->address, ':') ? VXLAN_HEADERS_IPV6 : VXLAN_HEADERS_IPV4;

	return link && link->mtu > headers ? link->mtu - headers : 0;
}

char *underlay_fault(const struct host_links *links, const Hv__Underlay *u)
{
	const struct host_link *link = u ? host_link_with(links, u->address) : NULL;

	if (!link)
		return hv_xasprintf("the host has no address with a link in %s",
				    u ? u->name : "the cluster");
	if (texts_have(u->peers, u->n_peers, u->address))
		return hv_xasprintf("another host also has the address %s in %s", u->address,
				    u->name);
	return uplink_fault(links, link->name);
}

char *underlay_mtu_fault(const struct host_links *links, const Hv__Underlay *u, uint32_t mtu)
{
	uint32_t room = underlay_room(links, u);

	return room && room < mtu
		   ? hv_xasprintf("its MTU is %u, and %s has room for %u", mtu, u->name, room)
		   : NULL;
}
