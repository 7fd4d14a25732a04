/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall_kernel [--vlans|--quick]: does the kernel agree with the judge of `firewall explain` on random rules? Needs root. */
#include "tests/integration/firewall_wire.h"

#include "base/text.h"

#define SETS 300
#define QUICK_SETS 60
#define QUESTIONS 300
#define PORTS 4
#define PICK(list) ((list)[below(ARRAY_SIZE(list))])

static uint64_t chance;
static unsigned first_port; /* each set has its own, because UDP flows outlive a change */
static unsigned causes[FIREWALL_EXCEPTED];

static unsigned below(unsigned limit)
{
	chance = chance * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)(chance >> 33) % limit;
}

static char *random_rule(bool deny)
{
	static const char *const services[] = {"any",	    "any",     "tcp",
					       "udp",	    "ping",    "icmp",
					       "gre",	    "ip/58",   "tcp/49000-51000",
					       "udp/50000", "tcp+udp", "udp/67,68,547",
					       "dns"};
	static const char *const peers[] = {"any",
					    "any",
					    "any",
					    "tag:a",
					    "tag:b",
					    "tag:nobody",
					    "project:p",
					    "0.0.0.0/0",
					    "::/0",
					    "10.0.0.0/23",
					    "10.0.2.0/23",
					    "10.0.3.1",
					    "fd00::/31",
					    "fd00:2::/31",
					    "fd00:1::1",
					    "10.0.1.1-10.0.2.1",
					    "fd00:1::2-fd00:3::1",
					    "224.0.0.0/4"};
	const char *protocol = below(2) ? "tcp" : "udp";
	const unsigned port = first_port + below(PORTS);
	struct buffer rule = {0};

	if (below(2))
		buffer_printf(&rule, "%s", PICK(services));
	else if (below(2))
		buffer_printf(&rule, "%s/%u", protocol, port);
	else
		buffer_printf(&rule, "%s/22,%u-%u", protocol, port, port + below(3));
	buffer_printf(&rule, below(deny ? 2 : 6) ? ",from=" : ",to=");
	buffer_printf(&rule, "%s,comment=\"; flush ruleset; }", PICK(peers));
	return buffer_take(&rule);
}

static char *random_address(unsigned station, bool may_be_network)
{
	if (may_be_network && !below(3))
		return hv_xasprintf(below(2) ? "10.0.%u.0/24" : "fd00:%u::/64", station);
	return hv_xasprintf(below(2) ? "10.0.%u.1" : "fd00:%u::1", station);
}

static void add_places(Hv__FilterPeer *peer, bool is_bridge)
{
	if (is_bridge && below(2))
		MESSAGE_APPEND(
		    peer, subnets,
		    hv_xasprintf(below(2) ? "10.0.%u.0/24" : "fd00:%u::/64", below(STATIONS)));
	if (is_bridge)
		return;
	if (!below(3))
		MESSAGE_APPEND(peer, banned_macs, hv_xstrdup(PICK(stations).mac));
	if (!below(3))
		MESSAGE_APPEND(peer, banned_addresses, random_address(below(STATIONS), true));
	for (unsigned n = below(4); n--;) {
		_cleanup_free_ char *address = random_address(below(STATIONS), true);

		MESSAGE_APPEND(peer, placed,
			       hv_xasprintf("br0%s %s", below(2) ? "" : "0", address));
		if (below(4))
			MESSAGE_APPEND(peer, routed, steal_ptr(address));
	}
	firewall_peer_sort(peer);
}

static void add_random_policy(Hv__FilterPlan *plan)
{
	static const char *const groups[] = {"a", "b", "c", "p:a", "p:b"};
	static const char *const peers[] = {"bridge:br0", "p/project:p", "p/tag:a", "p/tag:b",
					    "project:p",  "tag:a",	 "tag:b"};

	for (size_t i = 0; i < ARRAY_SIZE(groups); i++) {
		Hv__FilterGroup *g = add_group(plan, groups[i]);

		for (unsigned n = below(9); n--;)
			MESSAGE_APPEND(g, allow, random_rule(false));
		for (unsigned n = below(3); n--;)
			MESSAGE_APPEND(g, deny, random_rule(true));
		for (unsigned n = below(2) * 2; n--;)
			MESSAGE_APPEND(g, block, random_rule(true));
		for (unsigned n = below(6); n--;)
			MESSAGE_APPEND(g, except, random_rule(true));
		g->incoming = below(4) ? DEFAULT_USUAL : DEFAULT_ALLOW;
		g->outgoing = below(2) ? DEFAULT_USUAL : below(DEFAULT_ALLOW + 1);
	}
	for (size_t i = 0; i < ARRAY_SIZE(peers); i++) {
		Hv__FilterPeer *peer = add_peer(plan, peers[i]);

		for (unsigned n = below(3); n--;)
			MESSAGE_APPEND(peer, macs, hv_xstrdup(PICK(stations).mac));
		if (below(2))
			MESSAGE_APPEND(peer, addresses, random_address(below(STATIONS), i));
		add_places(peer, i == 0);
	}
}

static Hv__FilterPlan *random_plan(void)
{
	Hv__FilterPlan *plan = new_plan();

	add_random_policy(plan);
	for (unsigned i = 0; i < GUESTS; i++) {
		Hv__FilterPort *port =
		    add_port(plan, stations[i].tap, stations[i].mac, below(GUARDS_ALL + 1));

		port->closed = !below(30);
		for (uint32_t g = 0; g < plan->policy->n_groups; g++)
			if (!below(3))
				join(port, g);
		for (unsigned n = below(2) * 4; n--;)
			MESSAGE_APPEND(port->nic, addresses,
				       random_address(below(5) ? i : OUTSIDE, true));
		if (!below(4))
			MESSAGE_APPEND(port->nic, barred, random_address(i, false));
		port->nic->free_ipv4 = !below(4);
		port->nic->free_ipv6 = !below(4);
	}
	return plan;
}

static struct firewall_end end_of(const Hv__FilterPlan *plan, unsigned station, int family)
{
	const struct station *s = &stations[station];

	return (struct firewall_end){station < GUESTS ? plan->ports[station] : NULL, s->mac,
				     family == AF_INET ? s->v4 : s->v6};
}

/* Returns how many of the first packet and its answer arrive. */
static int exchange(const struct station *a, const struct station *b,
		    const struct firewall_question *q)
{
	const bool is_4 = q->family == AF_INET;
	unsigned protocol = q->protocol, own = q->client_port, other = q->port;

	if (protocol == PROTOCOL_PING) {
		protocol = is_4 ? IPPROTO_ICMP : IPPROTO_ICMPV6;
		own = (is_4 ? 8 : 128) << 8;
		other = is_4 ? 0 : 129 << 8;
	}
	if (q->multicast.family) {
		const struct station group = {.mac =
						  is_4 ? "01:00:5e:00:00:12" : "33:33:00:00:00:12",
					      .v4 = q->multicast,
					      .v6 = q->multicast};

		return 2 * arrives(a, b, packet(a, &group, q->family, protocol, own, other, SYN));
	}
	if (!arrives(a, b, packet(a, b, q->family, protocol, own, other, SYN)))
		return 0;
	return 1 + arrives(b, a, packet(b, a, q->family, protocol, other, own, SYN | ACK));
}

/* Each client's port is new, since a flow of the question before would let the packet pass. */
static void choose_ports(struct firewall_question *q)
{
	static unsigned turn;

	q->port = first_port + below(PORTS);
	q->client_port = 32768 + turn++ * 7919 % 32768;
	if (!below(10)) {
		ip_read(q->family == AF_INET ? "224.0.0.18" : "ff02::12", &q->multicast);
	} else if (q->protocol == IPPROTO_UDP && !below(10)) {
		q->port = q->family == AF_INET ? 68 : 546;
	}
}

static struct firewall_verdict ask(const Hv__FilterPlan *plan, unsigned set)
{
	static const unsigned protocols[] = {IPPROTO_TCP,   IPPROTO_TCP, IPPROTO_UDP, IPPROTO_UDP,
					     PROTOCOL_PING, IPPROTO_GRE, IPPROTO_IGMP};
	const unsigned a = below(STATIONS), b = (a + 1 + below(GUESTS)) % STATIONS,
		       protocol = PICK(protocols);
	const int family = below(2) ? AF_INET : AF_INET6;
	struct firewall_question q = {end_of(plan, a, family), end_of(plan, b, family), family,
				      .protocol = protocol};
	struct firewall_verdict v;
	int expected, arrived;

	choose_ports(&q);
	v = firewall_judge(plan->policy, &q);
	expected = v.reaches ? 2 : v.steps[v.n_steps - 1].of_answer;
	arrived = exchange(&stations[a], &stations[b], &q);
	causes[v.reaches ? FIREWALL_ALLOWED : v.steps[v.n_steps - 1].cause]++;
	if (arrived == expected)
		return v;
	printf(
	    "set %u, from %u to %u, family %d, protocol %u, port %u: %d packets arrive, not %d\n",
	    set, a, b, family, protocol, q.port, arrived, expected);
	command("nft list table bridge hvcluster");
	exit(1);
}

static bool has_counted(const Hv__FilterCounts *counts, const struct firewall_step *step)
{
	static const char *const actions[FIREWALL_CAUSES] = {[FIREWALL_ALLOWED] = "allow",
							     [FIREWALL_DENIED] = "deny",
							     [FIREWALL_BLOCKED] = "block",
							     [FIREWALL_EXCEPTED] = "except"};

	for (size_t i = 0; i < counts->n_rules; i++) {
		const Hv__FilterRuleCount *c = counts->rules[i];

		if (strcmp(c->group, step->group) == 0 && strcmp(c->rule, step->rule) == 0 &&
		    strcmp(c->action, actions[step->cause]) == 0)
			return c->packets;
	}
	return false;
}

/* Each set is loaded as a change of the one before. */
static void try_set(unsigned set)
{
	static struct firewall_verdict verdicts[QUESTIONS];
	_cleanup_message_ Hv__FilterPlan *plan = random_plan();
	_cleanup_message_ Hv__FilterCounts *counts = NULL;

	load(plan);
	for (int i = 0; i < QUESTIONS; i++)
		verdicts[i] = ask(plan, set);
	counts = tables_count();
	for (const struct firewall_verdict *v = verdicts; v < verdicts + QUESTIONS; v++)
		for (size_t i = 0; i < v->n_steps; i++)
			hv_assert(!v->steps[i].rule || has_counted(counts, &v->steps[i]));
}

int main(int argc, char **argv)
{
	const bool vlans = argc > 1 && strcmp(argv[1], "--vlans") == 0;
	const unsigned sets = argc > 1 && strcmp(argv[1], "--quick") == 0 ? QUICK_SETS : SETS;

	wire_enter();
	wire_add_taps(vlans);
	try_cases(vlans);
	for (unsigned set = 1; set <= sets; set++) {
		first_port = 1000 + 10 * set;
		try_set(set);
	}
	printf("%u sets agree: %u reach, %u denied, %u without a rule, %u closed, %u with a "
	       "foreign address, %u blocked, %u by the guard dhcp\n",
	       sets, causes[0], causes[1], causes[2], causes[3], causes[4], causes[5], causes[6]);
	for (size_t i = 0; i < ARRAY_SIZE(causes); i++)
		hv_assert(causes[i] > sets / 2);
	return 0;
}
