/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/private_bridge.h"

#include "hypervisor/firewall/firewall.h"
#include "hypervisor/network/network_judge.h"
#include "hypervisor/network/own_link.h"
#include "proto/firewall_rule.h"
#include "proto/network_name.h"

#define FLOOD "00:00:00:00:00:00" /* the forwarding entry for broadcasts and unknown addresses */
#define LEARNT_MAX 8192		  /* for each port; frames to further addresses are flooded */
#define MARK_SIZE 32

struct work {
	struct host_links *links;
	const Hv__HvNetworks *wanted;
	bool connects; /* the host has an address, and its port is guarded */
	char mark[MARK_SIZE];
	struct buffer ip, fdb; /* the lines of the next batches */
	char *failure;
};

static bool has_address(const Hv__HvNetworks *wanted)
{
	return wanted->underlay && *wanted->underlay->address;
}

static void mark_of(const Hv__Underlay *u, char ret[MARK_SIZE])
{
	unsigned long long hash = 0;

	for (size_t i = 0; u && i < u->n_peers; i++)
		for (size_t k = 0, len = strlen(u->peers[i]); k <= len; k++)
			hash = (hash ^ (unsigned char)u->peers[i][k]) * 0x100000001b3;
	snprintf(ret, MARK_SIZE, "peers-%016llx", hash);
}

/* Takes `failure`, and returns whether there was none. */
static bool succeeded(struct work *w, char *failure)
{
	if (!failure)
		return true;
	if (w->failure)
		free(failure);
	else
		w->failure = failure;
	return false;
}

static void run_ip(struct work *w)
{
	_cleanup_free_ char *lines = w->ip.len ? buffer_take(&w->ip) : NULL;
	_cleanup_links_ struct host_links now = {0};

	if (!lines)
		return;
	succeeded(w, host_links_batch("ip", lines));
	if (!succeeded(w, host_links_read(&now)))
		return;
	host_links_done(w->links);
	*w->links = now;
	now = (struct host_links){0};
}

/* ---- the first batch: which interfaces exist */

static bool any_wanted(const Hv__HvNetworks *wanted)
{
	for (size_t i = 0; i < wanted->n_networks; i++)
		if (wanted->networks[i]->is_private)
			return true;
	return false;
}

/* A bridge and its port have the same digits behind their prefixes. */
static bool is_wanted(const Hv__HvNetworks *wanted, const char *name)
{
	const size_t prefix = strlen(PRIVATE_BRIDGE_PREFIX);

	for (size_t i = 0; i < wanted->n_networks && strlen(name) > prefix; i++)
		if (wanted->networks[i]->is_private &&
		    strcmp(wanted->networks[i]->bridge + prefix, name + prefix) == 0)
			return true;
	return strcmp(name, TUNNEL_PROBE_PORT) == 0 && any_wanted(wanted);
}

static bool has_guests(const struct host_links *links, const char *bridge)
{
	for (const struct host_link *l = links->at; l < links->at + links->count; l++)
		if (!l->own && strcmp(l->master, bridge) == 0)
			return true;
	return false;
}

/* A former network's port goes at once, also if guests keep its bridge. */
static void remove_former(struct work *w)
{
	for (const struct host_link *l = w->links->at; l < w->links->at + w->links->count; l++) {
		if (!l->own || !(l->vni || network_bridge_is_private(l->name)))
			continue;
		if (!is_wanted(w->wanted, l->name) && !has_guests(w->links, l->name))
			buffer_printf(&w->ip, "link delete %s\n", l->name);
		else if (l->vni && l->up && !w->connects)
			buffer_printf(&w->ip, "link set %s down\n", l->name);
	}
}

static bool port_fits(const struct host_link *port, const Hv__Underlay *u, uint32_t vni)
{
	return port && port->vni == vni && strcmp(port->tunnel_from, u->address) == 0;
}

static void add_port(struct work *w, const char *name, uint32_t vni)
{
	const struct host_link *port = own_link(w->links, name);

	if (!w->connects || port_fits(port, w->wanted->underlay, vni))
		return;
	if (port)
		buffer_printf(&w->ip, "link delete %s\n", name);
	buffer_printf(&w->ip,
		      "link add %s group " OWN_LINK_GROUP
		      " type vxlan id %u local %s dstport %u maxaddress %u\n",
		      name, vni, w->wanted->underlay->address, TUNNEL_PORT, LEARNT_MAX);
}

/* With snooping, a guest that has moved would miss its multicasts, and so IPv6's neighbour discovery. */
static void add_missing(struct work *w, const Hv__NetworkAdd *net)
{
	_cleanup_free_ char *port = network_port_of(net->bridge);

	if (!own_link(w->links, net->bridge))
		buffer_printf(&w->ip,
			      "link add %s group " OWN_LINK_GROUP " type bridge mcast_snooping 0\n",
			      net->bridge);
	add_port(w, port, net->vni);
}

/* ---- the other two: the peers, and the interfaces' settings */

/* Deleting an entry that does not exist fails, so one is made first. */
static void set_peers(struct work *w, const Hv__NetworkAdd *net)
{
	_cleanup_free_ char *name = network_port_of(net->bridge);
	const struct host_link *port = own_link(w->links, name);
	const Hv__Underlay *u = w->wanted->underlay;

	if (!w->connects || !port_fits(port, u, net->vni) || strcmp(port->alias, w->mark) == 0)
		return;
	buffer_printf(&w->fdb, "fdb append " FLOOD " dev %s dst %s\nfdb delete " FLOOD " dev %s\n",
		      name, u->n_peers ? u->peers[0] : u->address, name);
	for (size_t i = 0; i < u->n_peers; i++)
		buffer_printf(&w->fdb, "fdb append " FLOOD " dev %s dst %s\n", name, u->peers[i]);
	/* Only going down makes a port forget the guests that it has learnt at a former address. */
	if (port->up)
		buffer_printf(&w->ip, "link set %s down\nlink set %s up\n", name, name);
	buffer_printf(&w->ip, "link set %s alias %s\n", name, w->mark);
}

static void bring_up(struct work *w, const struct host_link *link)
{
	if (link && !link->up && succeeded(w, own_link_switch_ip_off(link->name)))
		buffer_printf(&w->ip, "link set %s up\n", link->name);
}

static void configure(struct work *w, const Hv__NetworkAdd *net)
{
	_cleanup_free_ char *name = network_port_of(net->bridge);
	const struct host_link *bridge = own_link(w->links, net->bridge),
			       *port = own_link(w->links, name);
	uint32_t mtu = net->mtu > ETHERNET_MTU ? net->mtu : ETHERNET_MTU;

	if (!bridge)
		return;
	for (const struct host_link *l = w->links->at; l < w->links->at + w->links->count; l++)
		if (l->mtu < mtu && (l == port || (strcmp(l->kind, "tun") == 0 &&
						   strcmp(l->master, net->bridge) == 0)))
			buffer_printf(&w->ip, "link set %s mtu %u\n", l->name, mtu);
	bring_up(w, bridge);
	if (!w->connects || !port_fits(port, w->wanted->underlay, net->vni))
		return;
	if (strcmp(port->master, net->bridge) != 0)
		buffer_printf(&w->ip, "link set %s master %s\n", name, net->bridge);
	bring_up(w, port);
}

/* ---- a pass */

static char *guard(const Hv__Underlay *u)
{
	_cleanup_free_ char **addresses = hv_xcalloc(u->n_peers + 1, sizeof(*addresses));
	_cleanup_free_ char *failure = NULL;

	for (size_t i = 0; i <= u->n_peers; i++)
		addresses[i] = i ? u->peers[i - 1] : u->address;
	failure = firewall_guard_tunnel(addresses, u->n_peers + 1);
	return failure ? hv_xasprintf("UDP port %u cannot be guarded: %s", TUNNEL_PORT, failure)
		       : NULL;
}

static bool has_ports(const struct host_links *links)
{
	for (size_t i = 0; i < links->count; i++)
		if (links->at[i].own && links->at[i].vni)
			return true;
	return false;
}

static void each_network(struct work *w, void (*step)(struct work *w, const Hv__NetworkAdd *net))
{
	for (size_t i = 0; i < w->wanted->n_networks; i++)
		if (w->wanted->networks[i]->is_private)
			step(w, w->wanted->networks[i]);
}

char *private_bridges_keep(struct host_links *links, const Hv__HvNetworks *wanted)
{
	struct work w = {.links = links, .wanted = wanted};

	mark_of(wanted->underlay, w.mark);
	w.connects =
	    any_wanted(wanted) && has_address(wanted) && succeeded(&w, guard(wanted->underlay));
	remove_former(&w);
	each_network(&w, add_missing);
	add_port(&w, TUNNEL_PROBE_PORT, TUNNEL_PROBE_VNI);
	run_ip(&w);

	each_network(&w, set_peers);
	if (w.fdb.len && !succeeded(&w, host_links_batch("bridge", w.fdb.data)))
		free(buffer_take(&w.ip)); /* no port gets the mark, so the next pass tries again */
	buffer_done(&w.fdb);
	each_network(&w, configure);
	if (w.connects)
		bring_up(&w, own_link(links, TUNNEL_PROBE_PORT));
	run_ip(&w);

	if (!any_wanted(wanted) && !has_ports(links))
		free(firewall_guard_tunnel(NULL, 0));
	return w.failure;
}

bool private_bridge_is_ready(const struct host_links *links, const Hv__HvNetworks *wanted,
			     const Hv__NetworkAdd *net)
{
	_cleanup_free_ char *name = network_port_of(net->bridge);
	const struct host_link *bridge = own_link(links, net->bridge),
			       *port = own_link(links, name);
	char mark[MARK_SIZE];

	if (!bridge || !bridge->up)
		return false;
	mark_of(wanted->underlay, mark);
	return !has_address(wanted) ||
	       (port_fits(port, wanted->underlay, net->vni) && port->up &&
		strcmp(port->master, net->bridge) == 0 && strcmp(port->alias, mark) == 0);
}

bool private_bridges_meet_netfilter(void)
{
	FILE *file = fopen("/proc/sys/net/bridge/bridge-nf-call-iptables", "re");
	bool on = file && fgetc(file) == '1';

	if (file)
		fclose(file);
	return on;
}
