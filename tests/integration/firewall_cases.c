/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames that the guards and the filter must drop, each beside one that passes; and faults of the tables. */
#include "tests/integration/firewall_wire.h"

#include "base/child.h"
#include "base/file.h"
#include "base/text.h"

#include <string.h>

enum { TYPE_AT = 12, IP_AT = 14, PAYLOAD_4 = 34, PAYLOAD_6 = 54 };

static const struct station *const guest = stations, *const far = &stations[OUTSIDE];

#define SENT(...) packet(guest, far, __VA_ARGS__)
#define RECEIVED(...) packet(far, guest, __VA_ARGS__)
#define LEAVES(frame) arrives(guest, far, frame)
#define ENTERS(frame) arrives(far, guest, frame)
#define WITH(frame, at, ...)                                                                       \
	with(frame, at, (const uint8_t[]){__VA_ARGS__}, sizeof((const uint8_t[]){__VA_ARGS__}))
#define OWN_MAC 0x52, 0x54, 0, 0, 0, 0xa0

static struct frame with(struct frame f, size_t at, const uint8_t *bytes, size_t len)
{
	memcpy(f.at + at, bytes, len);
	return f;
}

static struct frame arp(uint8_t network)
{
	return WITH(SENT(AF_INET, 0, 0, 0, 0), TYPE_AT, 8, 6, 0, 1, 8, 0, 6, 4, 0, 2, OWN_MAC, 10,
		    0, network, 1);
}

static struct frame advertisement(uint8_t network)
{
	return WITH(SENT(AF_INET6, IPPROTO_ICMPV6, 136 << 8, 0, 0), PAYLOAD_6 + 8, 0xfd, 0, 0,
		    network, [15] = 1);
}

/* Puts an extension header before the payload of an IPv6 packet. */
static struct frame behind(struct frame f, uint8_t header, uint8_t fragment_bits)
{
	memmove(f.at + PAYLOAD_6 + 8, f.at + PAYLOAD_6, f.len - PAYLOAD_6 - 8);
	return WITH(WITH(f, PAYLOAD_6, f.at[IP_AT + 6], 0, 0, fragment_bits, [7] = 0), IP_AT + 6,
		    header);
}

static Hv__FilterPlan *guarded(uint32_t guards, bool with_addresses)
{
	Hv__FilterPlan *plan = new_plan();
	Hv__FilterNic *nic = add_port(plan, guest->tap, guest->mac, guards)->nic;
	Hv__FilterPeer *taken = add_peer(plan, "bridge:br0");

	MESSAGE_APPEND(taken, addresses, hv_xstrdup("10.0.1.1"));
	MESSAGE_APPEND(taken, addresses, hv_xstrdup("fd00:1::1"));
	if (with_addresses) {
		MESSAGE_APPEND(nic, addresses, hv_xstrdup("10.0.0.1"));
		MESSAGE_APPEND(nic, addresses, hv_xstrdup("fd00::/64"));
	}
	load(plan);
	return plan;
}

/* Each frame passes if, and only if, its guard is lifted. */
static void try_guards(uint32_t guards, bool with_addresses)
{
	_cleanup_message_ Hv__FilterPlan *plan = guarded(guards, with_addresses);
	const struct frame udp = SENT(AF_INET, IPPROTO_UDP, 9, 9, 0),
			   udp6 = SENT(AF_INET6, IPPROTO_UDP, 9, 9, 0);
	const struct frame request =
	    WITH(SENT(AF_INET, IPPROTO_UDP, 68, 67, 0), IP_AT + 12, 0, 0, 0, 0);
	const struct frame offer = SENT(AF_INET, IPPROTO_UDP, 67, 68, 0);
	const struct frame router = SENT(AF_INET6, IPPROTO_ICMPV6, 134 << 8, 0, 0);
	const uint32_t unlisted = with_addresses ? GUARD_ADDRESS : 0;
	const struct {
		uint32_t guards;
		struct frame frame;
	} rows[] = {
	    {0, udp},
	    {0, udp6},
	    {0, arp(0)},
	    {0, advertisement(0)},
	    {0, WITH(udp, TYPE_AT, 0x80, 0x35)},
	    {0, WITH(request, PAYLOAD_4 + 36, OWN_MAC)},
	    {0, WITH(udp6, IP_AT + 8, 0xfe, 0x80)},
	    {0, WITH(offer, IP_AT + 7, 100)}, /* a later fragment has no ports */
	    {GUARD_MAC, WITH(udp, 11, 0x77)},
	    {GUARD_MAC, WITH(arp(0), IP_AT + 13, 0x77)},
	    {GUARD_MAC, request},
	    {GUARD_VLAN, tagged(udp, 20)},
	    {GUARD_VLAN, tagged(udp6, 0)},
	    {GUARD_VLAN | GUARD_PROTOCOL, tagged(tagged(offer, 0), 20)},
	    {GUARD_VLAN | GUARD_DHCP, tagged(offer, 20)},
	    {GUARD_VLAN | GUARD_ROUTER, tagged(router, 20)},
	    {GUARD_VLAN | GUARD_ADDRESS, tagged(arp(1), 20)},
	    {GUARD_PROTOCOL, WITH(udp, TYPE_AT, 0, 60, 0xaa, 0xaa, 3)},
	    {GUARD_DHCP, offer},
	    {GUARD_DHCP, SENT(AF_INET, IPPROTO_UDP, 4000, 68, 0)},
	    {GUARD_DHCP, SENT(AF_INET6, IPPROTO_UDP, 547, 546, 0)},
	    {GUARD_ROUTER, router},
	    {GUARD_ROUTER, behind(router, IPPROTO_DSTOPTS, 0)},
	    {GUARD_ROUTER, SENT(AF_INET, IPPROTO_ICMP, 5 << 8, 0, 0)},
	    {GUARDS_ALL, behind(behind(udp6, IPPROTO_DSTOPTS, 0), IPPROTO_FRAGMENT, 1)},
	    {GUARD_ADDRESS, arp(1)},
	    {GUARD_ADDRESS, advertisement(1)},
	    {GUARD_ADDRESS, WITH(udp, IP_AT + 14, 1)},
	    {GUARD_ADDRESS, WITH(udp6, IP_AT + 11, 1)},
	    {unlisted, arp(7)},
	    {unlisted, advertisement(7)},
	    {unlisted, WITH(udp, IP_AT + 14, 7)},
	    {unlisted, WITH(udp6, IP_AT + 11, 7)},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (LEAVES(rows[i].frame) != !(rows[i].guards & guards))
			hv_panic(__FILE__, __LINE__,
				 hv_xasprintf("row %zu, guards %#x", i, guards));
}

/* Frames for LLDP's address skip the bridge's hooks. Without a plan they reach the host, and teach the bridge. */
static void try_lldp(bool is_guarded)
{
	_cleanup_message_ Hv__FilterPlan *plan = is_guarded ? guarded(GUARD_MAC, false) : NULL;
	_cleanup_close_ int host = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	const struct sockaddr_in address = {AF_INET, .sin_port = htons(9)};
	char table[8192];

	hv_assert(bind(host, (const struct sockaddr *)&address, sizeof(address)) == 0);
	LEAVES(WITH(SENT(AF_INET, IPPROTO_UDP, 9, 9, 0), 0, 0x01, 0x80, 0xc2, 0, 0, 0x0e, 2, 0, 0,
		    0, 0, is_guarded));
	hv_assert((read(host, table, sizeof(table)) < 0) == is_guarded);
	hv_assert(child_ask((const char *const[]){"bridge", "fdb", NULL}, 60000, table,
			    sizeof(table)) == 0);
	hv_assert(strstr(table, "02:00:00:00:00:00") && !strstr(table, "02:00:00:00:00:01"));
}

static Hv__FilterPlan *web_server(void)
{
	Hv__FilterPlan *plan = new_plan();
	Hv__FilterGroup *web = add_group(plan, "web");

	MESSAGE_APPEND(web, allow, hv_xstrdup("tcp/80"));
	MESSAGE_APPEND(web, deny, hv_xstrdup("tcp/23"));
	join(add_port(plan, guest->tap, guest->mac, 0), 0);
	load(plan);
	return plan;
}

static bool only_80_is_open(void)
{
	return ENTERS(RECEIVED(AF_INET, IPPROTO_TCP, 9, 80, SYN)) &&
	       !ENTERS(RECEIVED(AF_INET, IPPROTO_TCP, 9, 22, SYN));
}

static void try_filter(bool vlans)
{
	_cleanup_message_ Hv__FilterPlan *plan = web_server();
	const struct frame closed = RECEIVED(AF_INET, IPPROTO_TCP, 9, 22, SYN);
	const struct frame denied = RECEIVED(AF_INET, IPPROTO_TCP, 9, 23, ACK);
	const struct frame open6 = RECEIVED(AF_INET6, IPPROTO_TCP, 9, 80, SYN);

	hv_assert(only_80_is_open() && !ENTERS(denied));
	hv_assert(ENTERS(RECEIVED(AF_INET, IPPROTO_TCP, 9, 22, ACK)));
	hv_assert(!ENTERS(tagged(closed, 0)) && !ENTERS(tagged(tagged(closed, 0), 0)));
	hv_assert(vlans || ENTERS(tagged(open6, 30)));
	hv_assert(ENTERS(WITH(denied, IP_AT + 7, 100)) && !ENTERS(WITH(closed, IP_AT + 7, 1)));
	hv_assert(ENTERS(behind(open6, IPPROTO_FRAGMENT, 1)) &&
		  ENTERS(behind(open6, IPPROTO_DSTOPTS, 0)));
	hv_assert(ENTERS(behind(RECEIVED(AF_INET6, IPPROTO_UDP, 9, 9, 0), IPPROTO_FRAGMENT, 80)));
	hv_assert(!ENTERS(behind(open6, IPPROTO_FRAGMENT, 8)));
	hv_assert(ENTERS(RECEIVED(AF_INET, IPPROTO_UDP, 67, 68, 0)));
	hv_assert(ENTERS(RECEIVED(AF_INET6, IPPROTO_ICMPV6, 135 << 8, 0, 0)));
	hv_assert(ENTERS(RECEIVED(AF_INET, IPPROTO_ICMP, 3 << 8 | 4, 0, 0)));
	hv_assert(ENTERS(WITH(closed, TYPE_AT, 8, 6)));
	/* The plan lacks these two, and only the first has a filtered tap's name. */
	for (const struct station *s = stations + 1; s < far; s++) {
		hv_assert(arrives(s, far, packet(s, far, AF_INET, IPPROTO_UDP, 9, 9, 0)) ==
			  (*s->tap == 'v'));
		hv_assert(arrives(far, s, packet(far, s, AF_INET, IPPROTO_UDP, 9, 9, 0)) ==
			  (*s->tap == 'v'));
	}
}

static void try_flows(void)
{
	_cleanup_message_ Hv__FilterPlan *plan = web_server();
	_cleanup_message_ Hv__FilterCounts *counts = NULL;
	const struct frame answer = RECEIVED(AF_INET, IPPROTO_UDP, 53, 700, 0);

	hv_assert(!ENTERS(answer) && LEAVES(SENT(AF_INET, IPPROTO_UDP, 700, 53, 0)));
	plan->ports[0]->nic->guards = GUARD_MAC;
	load(plan);
	for (unsigned i = 0; i < 66000; i++)
		hv_assert(LEAVES(SENT(AF_INET, IPPROTO_UDP, 1000 + i / 1000, 1000 + i % 1000, 0)));
	hv_assert(ENTERS(answer) && only_80_is_open() && !LEAVES(WITH(arp(0), 11, 0x77)));
	counts = tables_count();
	hv_assert(counts->ports[0]->crowded >= 66001 - 65535 && !counts->ports[0]->unremembered);
	hv_assert(tables_count_crowded() && ENTERS(RECEIVED(AF_INET, IPPROTO_UDP, 1999, 1065, 0)));
	hv_assert(counts->ports[0]->dropped_in && counts->ports[0]->dropped_by_guard);
}

static void try_table_faults(void)
{
	static const char *const faults[] = {"flush ruleset", "delete table bridge hvcluster",
					     "insert rule bridge hvcluster to_port drop"};
	_cleanup_message_ Hv__FilterPlan *plan = web_server();
	_cleanup_free_ char *failure = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
		command("nft %s", faults[i]);
		hv_assert(i == 2 ? !only_80_is_open() : only_80_is_open() && !tables_found());
		hv_assert(!tables_mend() && tables_found() && only_80_is_open());
	}
	plan->ports[0]->n_groups = 0;
	add_port(plan, "x\" : accept", far->mac, 0);
	failure = tables_load(plan);
	hv_assert(failure && only_80_is_open());
}

static void try_tunnel(void)
{
	_cleanup_message_ Hv__FilterPlan *plan = new_plan();
	const struct frame forged = SENT(AF_INET, IPPROTO_UDP, 9, TUNNEL_PORT, 0);
	const struct frame frames[] = {forged, tagged(forged, 20), tagged(tagged(forged, 0), 20),
				       SENT(AF_INET6, IPPROTO_UDP, 9, TUNNEL_PORT, 0)};
	char *hosts[] = {"10.0.0.1", "10.0.3.1", "fd00::1", "fd00:3::1"};

	load(plan);
	hv_assert(!tables_found());
	for (size_t i = 0; i < ARRAY_SIZE(frames); i++)
		hv_assert(LEAVES(frames[i]));
	texts_set(&plan->tunnel_hosts, &plan->n_tunnel_hosts, hosts, ARRAY_SIZE(hosts));
	load(plan);
	for (size_t i = 0; i < ARRAY_SIZE(frames); i++)
		hv_assert(!LEAVES(frames[i]));
	hv_assert(!LEAVES(tagged(tagged(forged, 30), 0)));
	hv_assert(LEAVES(WITH(forged, IP_AT + 14, 7)) &&
		  LEAVES(SENT(AF_INET, IPPROTO_UDP, 9, 9, 0)));
}

void try_cases(bool vlans)
{
	command("ip address add 10.0.3.1/16 dev br0");
	try_lldp(false);
	try_lldp(true);
	command("ip address flush dev br0");
	for (int with_addresses = 0; with_addresses <= 1; with_addresses++) {
		try_guards(0, with_addresses);
		try_guards(GUARDS_ALL, with_addresses);
		for (uint32_t lifted = 1; lifted < GUARDS_ALL; lifted <<= 1)
			try_guards(GUARDS_ALL & ~lifted, with_addresses);
	}
	try_filter(vlans);
	try_flows();
	try_table_faults();
	try_tunnel();
}
