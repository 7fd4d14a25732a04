/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Named networks: added, removed, listed. */
#include "cli/network/networks.h"

#include "base/text.h"
#include "cli/network/subnets.h"
#include "cli/output/notice.h"
#include "cli/pause.h"
#include "cli/access/projects.h"
#include "cli/query.h"
#include "cli/stored.h"
#include "proto/message.h"
#include "proto/network_name.h"
#include "resource/state/network.h"

#include <jansson.h>

#define HELP "hvcluster help network add"
#define ALL_NETWORKS "hvcluster network list"
#define FORMER_MTU "running and saved guests keep their MTU until their VMs are restarted"
#define NEWS_TRIES 10 /* a host hears of a network a moment after the one that has answered */
#define NEWS_PAUSE_MS 200

/* ---- network add */

static void drop_uplink(Hv__NetworkAdd *add, const char *node)
{
	size_t kept = 0;

	for (size_t i = 0; i < add->n_host_uplinks; i++)
		if (strcmp(add->host_uplinks[i]->node, node) == 0)
			message_freep(&add->host_uplinks[i]);
		else
			add->host_uplinks[kept++] = add->host_uplinks[i];
	add->n_host_uplinks = kept;
}

/* Reads --uplink, and checks the whole request. With `replaces` it has uplinks already. */
static enum hv_rc read_uplinks(struct cli *cli, Hv__NetworkAdd *add, bool replaces)
{
	const struct options *o = &cli->options;
	bool has_common = false;
	const char *fault;

	for (size_t i = 0; i < o->uplinks.count; i++) {
		const char *word = o->uplinks.items[i], *equals = strchr(word, '=');
		_cleanup_message_ Hv__HostUplink *own = NULL;

		if (!equals && has_common)
			return cli_fail(cli, HV_USAGE,
					OPT("--uplink HOST=INTERFACE") " for a host that differs",
					"a host has one uplink; for redundancy give a bond");
		if (!equals) {
			message_set(&add->uplink, word);
			has_common = *word;
			continue;
		}
		own = MESSAGE_NEW(host_uplink);
		own->node = hv_xstrndup(word, (size_t)(equals - word));
		own->uplink = hv_xstrdup(equals + 1);
		if (replaces)
			drop_uplink(add, own->node);
		if (!replaces || *own->uplink)
			MESSAGE_APPEND(add, host_uplinks, steal_ptr(own));
	}
	fault = network_add_fault(add);
	return fault ? cli_fail(cli, HV_BAD_INPUT, HELP, AS_WORDED, fault) : HV_OK;
}

/* An owner's network is called PROJECT.NAME. */
static char *project_of(const struct cli *cli)
{
	const char *name = cli->args[0], *dot = strrchr(name, '.');

	if (cli->options.project)
		return hv_xstrdup(cli->options.project);
	return hv_xstrndup(name, dot && cli->options.is_private && project_binds_caller(cli)
				     ? (size_t)(dot - name)
				     : 0);
}

static enum hv_rc read_request(struct cli *cli, Hv__NetworkAdd *add)
{
	const struct options *o = &cli->options;
	_cleanup_free_ char *hosts = o->only_hosts ? hv_xstrdup(o->only_hosts) : NULL;

	add->name = hv_xstrdup(cli->args[0]);
	add->bridge = hv_xstrdup(o->bridge ? o->bridge : "");
	add->vlan = o->vlan;
	add->is_private = o->is_private;
	add->project = project_of(cli);
	add->mtu = o->mtu;
	add->subnets = subnets_of_options(o);
	for (char *rest = hosts; rest;)
		MESSAGE_APPEND(add, hosts, hv_xstrdup(strsep(&rest, ",")));
	return read_uplinks(cli, add, false);
}

static enum hv_rc check_node_names(struct cli *cli, const Hv__NetworkAdd *add,
				   const struct host_replies *replies)
{
	for (size_t i = 0; i < add->n_hosts + add->n_host_uplinks; i++) {
		const char *name =
		    i < add->n_hosts ? add->hosts[i] : add->host_uplinks[i - add->n_hosts]->node;
		size_t k = 0;

		while (k < replies->count && strcmp(replies->at[k].node, name) != 0)
			k++;
		if (k == replies->count)
			return cli_fail(cli, HV_NOT_FOUND, "hvcluster host list",
					"there is no host " SUBJECT, name);
	}
	return HV_OK;
}

static const char *remedy_for_lacks(const Hv__NetworkAdd *add)
{
	if (add->is_private)
		return "repair these hosts" COMMA_OR OPT("--skip-host-check");
	return add->vlan ? OPT("--uplink HOST=INTERFACE") " for a host that differs, " OPT(
			       "--hosts") " for only some hosts" COMMA_OR OPT("--skip-host-check")
			 : OPT("--hosts") " for only some hosts" COMMA_OR OPT("--skip-host-check");
}

/* A host that is away judges the network when it is back, and takes nothing over either. */
static enum hv_rc check_hosts(struct cli *cli, Hv__NetworkAdd *add)
{
	Hv__NetworkQuery request = HV__NETWORK_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_NETWORKS, .request = &request.base, .all = true};
	_cleanup_replies_ struct host_replies replies = {0};
	_cleanup_buffer_ struct buffer conflicts = {0}, lacks = {0};
	enum hv_rc rc;

	request.planned = add;
	rc = cli_query(cli, &query, &replies);
	if (rc == HV_OK)
		rc = check_node_names(cli, add, &replies);
	for (size_t i = 0; rc == HV_OK && i < replies.count; i++) {
		const Hv__HostNetworks *seen = replies.at[i].body;
		_cleanup_free_ char *text = NULL;

		if (!seen || !seen->n_sights || !*seen->sights[0]->problem)
			continue;
		text = hv_xasprintf("on %s: %s", replies.at[i].node, seen->sights[0]->problem);
		buffer_join(seen->sights[0]->conflict ? &conflicts : &lacks, "; ", "%s", text);
	}
	if (conflicts.len)
		return cli_fail(cli, HV_REFUSED,
				ALL_NETWORKS " shows the hosts' bridges and uplinks", "%s",
				conflicts.data);
	if (lacks.len && !cli->options.skip_host_check)
		return cli_fail(cli, HV_REFUSED, remedy_for_lacks(add), "%s", lacks.data);
	return rc;
}

static bool has_not_heard(const Hv__NetworkItem *net)
{
	for (size_t i = 0; i < net->n_hosts; i++)
		if (strcmp(net->hosts[i]->state, "unknown") == 0 && !*net->hosts[i]->text)
			return true;
	return false;
}

/* Waits until the hosts have made the network, and names those that have not. */
static void warn_of_hosts(struct cli *cli, const char *name)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	const Hv__NetworkItem *net;
	size_t meant = 0, lacking = 0;

	if (networks_fetch(cli, name, &response) != HV_OK || !response->network_list->n_networks)
		return;
	net = response->network_list->networks[0];
	for (int i = 0; i < NEWS_TRIES && has_not_heard(net); i++) {
		if (i)
			pause_within(NEWS_PAUSE_MS, 0);
		networks_ask_hosts(cli, response->network_list);
	}
	for (size_t i = 0; i < net->n_hosts; i++) {
		const Hv__NetworkHost *h = net->hosts[i];

		meant += strcmp(h->state, "excluded") != 0;
		lacking += strcmp(h->state, "lacking") == 0;
		if (strcmp(h->state, "lacking") == 0)
			cli_notice(cli, NOTICE_NETWORK_FAULT, "%s lacks network %s: %s", h->node,
				   name, h->text);
		else if (strcmp(h->state, "unknown") == 0)
			cli_notice(cli, NOTICE_NOT_CHECKED,
				   "%s has not said whether it has network %s", h->node, name);
	}
	if (*net->warning)
		cli_notice(cli, NOTICE_NETWORK_FAULT, "%s", net->warning);
	if (net->shares_corosync_link)
		cli_notice(cli, NOTICE_NETWORK_FAULT, NETWORK_SHARED_LINK);
	if (lacking && lacking == meant) {
		cli_notice(cli, NOTICE_NETWORK_FAULT,
			   "no host has network %s, so no VM can start on it: fix the hosts, or "
			   "run " QUOTED_CMD("hvcluster network remove %s"),
			   name, name);
		cli_advise(cli, "hvcluster network remove %s", name);
	} else if (meant == 1 && net->n_hosts > 1) {
		cli_notice(cli, NOTICE_NO_FAILOVER,
			   "only one host has this network, so its VMs cannot fail over");
	}
}

static enum hv_rc network_send(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("network %s", cli->args[0]);

	return cli_command(cli, command,
			   &(struct request_words){subject, done, ALL_NETWORKS, NULL, NULL});
}

enum hv_rc cmd_network_add(struct cli *cli)
{
	_cleanup_message_ Hv__NetworkAdd *add = MESSAGE_NEW(network_add);
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "network", cli->args[0]);
	uint32_t mtu_if_new = 0;

	if (rc == HV_OK)
		rc = read_request(cli, add);
	if (rc == HV_OK && add->is_private)
		mtu_if_new = networks_default_mtu(cli, add->name);
	add->mtu = add->mtu ? add->mtu : mtu_if_new;
	if (rc == HV_OK && !project_binds_caller(cli))
		rc = check_hosts(cli, add);
	if (rc != HV_OK)
		return rc;
	command.body_case = HV__COMMAND__BODY_NETWORK_ADD;
	command.network_add = add;
	rc = network_send(cli, &command, "added");
	if (rc == HV_OK && cli->options.mtu && !mtu_if_new)
		cli_notice(cli, NOTICE_COMMAND_WARNING, FORMER_MTU);
	if (rc == HV_OK && mtu_if_new && !add->subnets && *add->project)
		cli_notice(
		    cli, NOTICE_UNDERSTOOD,
		    "its guests get addresses by DHCP once it has a " OPT(
			"--subnet") "; a guest that is to "
				    "be the DHCP server needs serves=dhcp in 'hvcluster nic set'");
	if (rc == HV_OK)
		warn_of_hosts(cli, add->name);
	return rc;
}

/* The brain merges these, so an owner needs no copy of the state. */
static enum hv_rc set_only_subnets(struct cli *cli, Hv__Subnets *subnets)
{
	Hv__NetworkAdd add = HV__NETWORK_ADD__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	add.name = (char *)cli->args[0];
	add.subnets = subnets;
	add.only_subnets = true;
	command.body_case = HV__COMMAND__BODY_NETWORK_ADD;
	command.network_add = &add;
	return network_send(cli, &command, "changed");
}

enum hv_rc cmd_network_set(struct cli *cli)
{
	const struct options *o = &cli->options;
	_cleanup_message_ Hv__Subnets *subnets = subnets_of_options(o);
	_cleanup_message_ Hv__Command *command = NULL;
	Hv__NetworkAdd *add;
	enum hv_rc rc;

	if (subnets && !o->mtu && !o->uplinks.count && !o->only_hosts)
		return set_only_subnets(cli, subnets);
	rc = stored_fetch(cli, &command);
	if (rc != HV_OK)
		return rc;
	add = command->network_add;
	message_freep(&add->subnets);
	add->subnets = steal_ptr(subnets);
	add->mtu = cli->options.mtu ? cli->options.mtu : add->mtu;
	rc = stored_set_hosts(cli, &add->hosts, &add->n_hosts);
	if (rc == HV_OK)
		rc = read_uplinks(cli, add, true);
	if (rc == HV_OK)
		rc = check_hosts(cli, add);
	if (rc == HV_OK)
		rc = network_send(cli, command, "changed");
	if (rc == HV_OK && cli->options.mtu)
		cli_notice(cli, NOTICE_COMMAND_WARNING, FORMER_MTU);
	if (rc == HV_OK)
		warn_of_hosts(cli, add->name);
	return rc;
}

enum hv_rc cmd_network_remove(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NetworkRemove body = HV__NETWORK_REMOVE__INIT;
	enum hv_rc rc = cli_check_name(cli, "network", cli->args[0]);

	body.name = (char *)cli->args[0];
	body.force = cli->options.force;
	command.body_case = HV__COMMAND__BODY_NETWORK_REMOVE;
	command.network_remove = &body;
	return rc == HV_OK ? network_send(cli, &command, "removed") : rc;
}

/* ---- network list */

static void list_row(struct table *t, const Hv__NetworkItem *net)
{
	_cleanup_buffer_ struct buffer uplinks = {0}, with = {0}, without = {0};

	if (net->mtu)
		buffer_join(&uplinks, "", "%s", "(private)");
	if (*net->uplink)
		buffer_join(&uplinks, "", "%s", net->uplink);
	for (size_t i = 0; i < net->n_host_uplinks; i++) {
		buffer_join(&uplinks, ", ", "%s", net->host_uplinks[i]->node);
		buffer_join(&uplinks, "=", "%s", net->host_uplinks[i]->uplink);
	}
	for (size_t i = 0; i < net->n_hosts; i++) {
		const Hv__NetworkHost *h = net->hosts[i];

		if (strcmp(h->state, "excluded") != 0)
			buffer_join(h->usable ? &with : &without, ", ", "%s", h->node);
		if (strcmp(h->state, "unknown") == 0)
			buffer_join(&without, " ", "%s", "(unknown)");
	}
	table_cell(t, BOLD, "%s", net->name);
	table_cell(t, PLAIN, "%s", net->bridge);
	if (net->vlan)
		table_cell(t, PLAIN, "%u", net->vlan);
	else
		table_cell(t, PLAIN, "-");
	table_cell(t, PLAIN, "%s", uplinks.len ? uplinks.data : "-");
	table_cell(t, PLAIN, "%u", net->vms);
	table_cell(t, PLAIN, "%s", with.len ? with.data : "");
	table_cell(t, RED, "%s", without.len ? without.data : "");
}

static bool has_node(const Hv__NetworkItem *net, const char *node)
{
	for (size_t i = 0; i < net->n_hosts; i++)
		if (strcmp(net->hosts[i]->node, node) == 0)
			return true;
	return false;
}

static void show_remarks(struct cli *cli, const Hv__NetworkItem *net)
{
	_cleanup_free_ char *names = names_joined(net->names, net->n_names);

	for (size_t i = 0; i < net->n_hosts; i++)
		if (*net->hosts[i]->text)
			out_printf(&cli->out, YELLOW, "%s on %s: %s\n", net->name,
				   net->hosts[i]->node, net->hosts[i]->text);
	if (*net->warning)
		out_printf(&cli->out, YELLOW, "%s: %s\n", net->name, net->warning);
	for (size_t i = 0; i < net->n_only_hosts; i++)
		if (!has_node(net, net->only_hosts[i]))
			out_printf(&cli->out, YELLOW, "%s is for %s, which is not in the cluster\n",
				   net->name, net->only_hosts[i]);
	if (cli->args[0] && net->mtu)
		out_printf(&cli->out, PLAIN, "\nPrivate%s%s, MTU %u%s%s\n",
			   *net->project ? " to project " : "", net->project, net->mtu,
			   *net->underlay ? ", over " : "", net->underlay);
	if (cli->args[0])
		subnets_show(&cli->out, net);
	if (cli->args[0] && *names)
		out_printf(&cli->out, PLAIN, "\nUsed by %s%s\n", names,
			   net->vms > net->n_names ? " and more" : "");
}

static void show_interfaces(struct cli *cli, const Hv__NetworkListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "INTERFACE|KIND|HOSTS");
	for (size_t i = 0; i < list->n_interfaces; i++) {
		const Hv__HostInterface *item = list->interfaces[i];
		_cleanup_buffer_ struct buffer nodes = {0};

		if (*item->network)
			continue;
		for (size_t k = 0; k < item->n_nodes; k++)
			buffer_join(&nodes, ", ", "%s", item->nodes[k]);
		table_cell(&t, PLAIN, "%s", item->name);
		table_cell(&t, PLAIN, "%s", item->kind);
		table_cell(&t, PLAIN, "%s", nodes.len ? nodes.data : "");
	}
	if (table_rows(&t))
		out_printf(&cli->out, PLAIN, "\nOther bridges, and possible uplinks:\n");
	table_print(&t, &cli->out);
}

enum hv_rc cmd_network_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_(table_done) struct table t = {0};
	const char *name = cli->args[0];
	enum hv_rc rc = name ? cli_check_name(cli, "network", name) : HV_OK;
	Hv__NetworkListResponse *list;

	if (rc == HV_OK)
		rc = networks_fetch(cli, name, &response);
	if (rc != HV_OK)
		return rc;
	list = response->network_list;
	networks_ask_hosts(cli, list);
	if (cli->options.json) {
		json_t *object = json_of(&list->base);

		json_object_del(object, "more");
		json_show(cli, response, object, false);
		return HV_OK;
	}
	show_stale(cli, response);
	table_init(&t, 0, "NETWORK|BRIDGE|>VLAN|UPLINK|>VMS|HOSTS|NOT ON");
	for (size_t i = 0; i < list->n_networks; i++)
		list_row(&t, list->networks[i]);
	table_print(&t, &cli->out);
	for (size_t i = 0; i < list->n_networks; i++)
		show_remarks(cli, list->networks[i]);
	if (!list->n_networks)
		out_printf(&cli->out, PLAIN, "%s\n",
			   list->upgrading ? "Networks can be named when the upgrade is finished."
					   : "No named networks. Add one: " HELP);
	if (!name)
		show_interfaces(cli, list);
	return HV_OK;
}
