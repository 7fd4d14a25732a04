/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/plural.h"
#include "cli/await.h"
#include "cli/output/format.h"
#include "cli/host/host_facts.h"
#include "cli/output/notice.h"
#include "cli/stats/section.h"
#include "cli/trash/trash.h"
#include "cli/vm/move_plan.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>

static void show_node(struct cli *cli, const Hv__NodeShowResponse *r)
{
	const struct out *o = &cli->out;
	const Hv__NodeInfo *n = r->node;

	show_nodes(cli, &r->node, 1, 0);
	out_printf(o, PLAIN, "\nid %u, %u vote%s, hvcluster %s (level %u), boot %s\n", n->id,
		   n->votes, n->votes == 1 ? "" : "s",
		   *n->version ? n->version : "of unknown version", n->feature,
		   *n->boot_id ? n->boot_id : "unknown");
	host_facts_show(cli, n);
	if (*n->health)
		out_printf(o, PLAIN, "hypervisor: %s\n", n->health);
	if (*n->disk_lock)
		out_printf(o, PLAIN, "libvirt's lock manager: %s\n", n->disk_lock);
	for (size_t i = 0; i < r->n_conditions; i++) {
		const Hv__Condition *it = r->conditions[i];

		out_printf(o, strcmp(it->severity, "warning") == 0 ? YELLOW : RED,
			   "%s %s: %s; %s\n", it->severity, it->code, it->text, it->remedy);
	}
	for (size_t i = 0; i < n->n_bad_storage; i++)
		out_printf(o, RED, "storage %s\n", n->bad_storage[i]);
	if (*n->watchdog)
		out_printf(o, PLAIN, "%s\n", n->watchdog);
	if (n->proof_in_ms)
		out_printf(o, PLAIN, "proven off by that in %" PRIu64 " s\n",
			   n->proof_in_ms / 1000 + 1);
	if (n->drill_wall_ms)
		out_printf(o, PLAIN, "last drill: %s, %s\n",
			   format_moment((char[FORMAT_LEN]){0}, n->drill_wall_ms, format_now_ms()),
			   n->drill);
	else
		out_printf(o, DIM, "last drill: never\n");
	stats_section_show(cli, n->name, NULL);
	if (r->n_fence) {
		out_printf(o, BOLD, "\nFence devices\n");
		show_devices(cli, r->fence, r->n_fence, 2);
	}
	if (r->n_ops) {
		out_printf(o, BOLD, "\nIn progress\n");
		show_ops(cli, r->ops, r->n_ops, 2);
	}
	if (r->n_vms) {
		out_printf(o, BOLD, "\nVMs\n");
		show_vms(cli, r->vms, r->n_vms, 2);
	}
	if (r->more)
		out_printf(o, DIM, "  and more: hvcluster vm list --host %s\n", n->name);
	if (r->n_events) {
		out_printf(o, BOLD, "\nWhat happened\n");
		show_events(cli, r->events, r->n_events, 2);
	}
}

enum hv_rc cmd_node_drain(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeDrain drain = HV__NODE_DRAIN__INIT;

	drain.node = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_NODE_DRAIN;
	command.node_drain = &drain;
	if (hv_name_valid(drain.node))
		trash_warn_of_host_drain(cli, drain.node);
	if (cli->options.dry_run)
		return drain_dry_run(cli, &command);
	return cli_change(cli, &command, "show", "drained");
}

enum hv_rc cli_ask_node(struct cli *cli, Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__NodeShowRequest node = HV__NODE_SHOW_REQUEST__INIT;
	enum hv_rc rc = cli_check_name(cli, "host", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	node.name = (char *)cli->args[0];
	request.body_case = HV__CONTROL_REQUEST__BODY_NODE_SHOW;
	request.node_show = &node;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_NODE_SHOW, &response);
	if (rc != HV_OK)
		return rc;
	if (!response->node_show->node)
		return cli_fail(cli, HV_PROTOCOL, "hvcluster --version",
				"clusterd's answer has no host in it");
	*ret = steal_ptr(response);
	return HV_OK;
}

static void show_returned(struct cli *cli, const Hv__NodeShowResponse *r, bool waited)
{
	if (r->away)
		cli_notice(cli, NOTICE_VMS_AWAY,
			   "%u VM%s cannot return to %s now, and will when that is possible",
			   r->away, plural(r->away), cli->args[0]);
	else if (waited && !cli->options.json)
		out_printf(&cli->out, PLAIN, "host %s: no more VMs are on their way back\n",
			   cli->args[0]);
}

/* The way back has no operation of its own: each VM moves when its turn has come. */
static enum hv_rc wait_for_return(struct cli *cli)
{
	_cleanup_await_ struct await a = {
	    .cli = cli, .what = "the host is resumed, but its VMs", .hint = "hvcluster op list"};
	uint32_t left = 0;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__NodeShowRequest query = HV__NODE_SHOW_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_NODE_SHOW;
	request.node_show = &query;
	query.name = (char *)cli->args[0];
	while (cli_await(&a, &request)) {
		if (!a.answer->node_show->returning) {
			show_returned(cli, a.answer->node_show, left != 0);
			return HV_OK;
		}
		left = a.answer->node_show->returning;
		await_step(&a, "host %s: %u VM%s on the way back", query.name, left, plural(left));
	}
	return await_fail(
	    &a, "host %s: resumed, but after %u s %u of its VMs are still on their way back",
	    query.name, cli->options.timeout_s, left);
}

enum hv_rc cmd_node_resume(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeResume resume = HV__NODE_RESUME__INIT;
	enum hv_rc rc;

	resume.node = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_NODE_RESUME;
	command.node_resume = &resume;
	cli->json_held = json_array();
	rc = cli_change(cli, &command, "show", "resumed");
	return json_release(cli, rc == HV_OK && cli->options.wait ? wait_for_return(cli) : rc);
}

enum hv_rc cmd_node_show(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_ask_node(cli, &response);

	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_t *host = json_of(&response->node_show->base);

		json_object_set_new(host, "facts", host_facts_json(cli, response->node_show->node));
		json_show(cli, response, stats_section_json(cli, cli->args[0], NULL, host), false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_node(cli, response->node_show);
	return HV_OK;
}
