/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall explain. */
#include "cli/cli.h"

static void show_end(const struct out *o, const char *word, const char *mac, const char *address)
{
	if (*mac && *address)
		out_printf(o, PLAIN, " %s %s (%s)", word, address, mac);
	else if (*mac || *address)
		out_printf(o, PLAIN, " %s %s%s", word, address, mac);
}

static void show_path(const struct out *o, const Hv__FirewallPath *path)
{
	out_printf(o, PLAIN, "\n%s", path->family);
	show_end(o, "from", path->client_mac, path->client_address);
	show_end(o, "to", path->server_mac, path->server_address);
	if (*path->multicast)
		out_printf(o, PLAIN, " by multicast to %s", path->multicast);
	out_printf(o, path->reaches ? GREEN : RED, ": %s\n", path->reaches ? "passes" : "dropped");
	for (size_t i = 0; i < path->n_steps; i++)
		out_wrapped(o, 2, path->steps[i]->text);
	if (!path->n_steps)
		out_wrapped(o, 2, "no group restricts it");
	if (*path->lost_client_ports)
		out_printf(o, YELLOW,
			   "  a deny drops the answers to the client's ports %s, and only those\n",
			   path->lost_client_ports);
	if (path->depends_on_address)
		out_wrapped(
		    o, 2,
		    "a rule for a network was skipped, because a VM's address is not known: ask "
		    "with the address, or store it with 'nic set VM NIC addresses=...'");
}

static void show_verdict(const struct out *o, const Hv__FirewallExplainResponse *e)
{
	bool partly = false, unsure = false, by_port = false;

	for (size_t i = 0; i < e->n_paths; i++) {
		partly |= e->reaches && !e->paths[i]->reaches;
		by_port |= *e->paths[i]->lost_client_ports != '\0';
		unsure |= e->paths[i]->depends_on_address;
	}
	out_printf(o, BOLD, "%s %s %s with %s%s%s%s.\n", e->client,
		   e->reaches ? "reaches" : "does not reach", e->server, e->service,
		   partly ? ", but not on every path" : "",
		   by_port ? ", depending on the client's port" : "",
		   unsure ? ", as far as the addresses are known" : "");
	for (size_t i = 0; i < e->n_notes; i++)
		out_wrapped(o, 0, e->notes[i]);
	for (size_t i = 0; i < e->n_paths; i++)
		show_path(o, e->paths[i]);
}

enum hv_rc cmd_firewall_explain(struct cli *cli)
{
	Hv__FirewallExplainRequest query = HV__FIREWALL_EXPLAIN_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const struct options *o = &cli->options;
	enum hv_rc rc;

	if (!o->from == !o->to)
		return cli_fail(cli, HV_USAGE, "hvcluster help firewall explain",
				"give the other end with either " OPT("--from") " or " OPT("--to"));
	query.vm = (char *)cli->args[0];
	query.service = (char *)cli->args[1];
	query.other = (char *)(o->to ? o->to : o->from);
	query.outgoing = o->to != NULL;
	query.client_port = o->client_port;
	query.multicast = (char *)(o->multicast ? o->multicast : "");
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_FIREWALL_EXPLAIN, &query.base, &r);
	if (rc != HV_OK)
		return rc;
	if (o->json) {
		json_show(cli, r, json_of(&r->firewall_explain->base), false);
		return HV_OK;
	}
	show_stale(cli, r);
	show_verdict(&cli->out, r->firewall_explain);
	return HV_OK;
}
