/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules of a NIC's groups. They avoid anonymous sets, which are slow to load. */
#include "hypervisor/firewall/keeper/render.h"

#include "proto/message.h"

#include <netinet/in.h>

#define PIECE_RULES 2 /* at least, in a piece of the ports */
#define PIECES_MAX 8

static const char *counter_of(const struct way *w, const char *group, enum firewall_action action,
			      const char *text)
{
	_cleanup_free_ char *key = hv_xasprintf("%s %s", group, text);
	_cleanup_free_ char *name = object_name(firewall_action_word(action), key);
	struct object *counter = ruleset_add(w->table, OBJECT_COUNTER, name, "", "");
	Hv__FilterRuleCount *count;

	if (counter->packets)
		return counter->name;
	count = MESSAGE_NEW(filter_rule_count);
	count->group = hv_xstrdup(group);
	count->deny = action == RULE_DENY;
	count->action = hv_xstrdup(firewall_action_word(action));
	count->rule = hv_xstrdup(text);
	counter->packets = &count->packets;
	MESSAGE_APPEND(w->r->counts, rules, count);
	return counter->name;
}

struct writing {
	enum firewall_action action;
	const char *verdict;
	struct buffer *out, *fragments; /* either may be NULL */
	bool reversed, uncounted;	/* the first as in struct match */
	const struct port_range *udp; /* only the rules for UDP to some of these ports; NULL: all */
	bool skips_udp;		      /* leaves out the rules that are for UDP alone */
};

static bool has_udp_port_in(const struct firewall_rule *rule, struct port_range range)
{
	if (!firewall_rule_has_protocol(rule, IPPROTO_UDP))
		return false;
	for (size_t i = 0; i < rule->n_ports; i++)
		if (rule->ports[i].first <= range.last && rule->ports[i].last >= range.first)
			return true;
	return !rule->n_ports;
}

/* Returns whether the group has such a rule in this direction. */
static bool write_rules(const struct way *w, const Hv__FilterGroup *g, struct writing to)
{
	const struct rule_texts rules = RULES_OF(g, to.action);
	bool has_any = false;

	for (size_t i = 0; i < rules.count && !w->r->fault; i++) {
		_cleanup_free_ char *counted = NULL;
		struct firewall_rule rule;
		const struct match match = {g->name, &rule,
					    to.action == RULE_DENY || to.action == RULE_BLOCK,
					    to.reversed, to.udp || to.reversed};

		render_fault(w->r, firewall_rule_read(rules.at[i], &rule));
		if (w->r->fault || rule.outgoing != w->outgoing)
			continue;
		has_any = true;
		if (!to.out || (to.udp && !has_udp_port_in(&rule, *to.udp)) ||
		    (to.skips_udp && rule.protocol == IPPROTO_UDP))
			continue;
		if (to.uncounted) {
			render_match(w, &match, to.verdict, to.out);
			continue;
		}
		counted = hv_xasprintf("counter name %s %s",
				       counter_of(w, g->name, to.action, rules.at[i]), to.verdict);
		render_match(w, &match, counted, to.out);
		if (to.fragments && !rule.n_ports && rule.protocol != PROTOCOL_PING)
			render_match(w, &match, counted, to.fragments);
	}
	return has_any;
}

/* NULL: the n-th group is of the other side. */
static const Hv__FilterGroup *group_at(const struct way *w, size_t n, bool of_project)
{
	const Hv__FilterGroup *g = w->policy->groups[w->port->groups[n]];

	return (strchr(g->name, ':') != NULL) == of_project ? g : NULL;
}

/* Returns whether this side needs a rule for each connection. */
static bool write_allowing(const struct way *w, bool of_project, struct writing to)
{
	bool closes = false;

	for (size_t i = 0; i < w->port->n_groups; i++) {
		const Hv__FilterGroup *g = group_at(w, i, of_project);

		if (g)
			closes |= firewall_default_closes(w->outgoing ? g->outgoing : g->incoming,
							  w->outgoing, write_rules(w, g, to));
	}
	return closes;
}

/* ---- Allowed UDP flows are not remembered, so each of their packets meets the rules. It meets only those near its port. */

/* The ports are cut into pieces with about as many rules each. Piece i begins at first[i]. */
struct pieces {
	unsigned first[PIECES_MAX + 1];
	size_t count; /* 0: no rule is for UDP */
};

static int ascending(const void *a, const void *b)
{
	return *(const uint16_t *)a - *(const uint16_t *)b;
}

static struct pieces pieces_of(const struct way *w, bool of_project)
{
	_cleanup_free_ uint16_t *ports = NULL;
	struct pieces p = {.count = 1};
	size_t count = 0, without_ports = 0, step;

	for (size_t i = 0; i < w->port->n_groups; i++) {
		const Hv__FilterGroup *g = group_at(w, i, of_project);

		for (size_t k = 0; g && k < g->n_allow; k++) {
			struct firewall_rule rule;
			_cleanup_free_ char *fault = firewall_rule_read(g->allow[k], &rule);

			if (fault || rule.outgoing != w->outgoing ||
			    !firewall_rule_has_protocol(&rule, IPPROTO_UDP))
				continue;
			ports = hv_xrealloc(ports, count + 1, sizeof(*ports));
			ports[count++] = rule.n_ports ? rule.ports[0].first : 0;
			without_ports += !rule.n_ports;
		}
	}
	if (!count)
		return (struct pieces){0};
	qsort(ports, count, sizeof(*ports), ascending);
	/* Each piece repeats the rules without ports. */
	step = (count + PIECES_MAX - 1) / PIECES_MAX;
	step = without_ports + (step > PIECE_RULES ? step : PIECE_RULES);
	for (size_t i = step; i < count; i += step)
		if (ports[i] > p.first[p.count - 1])
			p.first[p.count++] = ports[i];
	p.first[p.count] = UINT16_MAX + 1;
	return p;
}

/* `otherwise` is the verdict if no rule matches. False: this side has no rule for UDP, and nothing is written. */
static bool write_udp(const struct way *w, bool of_project, struct writing to,
		      const char *otherwise)
{
	const struct pieces p = pieces_of(w, of_project);

	for (size_t i = 0; i < p.count; i++) {
		const struct port_range range = {(uint16_t)p.first[i],
						 (uint16_t)(p.first[i + 1] - 1)};
		const bool is_last = i + 1 == p.count;
		struct buffer rules = {0};
		struct writing piece = to;

		piece.udp = &range;
		piece.out = is_last ? to.out : &rules;
		write_allowing(w, of_project, piece);
		buffer_printf(piece.out, "%s\n", otherwise);
		if (!is_last)
			buffer_printf(to.out, "th %s <= %u goto %s\n",
				      to.reversed ? "sport" : "dport", range.last,
				      ruleset_share(w->table, "ports", &rules));
	}
	return p.count;
}

/* ---- the chains */

static bool needs_rule(const struct way *w, bool of_project)
{
	return write_allowing(w, of_project, (struct writing){.action = RULE_ALLOW});
}

static void write_bans(const struct way *w, const Hv__FilterGroup *g, struct group_rules *out)
{
	_cleanup_buffer_ struct buffer blocks = {0};

	write_rules(w, g,
		    (struct writing){RULE_DENY, way_drop(w), &out->deny,
				     .fragments = &out->deny_fragments});
	write_rules(w, g, (struct writing){RULE_EXCEPT, "return", .out = &blocks});
	if (write_rules(w, g, (struct writing){RULE_BLOCK, way_drop(w), .out = &blocks}))
		buffer_printf(&out->allow, "jump %s\n", ruleset_share(w->table, "block", &blocks));
}

/*
 * The chain accepts a UDP packet that the groups allow; `reversed`: one of the other direction, whose answer they allow.
 * The rules are written last one first. Exceptions are left out, so their packets take the usual way. NULL: it would accept none.
 */
static const char *accepting_chain(const struct way *w, bool reversed)
{
	_cleanup_free_ char *next = hv_xstrdup("accept");
	const char *served = NULL;
	_cleanup_buffer_ struct buffer first = {0};

	for (int of_project = 1; of_project >= 0; of_project--) {
		_cleanup_buffer_ struct buffer rules = {0};

		if (!needs_rule(w, of_project))
			continue;
		if (!write_udp(w, of_project,
			       (struct writing){RULE_ALLOW, next, &rules, .reversed = reversed,
						.uncounted = reversed},
			       "return"))
			return NULL;
		free(next);
		served = ruleset_share(w->table, "served", &rules);
		next = hv_xasprintf("goto %s", served);
	}
	for (size_t i = 0; i < w->port->n_groups; i++)
		write_rules(w, w->policy->groups[w->port->groups[i]],
			    (struct writing){RULE_BLOCK, "return", &first, .reversed = reversed,
					     .uncounted = true});
	if (!first.len && served)
		return served;
	buffer_printf(&first, "%s\n", next);
	return ruleset_share(w->table, "served", &first);
}

struct group_rules render_groups(const struct way *w)
{
	struct group_rules out = {0};

	for (int of_project = 0; of_project <= 1; of_project++)
		for (size_t i = 0; i < w->port->n_groups; i++)
			if (group_at(w, i, of_project))
				write_bans(w, group_at(w, i, of_project), &out);
	for (int of_project = 0; of_project <= 1; of_project++) {
		_cleanup_buffer_ struct buffer allowing = {0}, of_udp = {0};

		if (needs_rule(w, of_project) &&
		    write_udp(w, of_project, (struct writing){RULE_ALLOW, "return", .out = &of_udp},
			      way_drop(w)))
			buffer_printf(&allowing, "meta l4proto udp goto %s\n",
				      ruleset_share(w->table, "ports", &of_udp));
		if (!write_allowing(w, of_project,
				    (struct writing){RULE_ALLOW, "return", &allowing,
						     .skips_udp = allowing.len}))
			continue;
		buffer_printf(&allowing, "%s\n", way_drop(w));
		buffer_printf(&out.allow, "jump %s\n", ruleset_share(w->table, "allow", &allowing));
	}
	out.served = out.allow.len ? accepting_chain(w, true) : NULL;
	/* With two sides, the first would count a packet twice that the second refuses. */
	if (needs_rule(w, false) != needs_rule(w, true))
		out.serving = accepting_chain(w, false);
	return out;
}

void group_rules_done(struct group_rules *g)
{
	buffer_done(&g->deny);
	buffer_done(&g->deny_fragments);
	buffer_done(&g->allow);
}
