/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules of a NIC's groups. They avoid anonymous sets, which are slow to load. */
#include "hypervisor/firewall/keeper/render.h"

#include "proto/message.h"

#include <netinet/in.h>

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
	struct buffer *out, *fragments; /* the latter may be NULL */
	bool reversed;			/* as in struct match */
};

/* Returns whether the group has such a rule in this direction. */
static bool write_rules(const struct way *w, const Hv__FilterGroup *g, struct writing to)
{
	const struct rule_texts rules = RULES_OF(g, to.action);
	bool has_any = false;

	for (size_t i = 0; i < rules.count && !w->r->fault; i++) {
		_cleanup_free_ char *counted = NULL;
		struct firewall_rule rule;
		const struct match match = {
		    g->name, &rule, to.action == RULE_DENY || to.action == RULE_BLOCK, to.reversed};

		render_fault(w->r, firewall_rule_read(rules.at[i], &rule));
		if (w->r->fault || rule.outgoing != w->outgoing)
			continue;
		has_any = true;
		if (to.reversed) {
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
	bool needs_rule = false;

	for (size_t i = 0; i < w->port->n_groups; i++) {
		const Hv__FilterGroup *g = group_at(w, i, of_project);

		if (g)
			needs_rule |=
			    firewall_default_closes(w->outgoing ? g->outgoing : g->incoming,
						    w->outgoing, write_rules(w, g, to));
	}
	return needs_rule;
}

static void write_bans(const struct way *w, const Hv__FilterGroup *g, struct group_rules *out)
{
	_cleanup_buffer_ struct buffer blocks = {0};

	write_rules(
	    w, g,
	    (struct writing){RULE_DENY, way_drop(w), &out->deny, &out->deny_fragments, false});
	write_rules(w, g, (struct writing){RULE_EXCEPT, "return", .out = &blocks});
	if (write_rules(w, g, (struct writing){RULE_BLOCK, way_drop(w), .out = &blocks}))
		buffer_printf(&out->allow, "jump %s\n", ruleset_share(w->table, "block", &blocks));
}

/*
 * The chain accepts a UDP packet of the other direction if this direction would let its answer in anyway.
 * The rules are written last one first. Exceptions are left out, so their flows are remembered. NULL: it would accept none.
 */
static const char *served_chain(const struct way *w)
{
	_cleanup_free_ char *next = hv_xstrdup("accept");
	_cleanup_buffer_ struct buffer first = {0};

	for (int of_project = 1; of_project >= 0; of_project--) {
		_cleanup_buffer_ struct buffer rules = {0};

		if (!write_allowing(w, of_project,
				    (struct writing){RULE_ALLOW, next, &rules, .reversed = true}))
			continue;
		if (!rules.len)
			return NULL;
		free(next);
		next = hv_xasprintf("goto %s", ruleset_share(w->table, "served", &rules));
	}
	for (size_t i = 0; i < w->port->n_groups; i++)
		write_rules(w, w->policy->groups[w->port->groups[i]],
			    (struct writing){RULE_BLOCK, "return", &first, .reversed = true});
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
		_cleanup_buffer_ struct buffer allowing = {0};

		if (!write_allowing(w, of_project,
				    (struct writing){RULE_ALLOW, "return", .out = &allowing}))
			continue;
		buffer_printf(&allowing, "%s\n", way_drop(w));
		buffer_printf(&out.allow, "jump %s\n", ruleset_share(w->table, "allow", &allowing));
	}
	out.served = out.allow.len ? served_chain(w) : NULL;
	return out;
}

void group_rules_done(struct group_rules *g)
{
	buffer_done(&g->deny);
	buffer_done(&g->deny_fragments);
	buffer_done(&g->allow);
}
