/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/effects/reach.h"

#include "proto/firewall_judge.h"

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

static void add_ports(struct traffic *t, const struct firewall_rule *r, unsigned protocol,
		      size_t at)
{
	if (!firewall_rule_has_protocol(r, protocol))
		return;
	for (size_t i = 0; i < r->n_ports; i++)
		add_range(t, at + r->ports[i].first, at + r->ports[i].last);
	if (!r->n_ports)
		add_range(t, at, at + PORTS - 1);
}

static void add_rule(struct traffic *t, const struct firewall_rule *r)
{
	const bool icmp = r->protocol == PROTOCOL_ICMP || r->protocol == IPPROTO_ICMP ||
			  r->protocol == IPPROTO_ICMPV6;

	if (r->protocol == PROTOCOL_ANY) {
		add_range(t, 0, TRAFFIC_BITS - 1);
	} else if (firewall_rule_has_protocol(r, IPPROTO_TCP) ||
		   firewall_rule_has_protocol(r, IPPROTO_UDP)) {
		add_ports(t, r, IPPROTO_TCP, TCP_AT);
		add_ports(t, r, IPPROTO_UDP, UDP_AT);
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

void traffic_add(struct traffic *t, const struct traffic *other)
{
	for (size_t i = 0; i < ARRAY_SIZE(t->bits); i++)
		t->bits[i] |= other->bits[i];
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
	bool allows_outgoing = false;

	rules->at = hv_xrealloc(rules->at, rules->count + RULE_COUNT(g) + 1, sizeof(*rules->at));
	for (enum firewall_action k = 0; k < RULE_ACTIONS; k++) {
		for (size_t i = 0; i < RULES_OF(g, k).count; i++) {
			struct vm_rule r = {.action = k, .group = g, .of_project = of_project};
			_cleanup_free_ char *fault =
			    firewall_rule_read(RULES_OF(g, k).at[i], &r.rule);

			if (fault)
				continue;
			r.text = RULES_OF(g, k).at[i];
			r.peer = firewall_peer_name(g->name, &r.rule);
			allows_outgoing |= k == RULE_ALLOW && r.rule.outgoing;
			rules->at[rules->count++] = r;
		}
	}
	rules->closes[of_project][false] |= firewall_default_closes(g->incoming, false, false);
	rules->closes[of_project][true] |=
	    firewall_default_closes(g->outgoing, true, allows_outgoing);
}

struct vm_rules vm_rules_of(const struct cluster *c, const struct vm *vm, const char *network)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	struct vm_rules rules = {.c = c};

	for (size_t i = 0; i < groups.count; i++) {
		const struct firewall_group *g = cluster_firewall_group(c, groups.at[i]);

		if (firewall_lacks(c, vm, groups.at[i]))
			rules.closed = true;
		else if (firewall_is_for_network(c, g, network))
			add_rules(&rules, g);
	}
	return rules;
}

bool vm_rules_equal(const struct vm_rules *a, const struct vm_rules *b)
{
	if (a->count != b->count || a->closed != b->closed ||
	    memcmp(a->closes, b->closes, sizeof(a->closes)) != 0)
		return false;
	for (size_t i = 0; i < a->count; i++)
		if (a->at[i].action != b->at[i].action ||
		    strcmp(a->at[i].text, b->at[i].text) != 0 ||
		    strcmp(a->at[i].group->name, b->at[i].group->name) != 0)
			return false;
	return true;
}

static void add_connections(struct traffic *t, const struct vm_rule *r, bool outgoing)
{
	struct firewall_rule whole = r->rule;

	if (r->rule.outgoing != outgoing) /* no answer to any port arrives */
		whole.n_ports = 0;
	add_rule(t, &whole);
}

bool vm_rules_meet(const struct vm_rule *a, const struct vm_rule *b, bool outgoing)
{
	struct traffic one = {0}, other = {0};

	add_connections(&one, a, outgoing);
	add_connections(&other, b, outgoing);
	for (size_t i = 0; i < ARRAY_SIZE(one.bits); i++)
		if (one.bits[i] & other.bits[i])
			return true;
	return false;
}

bool vm_rule_concerns(const struct vm_rule *r, bool outgoing)
{
	return r->rule.outgoing == outgoing ||
	       (r->action == RULE_DENY && r->rule.protocol != PROTOCOL_PING &&
		firewall_rule_has_port(&r->rule, FIREWALL_CLIENT_PORT));
}

void vm_rules_done(struct vm_rules *rules)
{
	for (size_t i = 0; i < rules->count; i++)
		free(rules->at[i].peer);
	free(rules->at);
}

bool rule_has_addresses_of(const struct firewall_rule *wide, const struct firewall_rule *narrow)
{
	return ip_is_within(&narrow->first, &wide->first, &wide->last) &&
	       ip_is_within(&narrow->last, &wide->first, &wide->last);
}

/* Takes `project`, which may be NULL. */
static void add_project(struct name_list *projects, char *project)
{
	if (project)
		name_list_add(projects, project);
	free(project);
}

bool names_of_class(const struct cluster *c, const struct vm_rule *const *rules, size_t count,
		    struct name_list *ret)
{
	_cleanup_name_list_ struct name_list tags = {0}, projects = {0}, named = {0}, groups = {0};
	_cleanup_free_ char *tag_text = NULL, *named_text = NULL;
	struct vm member;

	for (size_t i = 0; i < count; i++) {
		const struct firewall_rule *r = &rules[i]->rule;

		if (rules[i]->peer)
			add_project(&projects, firewall_group_project(rules[i]->group->name));
		if (r->peer == PEER_GROUP)
			add_project(&projects, firewall_group_project(r->name));
		if (rules[i]->peer && r->peer != PEER_VM)
			name_list_add(r->peer == PEER_TAG     ? &tags
				      : r->peer == PEER_GROUP ? &named
							      : &projects,
				      r->name);
	}
	tag_text = name_list_text(&tags);
	named_text = name_list_text(&named);
	member = (struct vm){.tags = tag_text,
			     .project = projects.count ? projects.at[0] : NULL,
			     .firewall.groups = named_text};
	groups = firewall_groups_of(c, &member);
	*ret = firewall_keys_of(&member, &groups);
	for (size_t i = 0; i < count; i++)
		if (rules[i]->peer)
			name_list_add(ret, rules[i]->peer);
	return projects.count < 2;
}

static bool matches(const struct vm_rules *rules, const struct vm_rule *r,
		    const struct peers *peers)
{
	if (peers->matches)
		return peers->matches[r - rules->at] == 'y';
	if (r->peer)
		return name_list_has(&peers->names, r->peer);
	return r->rule.peer == PEER_ANY ||
	       (peers->network && rule_has_addresses_of(&r->rule, peers->network));
}

/* Adds what the administrators' groups, or the project's, close and do not allow. */
static void add_unallowed(const struct vm_rules *rules, bool outgoing, const struct peers *peers,
			  bool of_project, struct traffic *denied)
{
	struct traffic allowed = {0};

	if (!rules->closes[of_project][outgoing])
		return;
	for (const struct vm_rule *r = rules->at; r < rules->at + rules->count; r++)
		if (r->action == RULE_ALLOW && r->of_project == of_project &&
		    r->rule.outgoing == outgoing && matches(rules, r, peers))
			add_rule(&allowed, &r->rule);
	traffic_invert(&allowed);
	traffic_add(denied, &allowed);
}

static void add_ban(const struct vm_rules *rules, const struct vm_rule *ban, bool outgoing,
		    const struct peers *peers, struct traffic *denied)
{
	struct traffic banned = {0}, excepted = {0};

	add_connections(&banned, ban, outgoing);
	for (const struct vm_rule *r = rules->at; r < rules->at + rules->count; r++)
		if (ban->action == RULE_BLOCK && r->action == RULE_EXCEPT &&
		    r->group == ban->group && r->rule.outgoing == outgoing &&
		    matches(rules, r, peers))
			add_rule(&excepted, &r->rule);
	for (size_t i = 0; i < ARRAY_SIZE(denied->bits); i++)
		denied->bits[i] |= banned.bits[i] & ~excepted.bits[i];
}

void reach_of(const struct vm_rules *rules, bool outgoing, const struct peers *peers,
	      struct traffic *ret)
{
	memset(ret, 0, sizeof(*ret));
	if (rules->closed)
		return;
	add_unallowed(rules, outgoing, peers, false, ret);
	add_unallowed(rules, outgoing, peers, true, ret);
	for (const struct vm_rule *r = rules->at; r < rules->at + rules->count; r++)
		if ((r->action == RULE_DENY || r->action == RULE_BLOCK) &&
		    vm_rule_concerns(r, outgoing) && matches(rules, r, peers))
			add_ban(rules, r, outgoing, peers, ret);
	traffic_invert(ret);
}
