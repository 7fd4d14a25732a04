/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster init: this host becomes the first one of a new cluster. */
#include "cli/cluster/check.h"
#include "cli/output/document.h"
#include "cli/members/setting_up.h"
#include "setup/host.h"

#include <jansson.h>
#include <string.h>

#define DEFAULT_NAME "hvcluster"

static enum hv_rc is_member(struct cli *cli, const struct host_found *f)
{
	_cleanup_free_ char *rest = hv_xasprintf(
	    "hvcluster status; if the cluster has no storage yet: %s", init_local_steps);

	return cli_fail(cli, HV_EXISTS, cli->options.local ? rest : "hvcluster status",
			"this host is in the cluster " SUBJECT " already (%s); nothing was changed",
			f->cluster ? f->cluster : "", f->members);
}

static enum hv_rc has_other(struct cli *cli, const struct host_found *f)
{
	if (f->why)
		return cli_fail(cli, HV_REFUSED,
				"correct that line" OR_COMMA
				"if no cluster needs the file: mv " COROSYNC_CONF " /root/",
				COROSYNC_CONF " is there already and cannot be used: %s; nothing "
					      "was changed",
				f->why);
	return cli_fail(cli, HV_REFUSED,
			"if that cluster is gone: mv " COROSYNC_CONF
			" /root/, and this command again; to have its VMs managed: " CMD(
			    "hvcluster init --adopt") ", on each of its hosts",
			"corosync has a cluster%s%s%s already (%s); nothing was changed",
			f->cluster ? " '" : "", f->cluster ? f->cluster : "", f->cluster ? "'" : "",
			f->members);
}

/* Refuses a host that has a cluster. The new cluster's name is the typed one, an earlier try's, or the default. */
static enum hv_rc check_host(struct cli *cli, struct member *m)
{
	const char *name = cli->args[0];
	struct host_found found;
	enum hv_rc rc = HV_OK;

	host_look(m->root, &found);
	if (found.before == HOST_MEMBER)
		rc = is_member(cli, &found);
	else if (found.before == HOST_OTHER)
		rc = has_other(cli, &found);
	if (!name)
		name = found.before == HOST_BEGUN && found.cluster ? found.cluster : DEFAULT_NAME;
	snprintf(m->cluster, sizeof(m->cluster), "%s", name);
	host_found_done(&found);
	return rc;
}

static void describe(struct cli *cli, const struct member *m)
{
	if (cli->options.json)
		return;
	out_printf(&cli->out, PLAIN, "This host becomes the first one of a new cluster:\n\n");
	setup_line(cli, "cluster", "%s", m->cluster);
	setup_describe(cli, m);
	init_describe_storage(cli);
	fputc('\n', cli->out.file);
	out_paragraphs(
	    &cli->out,
	    "corosync gets a new configuration and a new key, libvirt certificates and an "
	    "open port for live migrations. VMs that run here go on running, and belong to "
	    "the cluster only when they are added to it.\n");
}

/* Reports success before it makes a token, because the cluster works without one. */
static enum hv_rc say_done(struct cli *cli, const struct member *m)
{
	_cleanup_free_ char *address = NULL, *token = NULL;
	json_t *o;
	enum hv_rc rc;

	if (!cli->options.json) {
		out_printf(&cli->out, GREEN, "\nThe cluster '%s' works, with one host.\n",
			   m->cluster);
		init_offer_local_storage(cli);
		setup_offer_bmc(cli, m);
		if (!*m->address[1])
			out_printf(
			    &cli->out, PLAIN,
			    "\nA single network that fails for a few seconds gets hosts reset or "
			    "fenced. "
			    "Name a second one, through another switch:\n"
			    "  hvcluster settings set migration_network SUBNET\n"
			    "Or ride out a switch's reboot, at the price of failovers by watchdog "
			    "that "
			    "begin so much later:\n  hvcluster settings set network_outage_s 90\n");
	}
	rc = setup_make_token(cli, &address, &token);
	if (rc != HV_OK)
		return rc;
	if (!cli->options.json) {
		setup_say_token(cli, address, token);
		return HV_OK;
	}
	o = json_pack("{s:s, s:s, s:s, s:s}", "cluster", m->cluster, "node", m->name, "address",
		      address, "token", token);
	document_put(cli, o);
	return HV_OK;
}

enum hv_rc cmd_init(struct cli *cli)
{
	struct member m = {.root = ""};
	enum hv_rc rc = cli->args[0] ? cli_check_name(cli, "cluster", cli->args[0]) : HV_OK;

	if (rc == HV_OK && cli->options.adopt && cli->options.local)
		return cli_fail(cli, HV_USAGE,
				CMD("hvcluster storage add NAME FOLDER --local") ", afterwards",
				OPT("--local") " is for a new cluster, not for " OPT("--adopt"));
	if (rc == HV_OK && cli->options.adopt)
		return setup_adopt(cli);
	if (rc == HV_OK)
		rc = setup_allowed(cli);
	if (rc == HV_OK)
		rc = check_host(cli, &m);
	if (rc == HV_OK)
		rc = setup_choose(cli, &m);
	if (rc != HV_OK)
		return rc;
	describe(cli, &m);
	rc = setup_confirm(cli);
	if (rc == HV_OK) {
		member_first_conf(&m);
		rc = setup_run(cli, &m, member_first_steps,
			       "the same command: it goes on where it stopped");
	}
	member_done(&m);
	if (rc == HV_OK)
		rc = setup_await(cli);
	if (rc == HV_OK)
		check_after_setup(cli);
	if (rc == HV_OK && cli->options.local)
		rc = init_add_local_storage(cli);
	return rc == HV_OK ? say_done(cli, &m) : rc;
}
