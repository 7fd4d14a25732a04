/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall list and firewall show, with the hosts' counters. */
#include "base/text.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "proto/filter.pb-c.h"
#include "proto/firewall_rule.h"
#include "proto/message.h"

#include <inttypes.h>

/* ---- counters */

#define HOSTS_MS 5000

static void ask_hosts(struct cli *cli, const char *node, struct host_replies *hosts)
{
	const struct host_query query = {.kind = HV_QUERY_FIREWALL,
					 .node = node,
					 .all = !node,
					 .quiet = true,
					 .timeout_ms = HOSTS_MS};

	if (cli_query(cli, &query, hosts) != HV_OK)
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "the hosts could not be asked for their counters");
	for (size_t i = 0; i < hosts->count; i++)
		if (!hosts->at[i].body)
			cli_notice(cli, NOTICE_NOT_CHECKED, "the counters of %s are missing: %s",
				   hosts->at[i].node, hosts->at[i].text);
}

/* A rule that no host reports gets no item. */
static Hv__FirewallRuleCount *count_of(const Hv__FirewallGroupInfo *g, const char *action,
				       const char *rule)
{
	for (size_t i = 0; i < g->n_counts; i++)
		if (strcmp(g->counts[i]->action, action) == 0 &&
		    strcmp(g->counts[i]->rule, rule) == 0)
			return g->counts[i];
	return NULL;
}

static void add_rule_counts(Hv__FirewallGroupInfo *g, const Hv__FilterCounts *host)
{
	for (size_t i = 0; host && i < host->n_rules; i++) {
		const Hv__FilterRuleCount *seen = host->rules[i];
		const char *action = *seen->action ? seen->action : seen->deny ? "deny" : "allow";
		Hv__FirewallRuleCount *sum;

		if (strcmp(seen->group, g->name) != 0)
			continue;
		sum = count_of(g, action, seen->rule);
		if (!sum) {
			sum = MESSAGE_NEW(firewall_rule_count);
			message_set(&sum->action, action);
			message_set(&sum->rule, seen->rule);
			MESSAGE_APPEND(g, counts, sum);
		}
		sum->packets += seen->packets;
	}
}

static enum hv_rc add_nic_counts(struct cli *cli, Hv__FirewallListResponse *list)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_replies_ struct host_replies hosts = {0};
	const Hv__FilterCounts *counts;
	enum hv_rc rc;

	query.name = (char *)cli->options.vm;
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r);
	if (rc != HV_OK || !r->vm_show->vm)
		return rc;
	if (*r->vm_show->firewall_problem)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s", r->vm_show->firewall_problem);
	if (*r->vm_show->vm->node)
		ask_hosts(cli, r->vm_show->vm->node, &hosts);
	counts = hosts.at[0].body;
	for (size_t i = 0; counts && i < counts->n_ports; i++) {
		const Hv__FilterPortCount *port = counts->ports[i];
		Hv__FirewallNicCount *nic;

		if (strcmp(port->uuid, r->vm_show->vm->uuid) != 0)
			continue;
		nic = MESSAGE_NEW(firewall_nic_count);
		message_set(&nic->mac, port->mac);
		nic->dropped_in = port->dropped_in;
		nic->dropped_out = port->dropped_out;
		nic->dropped_by_guard = port->dropped_by_guard;
		nic->unremembered = port->unremembered;
		MESSAGE_APPEND(list, nics, nic);
	}
	return HV_OK;
}

/* ---- tables */

static void show_groups(const struct out *o, const Hv__FirewallListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "GROUP|>RULES|>VMS|SELECTS|DESCRIPTION");
	for (size_t i = 0; i < list->n_groups; i++) {
		const Hv__FirewallGroupInfo *g = list->groups[i];
		_cleanup_buffer_ struct buffer selects = {0};

		for (size_t k = 0; k < g->n_tags; k++)
			buffer_join(&selects, ", ", "tag %s", g->tags[k]);
		for (size_t k = 0; k < g->n_projects; k++)
			buffer_join(&selects, ", ", "project %s", g->projects[k]);
		for (size_t k = 0; k < g->n_networks; k++)
			buffer_join(&selects, ", ", "only on %s", g->networks[k]);
		table_cell(&t, BOLD, "%s", g->name);
		table_cell(&t, PLAIN, "%zu", RULE_COUNT(g));
		table_cell(&t, PLAIN, "%u", g->vms);
		table_cell(&t, PLAIN, "%s", selects.len ? selects.data : "-");
		table_cell(&t, PLAIN, "%s", g->description);
	}
	table_print(&t, o);
	if (!list->n_groups)
		out_printf(o, PLAIN, "No firewall groups. %s\n",
			   list->upgrading ? "They need a finished upgrade: hvcluster upgrade"
					   : "Add one: hvcluster help firewall add");
}

static void show_nics(const struct out *o, const Hv__FirewallListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "NIC|>DROPPED IN|>DROPPED OUT|>BY GUARDS|>UDP NOT REMEMBERED");
	for (size_t i = 0; i < list->n_nics; i++) {
		const Hv__FirewallNicCount *nic = list->nics[i];

		table_cell(&t, BOLD, "%s", nic->mac);
		table_cell(&t, PLAIN, "%" PRIu64, nic->dropped_in);
		table_cell(&t, PLAIN, "%" PRIu64, nic->dropped_out);
		table_cell(&t, PLAIN, "%" PRIu64, nic->dropped_by_guard);
		table_cell(&t, nic->unremembered ? YELLOW : PLAIN, "%" PRIu64, nic->unremembered);
	}
	if (list->n_nics)
		fputc('\n', o->file);
	table_print(&t, o);
}

static void add_rule_rows(struct table *t, const Hv__FirewallGroupInfo *g,
			  enum firewall_action kind)
{
	const char *action = firewall_action_word(kind);

	for (size_t i = 0; i < RULES_OF(g, kind).count; i++) {
		const char *rule = RULES_OF(g, kind).at[i];
		const Hv__FirewallRuleCount *count = count_of(g, action, rule);

		table_cell(t, kind == RULE_DENY || kind == RULE_BLOCK ? RED : GREEN, "%s", action);
		if (count)
			table_cell(t, PLAIN, "%" PRIu64, count->packets);
		else
			table_cell(t, PLAIN, "-");
		table_cell(t, PLAIN, "%s", rule);
	}
}

static void show_group(const struct out *o, const Hv__FirewallGroupInfo *g)
{
	_cleanup_(table_done) struct table t = {0};
	_cleanup_free_ char *names = names_joined(g->names, g->n_names);
	_cleanup_free_ char *line = hv_xasprintf("VMs: %s%s", g->vms ? names : "none",
						 g->vms > g->n_names ? ", and more" : "");
	const bool is_open = strcmp(g->incoming, "allow") == 0;

	table_init(&t, 0, "ACTION|>PACKETS|RULE");
	for (enum firewall_action kind = RULE_DENY; kind <= RULE_ACTIONS; kind++)
		add_rule_rows(&t, g, kind % RULE_ACTIONS);
	fputc('\n', o->file);
	table_print(&t, o);
	fputs(table_rows(&t) ? "\n"
	      : is_open	     ? "It has no rules.\n"
			     : "It has no rules, and so lets no connection in.\n",
	      o->file);
	if (is_open || (*g->outgoing && strcmp(g->outgoing, "auto") != 0))
		out_printf(o, PLAIN, "Without a rule: incoming %s, outgoing %s\n", g->incoming,
			   g->outgoing);
	out_wrapped(o, 0, line);
}

static void show_answer(struct cli *cli, const Hv__ControlResponse *r)
{
	if (cli->options.json) {
		json_show(cli, r, json_of(&r->firewall_list->base), false);
		return;
	}
	show_stale(cli, r);
	show_groups(&cli->out, r->firewall_list);
	show_nics(&cli->out, r->firewall_list);
	if (cli->n_args)
		show_group(&cli->out, r->firewall_list->groups[0]);
}

enum hv_rc cmd_firewall_list(struct cli *cli)
{
	Hv__FirewallListRequest query = HV__FIREWALL_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	if (cli->options.vm)
		query.vm = (char *)cli->options.vm;
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_FIREWALL_LIST, &query.base, &r);
	if (rc == HV_OK && cli->options.vm)
		rc = add_nic_counts(cli, r->firewall_list);
	if (rc == HV_OK)
		show_answer(cli, r);
	return rc;
}

enum hv_rc cmd_firewall_show(struct cli *cli)
{
	Hv__FirewallListRequest query = HV__FIREWALL_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_replies_ struct host_replies hosts = {0};
	enum hv_rc rc;

	query.name = (char *)cli->args[0];
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_FIREWALL_LIST, &query.base, &r);
	if (rc != HV_OK)
		return rc;
	if (!*query.name || !r->firewall_list->n_groups)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster firewall list",
				"there is no firewall group " SUBJECT, query.name);
	if (r->firewall_list->groups[0]->vms)
		ask_hosts(cli, NULL, &hosts);
	for (size_t i = 0; i < hosts.count; i++)
		add_rule_counts(r->firewall_list->groups[0], hosts.at[i].body);
	show_answer(cli, r);
	return HV_OK;
}
