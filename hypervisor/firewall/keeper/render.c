/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The hooks, and a packet's way through the chains of a NIC. */
#include "hypervisor/firewall/keeper/render.h"

#include "proto/message.h"

#include <net/if.h>

/* A set without a size takes no memory while it is empty, and the kernel limits it to 65,535. */
#define FLOWS " . inet_service . inet_service; flags dynamic,timeout; timeout "
#define LASTING "180s"
#define BRIEF                                                                                      \
	"8s" /* for the flows beyond: long enough for an answer of DNS, and for 7,000 a second */
#define CLIENT_PORTS "32768" /* where Linux's begin; Windows' are higher */
#define JUDGED "0x68766677"  /* a packet's mark, on its way from the owned table to the plain one */
#define EXTENSIONS "0, 43, 44, 60" /* the headers of IPv6 that the kernel looks behind */

static void append(struct buffer *to, const struct buffer *rules)
{
	if (rules->len)
		buffer_add(to, rules->data, rules->len);
}

/*
 * A first fragment must show the ports and flags, or the rules would judge other bytes than the
 * receiver (RFC 1858, 6980, 7112). Later ones are of no use without it.
 */
static void judge_fragments(const struct way *w, const struct group_rules *g, struct buffer *rules)
{
	struct buffer later = {0}, of_6 = {0};
	const char *drop = way_drop(w), *chain;

	buffer_printf(&later, IP4 "ip frag-off & 0x1fff == 1 %s\n", drop);
	buffer_printf(&later, IP6 "frag frag-off 1 %s\n", drop);
	append(&later, &g->deny_fragments);
	buffer_printf(&later, "accept\n");
	chain = ruleset_share(w->table, "later", &later);
	buffer_printf(&of_6, IP6 "frag frag-off != 0 goto %s\n", chain);
	buffer_printf(&of_6, IP6 "frag nexthdr { " EXTENSIONS " } %s\n", drop);
	buffer_printf(&of_6, IP6 "icmpv6 type 133-137 %s\n", drop);
	buffer_printf(rules, IP4 "ip frag-off & 0x1fff != 0 goto %s\n", chain);
	buffer_printf(rules, IP6 "exthdr frag exists jump %s\n",
		      ruleset_share(w->table, "fragment", &of_6));
}

/* Passes what a link needs. Drops what is no IP, or is malformed. */
static const char *link_chain(const struct way *w)
{
	struct buffer rules = {0};

	buffer_printf(&rules, "meta l4proto 6-17 return\n");
	buffer_printf(&rules, "meta protocol { arp, " RARP " } accept\n");
	buffer_printf(&rules, IP6 "icmpv6 type { 2, 130-136, 143 } accept\n");
	buffer_printf(&rules, IP4 "icmp type destination-unreachable icmp code 4 accept\n");
	buffer_printf(&rules, "meta l4proto != 0 return\n%s\n", way_drop(w));
	return ruleset_share(w->table, "link", &rules);
}

/* Nearly all packets are whole TCP, or UDP other than DHCP. No rule for fragments, servers or the link matches these. */
static void skip_ordinary(const char *of_udp, const char *of_tcp, struct buffer *rules)
{
	buffer_printf(rules, "udp dport != 67-547 " IP4 "ip frag-off & 0x1fff == 0 %s\n", of_udp);
	buffer_printf(rules, "meta l4proto tcp " IP4 "ip frag-off & 0x1fff == 0 %s\n", of_tcp);
	buffer_printf(rules, IP6 "ip6 nexthdr udp udp dport != 67-547 %s\n", of_udp);
	buffer_printf(rules, IP6 "ip6 nexthdr tcp meta l4proto tcp %s\n", of_tcp);
}

/* The verdict that leads to step 3, and to the part of step 4 for TCP. The caller frees. */
static char *way_to_denials(const struct way *w, const struct group_rules *g)
{
	struct buffer rules = {0};

	append(&rules, &g->deny);
	if (g->allow.len)
		buffer_printf(&rules, "tcp flags & (ack | rst) != 0 accept\n");
	return rules.len ? hv_xasprintf("goto %s", ruleset_share(w->table, "deny", &rules))
			 : hv_xstrdup("return");
}

/* Steps 1 to 3 of a packet's way, as far as NICs share them. */
static void screen(const struct way *w, const struct group_rules *g, struct buffer *own)
{
	_cleanup_free_ char *denials = way_to_denials(w, g);
	struct buffer rules = {0};

	skip_ordinary(g->deny.len ? denials : "return", denials, &rules);
	judge_fragments(w, g, &rules);
	if (w->outgoing)
		render_service_guards(w, &rules);
	if (g->deny.len || g->allow.len)
		buffer_printf(&rules, "jump %s\n", link_chain(w));
	buffer_printf(&rules, "%s\n", denials);
	buffer_printf(own, "jump %s\n", ruleset_share(w->table, "screen", &rules));
}

/* The rest of step 4, and step 5. */
static const char *admission_chain(const struct way *w, const struct group_rules *g)
{
	struct buffer rules = {0}, others = {0}, dhcp = {0};

	buffer_printf(&others, IP4 "icmp type { 0, 3, 11, 12 } accept\n");
	buffer_printf(&others, IP6 "icmpv6 type { 1, 3, 4, 129 } accept\n");
	buffer_printf(&others, IP4 "meta l4proto 2 accept\n");
	buffer_printf(&rules, "meta l4proto != udp jump %s\n",
		      ruleset_share(w->table, "needless", &others));
	buffer_printf(&dhcp, IP4 "%s accept\n",
		      w->outgoing ? "udp sport 68 udp dport 67" : "udp sport 67 udp dport 68");
	/* Some servers of DHCPv6 answer from another port. */
	buffer_printf(&dhcp, IP6 "%s accept\n",
		      w->outgoing ? "udp sport 546 udp dport 547"
				  : "ip6 daddr fe80::/64 udp dport 546");
	buffer_printf(&rules, "udp dport 67-547 jump %s\n",
		      ruleset_share(w->table, "needless", &dhcp));
	append(&rules, &g->allow);
	return ruleset_share(w->table, "admit", &rules);
}

/* Accepts a UDP packet and remembers its flow. A flow is the other end, and the guest's port. */
static void pass_flows(const struct way *w, const char *nic, const char *lifetime, bool only_known,
		       struct buffer *rules)
{
	const char *key =
	    w->outgoing ? "daddr . udp dport . udp sport" : "saddr . udp sport . udp dport";

	for (int version = 4; version <= 6; version += 2) {
		_cleanup_free_ char *set = hv_xasprintf("%s_%d_%s", nic, version, lifetime);
		_cleanup_free_ char *type =
		    hv_xasprintf("type ipv%d_addr" FLOWS "%s", version, lifetime);
		const char *ip = version == 4 ? "ip" : "ip6";

		ruleset_add(w->table, OBJECT_SET, set, type, "");
		buffer_printf(rules, "meta protocol %s meta l4proto udp ", ip);
		if (only_known)
			buffer_printf(rules, "%s %s @%s ", ip, key, set);
		buffer_printf(rules, "update @%s { %s %s } accept\n", set, ip, key);
	}
}

static void remember_flows(const struct way *w, const char *nic, const char *served,
			   struct buffer *rules)
{
	buffer_printf(rules, "meta l4proto != udp accept\n");
	if (served)
		buffer_printf(rules, "jump %s\n", served);
	pass_flows(w, nic, LASTING, false, rules);
	buffer_printf(rules, "meta l4proto udp counter name %s_crowded counter name " CROWDED "\n",
		      nic);
	pass_flows(w, nic, BRIEF, false, rules);
	buffer_printf(rules, "meta l4proto udp counter name %s_unremembered\n", nic);
}

static void map_tap(const struct way *w, const char *map, const char *value)
{
	_cleanup_free_ char *key = hv_xasprintf("\"%s\"", w->port->tap);

	if (strcmp(ruleset_add(w->table, OBJECT_ELEMENT, map, key, value)->body, value) != 0)
		render_fault(w->r, hv_xasprintf("two NICs have the tap %s", w->port->tap));
}

static void add_way(const struct way *w, const char *nic, const struct group_rules *g,
		    const struct group_rules *back)
{
	const char *map = w->outgoing ? "sent" : "received";
	_cleanup_free_ char *chain = hv_xasprintf("%s_%s", nic, map);
	_cleanup_free_ char *verdict = hv_xasprintf("goto %s", chain);
	_cleanup_buffer_ struct buffer rules = {0};

	if (w->port->closed)
		buffer_printf(&rules, "%s\n", way_drop(w));
	if (w->outgoing)
		render_frame_guards(w, &rules);
	if (w->port->n_groups || (w->outgoing && w->port->nic->guards))
		screen(w, g, &rules);
	/* The order only saves work: a low port is mostly a server's, whose flows are not remembered. */
	if (g->serving && !back->allow.len)
		buffer_printf(&rules, "udp dport < " CLIENT_PORTS " jump %s\n", g->serving);
	if (g->allow.len) {
		pass_flows(w, nic, LASTING, true, &rules);
		pass_flows(w, nic, BRIEF, true, &rules);
		buffer_printf(&rules, "jump %s\n", admission_chain(w, g));
	}
	if (back->allow.len)
		remember_flows(w, nic, back->served, &rules);
	ruleset_add(w->table, OBJECT_CHAIN, chain, "", rules.len ? rules.data : "");
	map_tap(w, map, verdict);
}

static void add_counter(const struct way *w, const char *nic, const char *what, uint64_t *packets)
{
	_cleanup_free_ char *name = hv_xasprintf("%s_%s", nic, what);
	_cleanup_free_ char *quoted = hv_xasprintf("\"%s\"", name);

	ruleset_add(w->table, OBJECT_COUNTER, name, "", "")->packets = packets;
	if (ruleset_find(w->table, OBJECT_MAP, what))
		map_tap(w, what, quoted);
}

/* NICs with the same groups on one bridge share these rules. */
struct shared_rules {
	const Hv__FilterPort *first;
	struct group_rules incoming, outgoing;
};

static bool has_same_rules(const Hv__FilterPort *a, const Hv__FilterPort *b)
{
	return a->n_groups == b->n_groups && strcmp(a->bridge, b->bridge) == 0 &&
	       (!a->n_groups ||
		memcmp(a->groups, b->groups, a->n_groups * sizeof(*a->groups)) == 0);
}

/* `shared` ends with a zeroed item, and has room for one more. */
static void add_port(struct rendering *r, const Hv__FilterPolicy *policy,
		     const Hv__FilterPort *port, struct shared_rules *shared)
{
	const struct way in = {r, &r->tables[TABLE_BRIDGE], policy, port, false};
	const struct way out = {r, in.table, policy, port, true};
	/* Another NIC that gets the tap's name must not inherit flows. */
	_cleanup_free_ char *key = hv_xasprintf("%s %s", port->tap, port->nic->mac);
	_cleanup_free_ char *nic = object_name("nic", key);
	Hv__FilterPortCount *count = MESSAGE_NEW(filter_port_count);

	while (shared->first && !has_same_rules(shared->first, port))
		shared++;
	if (!shared->first)
		*shared = (struct shared_rules){port, render_groups(&in), render_groups(&out)};
	count->tap = hv_xstrdup(port->tap);
	count->mac = hv_xstrdup(port->nic->mac);
	MESSAGE_APPEND(r->counts, ports, count);
	add_counter(&in, nic, "dropped_in", &count->dropped_in);
	add_counter(&in, nic, "dropped_out", &count->dropped_out);
	add_counter(&in, nic, "guarded", &count->dropped_by_guard);
	add_counter(&in, nic, "unremembered", &count->unremembered);
	add_counter(&in, nic, "crowded", &count->crowded);
	if (port->nic->guards & GUARD_MAC && hv_name_valid(port->bridge) &&
	    !texts_have(r->guarded_bridges, r->n_guarded_bridges, port->bridge))
		MESSAGE_APPEND(r, guarded_bridges, hv_xstrdup(port->bridge));
	add_way(&in, nic, &shared->incoming, &shared->outgoing);
	add_way(&out, nic, &shared->outgoing, &shared->incoming);
}

static bool port_is_valid(const Hv__FilterPolicy *policy, const Hv__FilterPort *port)
{
	for (size_t i = 0; i < port->n_groups; i++)
		if (!policy || port->groups[i] >= policy->n_groups)
			return false;
	return port->nic && hv_name_valid(port->tap) && strlen(port->tap) < IFNAMSIZ;
}

static void add_drop(struct ruleset *table, const char *name, const char *tap)
{
	_cleanup_free_ char *rules = hv_xasprintf("counter name %s map @%s\ndrop\n", tap, name);

	ruleset_add(table, OBJECT_MAP, name, "type ifname : counter", "");
	ruleset_add(table, OBJECT_CHAIN, name, "", rules);
}

/*
 * Spares a filtered tap's packet the second table, which halves the cost. Without the owned table nothing
 * is marked, and the plain one judges. A packet that somebody else has marked is judged by both.
 */
static void judge_once(const char *tap, struct buffer *rules)
{
	buffer_printf(rules,
		      ONLY_OWNED "%s \"" FIREWALL_TAP_PREFIX "*\" meta mark 0 meta mark set " JUDGED
				 "\n",
		      tap);
	buffer_printf(rules, ONLY_PLAIN "meta mark " JUDGED " meta mark set 0 accept\n");
}

static void add_filter(struct rendering *r, const Hv__FilterPlan *plan, struct buffer *from_ports)
{
	struct ruleset *table = &r->tables[TABLE_BRIDGE];
	_cleanup_buffer_ struct buffer to_ports = {0};
	_cleanup_free_ struct shared_rules *shared = hv_xcalloc(plan->n_ports + 1, sizeof(*shared));

	ruleset_add(table, OBJECT_COUNTER, CROWDED, "", "")->packets = r->crowded;
	add_drop(table, "dropped_in", "oifname");
	add_drop(table, "dropped_out", "iifname");
	add_drop(table, "guarded", "iifname");
	ruleset_add(table, OBJECT_MAP, "sent", "type ifname : verdict", "");
	ruleset_add(table, OBJECT_MAP, "received", "type ifname : verdict", "");
	buffer_printf(from_ports,
		      "iifname vmap @sent\niifname \"" FIREWALL_TAP_PREFIX "*\" drop\n");
	judge_once("oifname", &to_ports);
	buffer_printf(&to_ports,
		      "oifname vmap @received\noifname \"" FIREWALL_TAP_PREFIX "*\" drop\n");
	ruleset_add(table, OBJECT_CHAIN, "to_port", "postrouting", to_ports.data);
	for (size_t i = 0; i < plan->n_ports; i++)
		if (port_is_valid(plan->policy, plan->ports[i]))
			add_port(r, plan->policy, plan->ports[i], shared);
		else
			render_fault(r, hv_xasprintf("the tap '%.64s' cannot be filtered",
						     plan->ports[i]->tap));
	for (struct shared_rules *one = shared; one->first; one++) {
		group_rules_done(&one->incoming);
		group_rules_done(&one->outgoing);
	}
}

struct rendering render_plan(const Hv__FilterPlan *plan)
{
	struct rendering r = {.counts = MESSAGE_NEW(filter_counts),
			      .crowded = hv_xcalloc(1, sizeof(uint64_t))};
	const bool filters = plan->filters || plan->n_ports;
	_cleanup_buffer_ struct buffer from_ports = {0};

	if (filters)
		judge_once("iifname", &from_ports);
	if (plan->n_tunnel_hosts)
		render_tunnel(&r, plan, &from_ports);
	if (filters)
		add_filter(&r, plan, &from_ports);
	if (plan->guards_servers)
		render_servers(&r);
	if (!from_ports.len)
		return r;
	ruleset_add(&r.tables[TABLE_BRIDGE], OBJECT_CHAIN, "from_port", "prerouting",
		    from_ports.data);
	/* A frame for LLDP's address skips the bridge's hooks, and would bring any IP packet to the host. */
	ruleset_add(
	    &r.tables[TABLE_INET], OBJECT_CHAIN, "past_bridge", "input",
	    "meta pkttype multicast meta iifkind \"tun\" ether daddr 01:80:c2:00:00:00/44 drop\n");
	return r;
}

void rendering_done(struct rendering *r)
{
	for (int i = 0; i < TABLE_FAMILIES; i++)
		ruleset_done(&r->tables[i]);
	message_freep(&r->counts);
	while (r->n_guarded_bridges)
		free(r->guarded_bridges[--r->n_guarded_bridges]);
	free(r->guarded_bridges);
	free(r->crowded);
	free(r->fault);
	*r = (struct rendering){0};
}
