/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules of a NIC's groups. They avoid anonymous sets, which are slow to load. */
#include "hypervisor/firewall/keeper/render.h"

#include "proto/message.h"

#define CHOICES_MAX FIREWALL_RANGES_MAX

/* A packet matches a part of a rule if it matches one of these. */
struct choices {
	struct choice {
		int version; /* of IP; 0: both */
		char text[96];
	} at[CHOICES_MAX];
	size_t count;
};

static _printf_(3, 4) void choose(struct choices *c, int version, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->at[c->count].text, sizeof(c->at->text), fmt, ap);
	va_end(ap);
	c->at[c->count++].version = version;
}

static struct choices services_of(const struct firewall_rule *rule)
{
	struct choices c = {0};

	if (rule->protocol == PROTOCOL_ANY) {
		choose(&c, 0, " ");
	} else if (rule->protocol == PROTOCOL_ICMP) {
		choose(&c, 4, "meta l4proto 1");
		choose(&c, 6, "meta l4proto 58");
	} else if (rule->protocol == PROTOCOL_PING) {
		choose(&c, 4, "icmp type echo-request");
		choose(&c, 6, "icmpv6 type echo-request");
	} else if (!rule->n_ports) {
		choose(&c, 0, "meta l4proto %u", rule->protocol);
	}
	for (const struct port_range *p = rule->ports; p < rule->ports + rule->n_ports; p++)
		if (p->first == p->last)
			choose(&c, 0, "th dport %u meta l4proto %u", p->first, rule->protocol);
		else
			choose(&c, 0, "th dport %u-%u meta l4proto %u", p->first, p->last,
			       rule->protocol);
	return c;
}

static struct choices peers_of(const struct way *w, const char *group,
			       const struct firewall_rule *rule)
{
	_cleanup_free_ char *name = firewall_peer_name(group, rule);
	const Hv__FilterPeer *peer = name ? firewall_peer(w->policy, name) : NULL;
	const char *field = w->outgoing ? "daddr" : "saddr";
	const char *sets = peer ? render_peer(w, peer) : NULL;
	struct choices c = {0};

	if (rule->peer == PEER_ANY) {
		choose(&c, 0, " ");
	} else if (rule->peer == PEER_SUBNET) {
		const struct subnet_text s = subnet_text(&rule->subnet, rule->prefix);

		choose(&c, s.is_6 ? 6 : 4, "%s %s %s", s.is_6 ? "ip6" : "ip", field, s.text);
	} else if (peer) {
		choose(&c, 0, "ether %s @%s", field, sets);
	}
	if (peer && peer->n_addresses) {
		choose(&c, 4, "ip %s @%s_4", field, sets);
		choose(&c, 6, "ip6 %s @%s_6", field, sets);
	}
	return c;
}

static const char *counter_of(const struct way *w, const char *group, bool deny, const char *text)
{
	_cleanup_free_ char *key = hv_xasprintf("%s %s", group, text);
	_cleanup_free_ char *name = object_name(deny ? "denied" : "allowed", key);
	struct object *counter = ruleset_add(w->table, OBJECT_COUNTER, name, "", "");
	Hv__FilterRuleCount *count;

	if (counter->packets)
		return counter->name;
	count = MESSAGE_NEW(filter_rule_count);
	count->group = hv_xstrdup(group);
	count->deny = deny;
	count->rule = hv_xstrdup(text);
	counter->packets = &count->packets;
	MESSAGE_APPEND(w->r->counts, rules, count);
	return counter->name;
}

static void write_rule(const struct way *w, const char *group, const struct firewall_rule *rule,
		       const char *action, struct buffer *out)
{
	static const char *const versions[] = {[0] = "", [4] = IP4, [6] = IP6};
	const struct choices services = services_of(rule), peers = peers_of(w, group, rule);

	for (const struct choice *s = services.at; s < services.at + services.count; s++)
		for (const struct choice *p = peers.at; p < peers.at + peers.count; p++)
			if (!s->version || !p->version || s->version == p->version)
				buffer_printf(out, "%s%s %s %s\n",
					      versions[s->version | p->version], s->text, p->text,
					      action);
}

/* Returns whether the group has an allowing rule in this direction. */
static bool write_group(const struct way *w, const Hv__FilterGroup *g, struct group_rules *out,
			struct buffer *allowing)
{
	bool allows = false;

	for (size_t i = 0; i < g->n_deny + g->n_allow && !w->r->fault; i++) {
		const bool deny = i < g->n_deny;
		const char *text = deny ? g->deny[i] : g->allow[i - g->n_deny];
		_cleanup_free_ char *action = NULL;
		struct firewall_rule rule;

		render_fault(w->r, firewall_rule_read(text, &rule));
		if (w->r->fault || rule.outgoing != w->outgoing)
			continue;
		action = hv_xasprintf("counter name %s %s", counter_of(w, g->name, deny, text),
				      deny ? way_drop(w) : "return");
		write_rule(w, g->name, &rule, action, deny ? &out->deny : allowing);
		if (deny && !rule.n_ports && rule.protocol != PROTOCOL_PING)
			write_rule(w, g->name, &rule, action, &out->deny_fragments);
		allows |= !deny;
	}
	return allows;
}

struct group_rules render_groups(const struct way *w)
{
	struct group_rules out = {0};

	for (int of_project = 0; of_project <= 1; of_project++) {
		struct buffer allowing = {0};
		bool needs_rule = false;

		for (size_t i = 0; i < w->port->n_groups; i++) {
			const Hv__FilterGroup *g = w->policy->groups[w->port->groups[i]];

			if ((strchr(g->name, ':') != NULL) == of_project)
				needs_rule |= write_group(w, g, &out, &allowing) || !w->outgoing;
		}
		if (!needs_rule)
			continue;
		buffer_printf(&allowing, "%s\n", way_drop(w));
		buffer_printf(&out.allow, "jump %s\n", ruleset_share(w->table, "allow", &allowing));
	}
	return out;
}

void group_rules_done(struct group_rules *g)
{
	buffer_done(&g->deny);
	buffer_done(&g->deny_fragments);
	buffer_done(&g->allow);
}
