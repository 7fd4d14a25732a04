/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guard of VXLAN's port. VXLAN has no authentication, so only hosts may send to it. */
#include "hypervisor/firewall/keeper/render.h"

#define HOSTS_4 IP4 "ip saddr @hosts_4 ip daddr @hosts_4 "
#define HOSTS_6 IP6 "ip6 saddr @hosts_6 ip6 daddr @hosts_6 "
#define SECOND_TAG "meta protocol { 0x8100, 0x88a8 } "

static void add_hosts(struct rendering *r, struct ruleset *table, const Hv__FilterPlan *plan)
{
	ruleset_add(table, OBJECT_SET, "hosts_4", "type ipv4_addr", "");
	ruleset_add(table, OBJECT_SET, "hosts_6", "type ipv6_addr", "");
	for (size_t i = 0; i < plan->n_tunnel_hosts; i++) {
		const struct subnet_text s = render_subnet(r, plan->tunnel_hosts[i]);

		ruleset_add(table, OBJECT_ELEMENT, s.is_6 ? "hosts_6" : "hosts_4", s.text, "");
	}
}

void render_tunnel(struct rendering *r, const Hv__FilterPlan *plan, struct buffer *from_ports)
{
	struct ruleset *inet = &r->tables[TABLE_INET], *bridge = &r->tables[TABLE_BRIDGE];
	/* A private network's bridge has no address, but would still pass broadcasts to the host. */
	_cleanup_free_ char *to_port =
	    hv_xasprintf("udp dport %d goto senders\niifname \"hvp*\" drop\n", TUNNEL_PORT);
	struct buffer rules = {0};

	add_hosts(r, inet, plan);
	ruleset_add(inet, OBJECT_CHAIN, "senders", "",
		    HOSTS_4 "accept\n" HOSTS_6 "accept\ncounter drop\n");
	ruleset_add(inet, OBJECT_CHAIN, "to_host", "input", to_port);

	/* A guest could forge a host's address, and hide the port in a fragment or behind tags of VLAN 0. */
	add_hosts(r, bridge, plan);
	buffer_printf(&rules, "udp dport %d " HOSTS_4 "counter drop\n" IP4 "return\n", TUNNEL_PORT);
	buffer_printf(&rules, "udp dport %d " HOSTS_6 "counter drop\n", TUNNEL_PORT);
	buffer_printf(&rules, HOSTS_6 "exthdr frag exists counter drop\n");
	buffer_printf(&rules, SECOND_TAG "@nh,0,16 & 0xfff == 0 counter drop\n");
	buffer_printf(&rules, SECOND_TAG "@ll,112,16 & 0xfff == 0 counter drop\n");
	buffer_printf(from_ports, "meta iifkind \"tun\" jump %s\n",
		      ruleset_share(bridge, "forged", &rules));
}
