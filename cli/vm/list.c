/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm list. */
#include "cli/access/projects.h"
#include "cli/query.h"
#include "cli/stats/figures.h"
#include "cli/vm/bulk.h"
#include "cli/vm/labels.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/state/cluster.h"

#include <jansson.h>
#include <string.h>

#define STATS_WAIT_MS 2000
#define ADDRESSES_WAIT_MS 6000

#define X(name, text, meaning) text ","
static const char all_states[] = VM_STATE_LIST(X) "saved,template,copy,superseded";
#undef X

/* ---- selecting */

static enum hv_rc read_states(struct cli *cli, char **ret)
{
	_cleanup_free_ char *typed =
	    labels_tags_of((char *const *)cli->options.states.items, cli->options.states.count);

	*ret = tags_parse(typed);
	if (*ret && tags_have_all(all_states, *ret) && (**ret || !cli->options.states.count))
		return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT, all_states, SUBJECT_CUT(80) " is not a state of VMs",
			typed);
}

/* The client filters, so that it does not matter which release answers. */
enum hv_rc vm_list_selected(struct cli *cli, const char *node, Hv__ControlResponse **ret)
{
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *project = NULL;
	_cleanup_free_ char *tags = NULL, *states = NULL;
	enum hv_rc rc = labels_given_tags(cli, &tags);
	Hv__VmListResponse *list;
	size_t kept = 0;

	query.node = (char *)(node ? node : "");
	query.details = cli->options.wide && cli->options.json;
	if (rc == HV_OK && cli->options.given[OPT_OF_PROJECT]) {
		query.project = (char *)cli->options.project;
		rc = project_ask(cli, query.project, &project);
	}
	if (rc == HV_OK)
		rc = read_states(cli, &states);
	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_VM_LIST, &query.base, ret);
	if (rc != HV_OK || !states)
		return rc;
	list = (*ret)->vm_list;
	for (size_t i = 0; i < list->n_vms; i++) {
		_cleanup_message_ Hv__VmInfo *vm = list->vms[i];
		_cleanup_free_ char *own = labels_tags_of(vm->tags, vm->n_tags);

		if (tags_have_all(own, tags) && (!*states || tags_have(states, vm->state)))
			list->vms[kept++] = steal_ptr(vm);
	}
	list->n_vms = kept;
	return HV_OK;
}

/* ---- --wide. `by_place` is keyed by host and UUID: a host remembers VMs that have left it. */

static json_t *entry_of(json_t *by_place, const char *node, const char *uuid)
{
	_cleanup_free_ char *key = hv_xasprintf("%s %s", node, uuid);

	return json_object_get(by_place, key);
}

static void add_cpu(struct cli *cli, const char *node, json_t *by_place)
{
	Hv__StatsQuery request = HV__STATS_QUERY__INIT;
	const struct host_query query = {HV_QUERY_STATS, &request.base,
					 .node = node,	 .all = !node,
					 .quiet = true,	 .timeout_ms = STATS_WAIT_MS};
	_cleanup_replies_ struct host_replies hosts = {0};

	request.vms = request.brief = true;
	cli_query(cli, &query, &hosts);
	for (const struct host_reply *host = hosts.at; host < hosts.at + hosts.count; host++) {
		const Hv__HostStats *stats = host->body;

		for (size_t i = 0; stats && i < stats->n_vms; i++) {
			uint64_t cpu =
			    figure_now(figures_or_none(stats->vms[i]->figures)->cpu_permille);

			if (cpu != FORMAT_NEVER)
				json_object_set_new(
				    entry_of(by_place, host->node, stats->vms[i]->uuid),
				    "cpu_permille", json_integer((json_int_t)cpu));
		}
	}
}

static void add_addresses(struct cli *cli, const char *node, json_t *by_place)
{
	const struct host_query query = {HV_QUERY_ADDRESSES, .node = node, .all = !node,
					 .quiet = true, .timeout_ms = ADDRESSES_WAIT_MS};
	_cleanup_replies_ struct host_replies hosts = {0};

	cli_query(cli, &query, &hosts);
	for (const struct host_reply *host = hosts.at; host < hosts.at + hosts.count; host++) {
		const Hv__HostAddresses *all = host->body;

		for (size_t i = 0; all && i < all->n_vms; i++) {
			json_auto_t *vm = json_of(&all->vms[i]->base);

			json_object_set(entry_of(by_place, host->node, all->vms[i]->uuid),
					"addresses", json_object_get(vm, "addresses"));
		}
	}
}

/* An array with the further keys of each VM. */
static json_t *ask_hosts(struct cli *cli, const char *node, const Hv__VmListResponse *list)
{
	json_auto_t *by_place = json_object();
	json_t *more = json_array();

	for (size_t i = 0; i < list->n_vms; i++) {
		_cleanup_free_ char *key =
		    hv_xasprintf("%s %s", list->vms[i]->node, list->vms[i]->uuid);
		json_t *entry = json_pack("{sn s[]}", "cpu_permille", "addresses");

		json_array_append_new(more, entry);
		if (*list->vms[i]->node)
			json_object_set(by_place, key, entry);
	}
	if (json_object_size(by_place)) {
		add_cpu(cli, node, by_place);
		add_addresses(cli, node, by_place);
	}
	return more;
}

enum hv_rc cmd_vm_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	bool filters = cli->options.tags.count || cli->options.states.count || cli->options.project;
	json_auto_t *more = NULL;
	const char *node = NULL;
	enum hv_rc rc = cli_node(cli, 0, cli->options.node, &node);

	if (rc == HV_OK)
		rc = vm_list_selected(cli, node, &response);
	if (rc != HV_OK || !response)
		return rc;
	if (cli->options.wide)
		more = ask_hosts(cli, node, response->vm_list);
	if (cli->options.json) {
		json_show_vm_list(cli, response, more);
		return HV_OK;
	}
	show_stale(cli, response);
	show_vms_with(cli, response->vm_list->vms, response->vm_list->n_vms, 0, more);
	if (!response->vm_list->n_vms && cli->command->run == cmd_template_list &&
	    !cli->options.tags.count)
		out_printf(&cli->out, PLAIN, "No templates. Make one: hvcluster vm template VM\n");
	else if (!response->vm_list->n_vms && filters)
		out_printf(&cli->out, PLAIN, "No VM matches.\n");
	else if (!response->vm_list->n_vms && response->stale)
		out_printf(&cli->out, PLAIN, "This host knows of no VMs yet.\n");
	else if (!response->vm_list->n_vms)
		out_printf(&cli->out, PLAIN, "No VMs%s%s. Add one: hvcluster vm add FILE.xml\n",
			   node ? " on " : "", node ? node : "");
	return HV_OK;
}

enum hv_rc cmd_template_list(struct cli *cli)
{
	cli->options.states.items[cli->options.states.count++] = "template";
	return cmd_vm_list(cli);
}
