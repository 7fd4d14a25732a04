/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/vlan_bridge.h"

#include "hypervisor/network/network_judge.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* The first two also hold when somebody writes net.ipv6.conf.all.disable_ipv6 again. */
static const struct {
	const char *family, *key, *value;
} no_ip[] = {
    {"ipv6", "accept_ra", "0"},	 {"ipv6", "addr_gen_mode", "1"}, {"ipv6", "disable_ipv6", "1"},
    {"ipv4", "arp_ignore", "8"}, /* else the host answers for the addresses of its other interfaces */
    {"ipv4", "rp_filter", "1"}, /* on an interface without an address this drops all packets */
};

static char *switch_ip_off(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(no_ip); i++) {
		_cleanup_free_ char *path = hv_xasprintf("/proc/sys/net/%s/conf/%s/%s",
							 no_ip[i].family, name, no_ip[i].key);
		int fd = open(path, O_WRONLY | O_CLOEXEC);
		int err = fd < 0 || write(fd, no_ip[i].value, 1) != 1 ? errno : 0;

		if (fd >= 0)
			close(fd);
		if (err && err != ENOENT) /* a kernel without IPv6 */
			return hv_xasprintf("%s cannot be written: %s", path, strerror(err));
	}
	return NULL;
}

static const struct host_link *own_link(const struct host_links *links, const char *name)
{
	const struct host_link *link = host_link_named(links, name);

	return link && link->own ? link : NULL;
}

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
	failure = link && *link->address ? NULL : switch_ip_off(name);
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
		failure = IP_LINK("delete", "dev", port);
		has_port = NULL;
	}
	if (!failure && !has_port)
		failure = add_port(port, vlan, parent->name);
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

	if (own_link(links, port) && !host_uses(links, bridge, port))
		free(IP_LINK("delete", "dev", port));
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
		free(IP_LINK("delete", "dev", port));
	if (has_bridge)
		free(IP_LINK("delete", "dev", bridge));
	return has_bridge || has_port;
}
