/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/prepare.h"
#include "proto/firewall_judge.h"

#include <netinet/in.h>

static bool hits_answers(const struct firewall_rule *r)
{
	for (size_t i = 0; i < r->n_ports; i++)
		if (r->ports[i].last >= FIREWALL_CLIENT_PORTS_FROM)
			return true;
	return !r->n_ports && r->protocol != PROTOCOL_PING;
}

static bool has_multicast_rule(const struct firewall_group *g)
{
	for (size_t i = 0; i < g->n_allow; i++) {
		struct firewall_rule r;
		_cleanup_free_ char *fault = firewall_rule_read(g->allow[i], &r);

		if (!fault && r.outgoing && r.peer == PEER_ADDRESSES && ip_is_multicast(&r.last))
			return true;
	}
	return false;
}

/* NULL: there is nothing to say. The caller frees. */
static char *trap_of(const struct firewall_group *g, enum firewall_action action, const char *text)
{
	struct firewall_rule r;
	_cleanup_free_ char *fault = firewall_rule_read(text, &r);
	const char *group = firewall_multicast_of(r.protocol, AF_INET);

	if (action == RULE_DENY && hits_answers(&r))
		return hv_xasprintf(
		    "--deny %s wins over every --allow, and also drops the answers %s; "
		    "--block spares answers",
		    text,
		    r.outgoing ? "to those who connect to the VMs" : "to the VMs' own connections");
	if (action == RULE_EXCEPT && !g->n_block)
		return hv_xasprintf(
		    "--except %s does nothing, since it lifts only a --block of its group", text);
	if (action == RULE_ALLOW && group && r.outgoing && r.peer > PEER_ADDRESSES &&
	    !has_multicast_rule(g))
		return hv_xasprintf(
		    "--allow %s misses what goes to a multicast address: add --allow %s,to=%s",
		    text, firewall_protocol_name(r.protocol), group);
	return NULL;
}

/* A rule that the group has stays possible, since `apply` and `config restore` repeat it. */
static char *comment_fault(const struct firewall_group *old, const Hv__FirewallSet *set,
			   enum firewall_action action, const char *text)
{
	const bool is_known =
	    old && texts_have(RULES_OF(old, action).at, RULES_OF(old, action).count, text);

	return is_known || (set->adds && set->replaces) ? NULL : firewall_comment_fault(text);
}

static bool is_only_banning(const struct firewall_group *g)
{
	return g->n_block && !g->n_allow && g->incoming != DEFAULT_ALLOW;
}

enum hv_rc check_rule_traps(const struct cluster *c, const struct firewall_group *g,
			    const Hv__FirewallSet *set, struct command_plan *plan)
{
	const struct firewall_group *old = cluster_firewall_group(c, g->name);

	for (enum firewall_action k = 0; set->added && k < RULE_ACTIONS; k++) {
		for (size_t i = 0; i < RULES_OF(set->added, k).count; i++) {
			const char *text = RULES_OF(set->added, k).at[i];
			_cleanup_free_ char *fault = comment_fault(old, set, k, text);

			if (fault) {
				command_plan_text(plan, OPT("--%s") " %s: %s",
						  firewall_action_word(k), text, fault);
				plan->hint = "hvcluster help firewall add";
				return HV_BAD_INPUT;
			}
			if (!old || !texts_have(RULES_OF(old, k).at, RULES_OF(old, k).count, text))
				command_plan_warn(plan, trap_of(g, k, text));
		}
	}
	if (!old && is_only_banning(g) && !*set->incoming)
		command_plan_warn(
		    plan, hv_xstrdup("the group also closes its VMs to incoming connections: "
				     "with --incoming allow it only forbids"));
	return HV_OK;
}
