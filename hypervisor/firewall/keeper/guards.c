/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guards of a NIC, which judge what its guest sends. */
#include "hypervisor/firewall/keeper/render.h"

/* Receivers ignore another hop limit. It also tells the header from a later fragment's data. */
#define ADVERTISEMENT IP6 "ip6 hoplimit 255 icmpv6 type nd-neighbor-advert "
#define TARGET "@th,64,128 "

/* Returns the name of the sets with the known addresses on the NIC's bridge, or NULL. */
static const char *taken_addresses(const struct way *w)
{
	const Hv__FilterPeer *bridge = firewall_bridge_peer(w->policy, w->port->bridge);

	return bridge ? ADDRESS_SETS(w, bridge, addresses) : NULL;
}

/* A NIC's single addresses come first, then the barred ones, then its prefixes. */
enum { SINGLES, BARRED, PREFIXES, LISTS };

/* False: the list has no more. *ret_verdict NULL: this item is not of that list. */
static bool address_at(const struct way *w, int list, size_t i, struct subnet_text *ret,
		       const char **ret_verdict)
{
	const Hv__FilterNic *nic = w->port->nic;

	if (i >= (list == BARRED ? nic->n_barred : nic->n_addresses))
		return false;
	*ret = render_subnet(w->r, list == BARRED ? nic->barred[i] : nic->addresses[i]);
	*ret_verdict = list == BARRED			     ? GUARDED
		       : ret->is_single == (list == SINGLES) ? "return\n"
							     : NULL;
	return true;
}

static const char *advertised_targets(const struct way *w, const char *taken)
{
	struct buffer rules = {0};
	struct subnet_text s;
	const char *verdict;

	for (int list = 0; list < LISTS; list++)
		for (size_t i = 0; address_at(w, list, i, &s, &verdict); i++)
			if (verdict && s.is_6)
				buffer_printf(&rules, TARGET "%s %s", s.raw, verdict);
	if (taken)
		buffer_printf(&rules, TARGET "@%s " GUARDED, taken);
	if (!firewall_nic_is_free(w->port->nic, true))
		buffer_printf(&rules, "@th,64,64 != 0xfe80000000000000 " GUARDED);
	return ruleset_share(w->table, "targets", &rules);
}

/* Judges a source that the NIC's own addresses lack. Guests choose their link-local ones at random. */
static const char *other_sources(const struct way *w, const char *taken)
{
	struct buffer rules = {0};

	buffer_printf(&rules, IP4 "ip saddr 0.0.0.0 udp sport 68 udp dport 67 return\n");
	/* A guest whose address was changed asks all servers for the former one, and must be told no. */
	buffer_printf(&rules, IP4 "ip daddr 255.255.255.255 udp sport 68 udp dport 67 return\n");
	buffer_printf(&rules, ARP "arp saddr ip 0.0.0.0 return\n");
	buffer_printf(&rules, IP6 "ip6 saddr :: meta l4proto 58 return\n");
	if (taken) {
		buffer_printf(&rules, IP4 "ip saddr @%s_4 " GUARDED, taken);
		buffer_printf(&rules, ARP "arp saddr ip @%s_4 " GUARDED, taken);
		buffer_printf(&rules, IP6 "ip6 saddr @%s_6 " GUARDED, taken);
	}
	if (!firewall_nic_is_free(w->port->nic, false))
		buffer_printf(&rules, IP4 GUARDED ARP GUARDED);
	if (!firewall_nic_is_free(w->port->nic, true))
		buffer_printf(&rules, IP6 "ip6 saddr != fe80::/64 " GUARDED);
	return ruleset_share(w->table, "others", &rules);
}

/* IPv4 comes first, because it is the most frequent. */
static void guard_addresses(const struct way *w, struct buffer *rules)
{
	const Hv__FilterNic *nic = w->port->nic;
	const char *taken = taken_addresses(w), *verdict;
	_cleanup_buffer_ struct buffer first = {0}, later = {0};
	struct subnet_text s;

	if (!taken && !nic->n_addresses && !nic->n_barred)
		return;
	buffer_printf(&later, ADVERTISEMENT "jump %s\n", advertised_targets(w, taken));
	for (int list = 0; list < LISTS; list++) {
		for (size_t i = 0; address_at(w, list, i, &s, &verdict); i++) {
			if (verdict && !s.is_6)
				buffer_printf(&first, IP4 "ip saddr %s %s", s.text, verdict);
			if (verdict)
				buffer_printf(&later, "%s %s %s",
					      s.is_6 ? IP6 "ip6 saddr" : ARP "arp saddr ip", s.text,
					      verdict);
		}
	}
	buffer_printf(&first, "%sgoto %s\n", later.data, other_sources(w, taken));
	buffer_printf(rules, "jump %s\n", ruleset_share(w->table, "sources", &first));
}

void render_frame_guards(const struct way *w, struct buffer *rules)
{
	const uint32_t guards = w->port->nic->guards;
	struct buffer types = {0};

	if (guards & GUARD_MAC) {
		const struct mac_text mac = render_mac(w->r, w->port->nic->mac);

		buffer_printf(rules, "ether saddr != %s " GUARDED, mac.text);
		buffer_printf(rules, ARP "arp saddr ether != %s " GUARDED, mac.text);
		/* DHCP names its client once more, and a guest could use up all leases that way. */
		buffer_printf(
		    rules, "@th,0,32 0x00440043 " IP4 "meta l4proto udp @th,288,48 != %s " GUARDED,
		    mac.raw);
	}
	if (guards & GUARD_VLAN)
		buffer_printf(&types, "ether type { 0x8100, 0x88a8, 0x9100 } " GUARDED);
	if (guards & GUARD_PROTOCOL)
		buffer_printf(&types, "meta protocol != { ip, ip6, arp, " RARP " } " GUARDED);
	if (types.len)
		buffer_printf(rules, "ether type != ip jump %s\n",
			      ruleset_share(w->table, "types", &types));
	if (guards & GUARD_ADDRESS)
		guard_addresses(w, rules);
}

void render_service_guards(const struct way *w, struct buffer *rules)
{
	const uint32_t guards = w->port->nic->guards;
	struct buffer dhcp = {0};

	/* Clients take an offer from any port, and a relay passes on what a server sends to it. */
	if (guards & GUARD_DHCP) {
		buffer_printf(&dhcp, IP4 "udp dport 68 " GUARDED IP6 "udp dport 546 " GUARDED);
		buffer_printf(&dhcp, IP4 "udp dport 67 @th,64,8 2 " GUARDED);
		buffer_printf(&dhcp, IP6 "udp dport 547 @th,64,8 13 " GUARDED);
		buffer_printf(&dhcp, IP4 "udp sport 67 " GUARDED IP6 "udp sport 547 " GUARDED);
		buffer_printf(rules, "udp dport 67-547 jump %s\n",
			      ruleset_share(w->table, "dhcp", &dhcp));
	}
	if (guards & GUARD_ROUTER) {
		buffer_printf(rules, IP6 "icmpv6 type { nd-router-advert, nd-redirect } " GUARDED);
		buffer_printf(rules, IP4 "icmp type { router-advertisement, redirect } " GUARDED);
	}
}
