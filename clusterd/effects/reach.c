/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/effects/reach.h"

#include <netinet/in.h>
#include <string.h>

#define PORTS 65536
#define NEARLY_ALL_PORTS 60000 /* as in tcp/1-24,26-65535 */
#define RANGES_TOLD 8

enum { TCP_AT = 0, UDP_AT = PORTS, PROTOCOLS_AT = 2 * PORTS, PING_AT = PROTOCOLS_AT + 256 };
#define UNNAMED_AT (PING_AT + 1) /* only "any" has this bit */

/* ---- sets */

static bool has(const struct traffic *t, size_t bit)
{
	return t->bits[bit / 64] >> bit % 64 & 1;
}

static void add_range(struct traffic *t, size_t first, size_t last)
{
	for (size_t bit = first; bit <= last; bit++) {
		if (bit % 64 == 0 && bit + 63 <= last) {
			t->bits[bit / 64] = UINT64_MAX;
			bit += 63;
		} else {
			t->bits[bit / 64] |= UINT64_C(1) << bit % 64;
		}
	}
}

static void add_rule(struct traffic *t, const struct firewall_rule *r)
{
	const size_t at = r->protocol == IPPROTO_TCP ? TCP_AT : UDP_AT;
	const bool icmp = r->protocol == PROTOCOL_ICMP || r->protocol == IPPROTO_ICMP ||
			  r->protocol == IPPROTO_ICMPV6;

	if (r->protocol == PROTOCOL_ANY) {
		add_range(t, 0, TRAFFIC_BITS - 1);
	} else if (r->protocol == IPPROTO_TCP || r->protocol == IPPROTO_UDP) {
		for (size_t i = 0; i < r->n_ports; i++)
			add_range(t, at + r->ports[i].first, at + r->ports[i].last);
		if (!r->n_ports)
			add_range(t, at, at + PORTS - 1);
	} else if (r->protocol != PROTOCOL_PING) {
		const size_t number = icmp ? IPPROTO_ICMP : r->protocol;

		add_range(t, PROTOCOLS_AT + number, PROTOCOLS_AT + number);
	}
	if (icmp || r->protocol == PROTOCOL_PING)
		add_range(t, PING_AT, PING_AT);
}

bool traffic_is_empty(const struct traffic *t)
{
	static const struct traffic none;

	return memcmp(t, &none, sizeof(none)) == 0;
}

static size_t port_count(const struct traffic *t, size_t at)
{
	size_t count = 0;

	for (size_t i = at / 64; i < (at + PORTS) / 64; i++)
		count += (size_t)__builtin_popcountll(t->bits[i]);
	return count;
}

bool traffic_is_wide(const struct traffic *t)
{
	return port_count(t, TCP_AT) >= NEARLY_ALL_PORTS ||
	       port_count(t, UDP_AT) >= NEARLY_ALL_PORTS;
}

void traffic_subtract(struct traffic *t, const struct traffic *other)
{
	for (size_t i = 0; i < ARRAY_SIZE(t->bits); i++)
		t->bits[i] &= ~other->bits[i];
}

void traffic_invert(struct traffic *t)
{
	for (size_t i = 0; i < ARRAY_SIZE(t->bits); i++)
		t->bits[i] = ~t->bits[i];
}

/* ---- words */

static void put_ports(struct buffer *text, const struct traffic *t, const char *name, size_t at)
{
	const size_t count = port_count(t, at);
	size_t ranges = 0;

	if (!count)
		return;
	buffer_join(text, ", ", count == PORTS ? "all of %s" : "%s", name);
	for (size_t port = 1; count < PORTS && port < PORTS && ranges <= RANGES_TOLD; port++) {
		const size_t first = port;

		if (!has(t, at + port))
			continue;
		while (port + 1 < PORTS && has(t, at + port + 1))
			port++;
		if (ranges++ == RANGES_TOLD)
			buffer_printf(text, " and more");
		else
			buffer_printf(text, "%c%zu", ranges == 1 ? '/' : ',', first);
		if (ranges <= RANGES_TOLD && port > first)
			buffer_printf(text, "-%zu", port);
	}
}

static void put_listed(struct buffer *text, const struct traffic *t)
{
	put_ports(text, t, "tcp", TCP_AT);
	put_ports(text, t, "udp", UDP_AT);
	for (unsigned number = 0; number < 256; number++) {
		const char *name =
		    firewall_protocol_name(number == IPPROTO_ICMP ? PROTOCOL_ICMP : number);

		if (has(t, PROTOCOLS_AT + number) && name)
			buffer_join(text, ", ", "%s", name);
		else if (has(t, PROTOCOLS_AT + number))
			buffer_join(text, ", ", "ip/%u", number);
	}
	if (has(t, PING_AT) && !has(t, PROTOCOLS_AT + IPPROTO_ICMP))
		buffer_join(text, ", ", "ping");
}

char *traffic_text(const struct traffic *t)
{
	_cleanup_buffer_ struct buffer list = {0};
	struct traffic listed = *t;

	if (has(t, UNNAMED_AT))
		traffic_invert(&listed);
	put_listed(&list, &listed);
	if (!has(t, UNNAMED_AT))
		return buffer_take(&list);
	return list.len ? hv_xasprintf("all traffic but %s", list.data) : hv_xstrdup("all traffic");
}

/* ---- rules */

static void add_rules(struct vm_rules *rules, const struct firewall_group *g)
{
	const bool of_project = !firewall_belongs_to(g->name, NULL);

	rules->has_groups[of_project] = true;
	rules->at =
	    hv_xrealloc(rules->at, rules->count + g->n_allow + g->n_deny + 1, sizeof(*rules->at));
	for (size_t i = 0; i < g->n_allow + g->n_deny; i++) {
		struct vm_rule *r = &rules->at[rules->count];
		_cleanup_free_ char *fault = firewall_rule_read(
		    i < g->n_allow ? g->allow[i] : g->deny[i - g->n_allow], &r->rule);

		if (fault)
			continue;
		r->peer = firewall_peer_name(g->name, &r->rule);
		r->denies = i >= g->n_allow;
		r->of_project = of_project;
		rules->count++;
	}
}

struct vm_rules vm_rules_of(const struct cluster *c, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	struct vm_rules rules = {0};

	for (size_t i = 0; i < groups.count; i++)
		if (firewall_lacks(c, vm, groups.at[i]))
			rules.closed = true;
		else
			add_rules(&rules, cluster_firewall_group(c, groups.at[i]));
	return rules;
}

void vm_rules_done(struct vm_rules *rules)
{
	for (size_t i = 0; i < rules->count; i++)
		free(rules->at[i].peer);
	free(rules->at);
}

static bool network_has(const struct firewall_rule *wide, const struct firewall_rule *narrow)
{
	return wide->subnet.family == narrow->subnet.family && wide->prefix <= narrow->prefix &&
	       (!wide->prefix || ip_same_prefix(&wide->subnet, &narrow->subnet, wide->prefix));
}

enum match { FOR_NONE, FOR_SOME, FOR_THESE, FOR_ALL };

/* FOR_SOME: a peer may be in the rule's class and in this one, such as a tagged VM in a network. */
static enum match match_of(const struct vm_rule *r, const struct peers *peers)
{
	if (r->rule.peer == PEER_ANY)
		return FOR_ALL;
	if (r->peer ? name_list_has(&peers->names, r->peer)
		    : peers->network && network_has(&r->rule, peers->network))
		return FOR_THESE;
	return !r->peer && peers->network ? FOR_NONE : FOR_SOME;
}

/* The allowing rules of the administrators, or of the project. */
struct side {
	struct traffic sure, named, possible;
};

static void read_side(const struct vm_rules *rules, bool outgoing, const struct peers *peers,
		      bool of_project, struct side *ret)
{
	bool needs_rule = !outgoing && rules->has_groups[of_project];

	memset(ret, 0, sizeof(*ret));
	for (const struct vm_rule *r = rules->at; r < rules->at + rules->count; r++) {
		const enum match match = match_of(r, peers);

		if (r->denies || r->of_project != of_project || r->rule.outgoing != outgoing)
			continue;
		needs_rule = true;
		if (match >= FOR_SOME)
			add_rule(&ret->possible, &r->rule);
		if (match >= FOR_THESE)
			add_rule(&ret->sure, &r->rule);
		if (match == FOR_THESE)
			add_rule(&ret->named, &r->rule);
	}
	if (needs_rule)
		return;
	traffic_invert(&ret->sure);
	traffic_invert(&ret->possible);
}

/* A connection must pass both sides. Where they name different peers, some peer may be both. */
void reach_of(const struct vm_rules *rules, bool outgoing, const struct peers *peers,
	      struct traffic *ret)
{
	_cleanup_free_ struct side *sides = hv_xcalloc(2, sizeof(*sides));
	const struct side *a = &sides[0], *b = &sides[1];
	struct traffic denied = {0};

	read_side(rules, outgoing, peers, false, &sides[0]);
	read_side(rules, outgoing, peers, true, &sides[1]);
	for (size_t i = 0; i < ARRAY_SIZE(ret->bits); i++)
		ret->bits[i] = (a->sure.bits[i] & b->sure.bits[i]) |
			       (a->named.bits[i] & b->possible.bits[i]) |
			       (a->possible.bits[i] & b->named.bits[i]);
	for (const struct vm_rule *r = rules->at; r < rules->at + rules->count; r++)
		if (r->denies && r->rule.outgoing == outgoing && match_of(r, peers) >= FOR_THESE)
			add_rule(&denied, &r->rule);
	if (rules->closed)
		add_range(&denied, 0, TRAFFIC_BITS - 1);
	traffic_subtract(ret, &denied);
}
