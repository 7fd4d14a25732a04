/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster init --adopt: this host of an existing corosync cluster becomes a member. */
#include "cli/cluster/check.h"
#include "cli/output/document.h"
#include "cli/output/notice.h"
#include "cli/members/setting_up.h"
#include "fence/timing.h"
#include "setup/adoption.h"
#include "setup/host.h"

#include <jansson.h>
#include <string.h>
#include <unistd.h>

#define LISTENS_MS 30000
#define UNCHANGED "; nothing was changed"

struct adopting {
	struct cli *cli;
	struct ring_conf conf;
	struct member m;
	const struct ring_node *self;
	const char *pending[HV_MAX_NODES]; /* names of the other hosts that are not adopted yet */
	size_t n_pending;
};

/* ---------------------------------------------------------------- may it be done? */

static enum hv_rc read_cluster(struct adopting *a)
{
	_cleanup_(host_found_done) struct host_found found = {0};
	_cleanup_free_ char *why = NULL, *provider = NULL;

	host_look(a->m.root, &found);
	if (found.before == HOST_NEW)
		return cli_fail(a->cli, HV_NOT_FOUND, "hvcluster init",
				"this host has no corosync cluster to adopt");
	if (found.before == HOST_MEMBER)
		return cli_fail(a->cli, HV_EXISTS, "hvcluster status",
				"clusterd runs on this host already" UNCHANGED);
	if (host_read_conf(a->m.root, &a->conf, &why) != HV_OK)
		return cli_fail(a->cli, HV_REFUSED, "correct the file on every host",
				COROSYNC_CONF ": %s" UNCHANGED, why);
	provider = ring_conf_value(&a->conf, "quorum", "provider");
	if (!provider || strcmp(provider, "corosync_votequorum") != 0)
		return cli_fail(
		    a->cli, HV_REFUSED,
		    "add 'provider: corosync_votequorum' on every host, and restart corosync",
		    COROSYNC_CONF " names no quorum provider" UNCHANGED);
	snprintf(a->m.cluster, sizeof(a->m.cluster), "%s", found.cluster ? found.cluster : "");
	return HV_OK;
}

static enum hv_rc find_self(struct adopting *a)
{
	uint32_t id = host_corosync_number("runtime.votequorum.this_node_id", 0);

	for (const struct ring_node *n = a->conf.nodes; n < a->conf.nodes + a->conf.n_nodes; n++) {
		if (!n->name || !n->address[0])
			return cli_fail(a->cli, HV_REFUSED,
					"add that line to each node, on every host; then run "
					"'corosync-cfgtool -R', which restarts nothing",
					"node %u in " COROSYNC_CONF " lacks " SUBJECT UNCHANGED,
					n->id, n->name ? "ring0_addr: ADDRESS" : "name: HOSTNAME");
		if (n->id == id)
			a->self = n;
	}
	if (!a->self)
		return cli_fail(a->cli, HV_REFUSED, SHELL_CMD("systemctl status corosync"),
				"corosync does not run here as a node of " COROSYNC_CONF UNCHANGED);
	snprintf(a->m.name, sizeof(a->m.name), "%s", a->self->name);
	for (size_t i = 0; i < MEMBER_LINKS; i++)
		snprintf(a->m.address[i], sizeof(a->m.address[i]), "%s",
			 a->self->address[i] ? a->self->address[i] : "");
	return HV_OK;
}

static enum hv_rc check_rivals(struct adopting *a)
{
	const char *rival, *host = "another host";
	hv_node_id id;

	if (!host_rival_in_ring(&rival, &id))
		return HV_OK;
	for (size_t i = 0; i < a->conf.n_nodes; i++)
		if (a->conf.nodes[i].id == id)
			host = a->conf.nodes[i].name;
	return cli_fail(a->cli, HV_REFUSED,
			"doc/reference/by-hand.md says how to stop it while the VMs keep running",
			"%s runs on %s and may start and stop VMs, too" UNCHANGED, rival, host);
}

static enum hv_rc check_keys(struct adopting *a)
{
	_cleanup_free_ char *key = adoption_key_file(a->m.root, &a->conf);
	struct pki_uses uses;

	if (access(key, R_OK) != 0)
		return cli_fail(
		    a->cli, HV_REFUSED,
		    "run corosync-keygen on one host, and copy the file to the others",
		    TYPED("%s") " is missing, by which the hosts recognize each other" UNCHANGED,
		    key);
	if (adoption_begun(a->m.root) || adoption_has_ca(a->m.root))
		return HV_OK;
	pki_uses_find(a->m.root, &uses);
	for (size_t i = 0; i < PKI_USES; i++)
		if (access(uses.at[i].ca, F_OK) == 0)
			return cli_fail(
			    a->cli, HV_REFUSED,
			    "move libvirt's certificates and keys away" OR_ELSE
			    "keep them, and follow doc/reference/by-hand.md from step 3",
			    "libvirt has certificates already (%s), which would be "
			    "replaced" UNCHANGED,
			    uses.at[i].ca);
	return HV_OK;
}

/* ---------------------------------------------------------------- choosing */

/* corosync's timeouts are not ours to change. Why they rule out a watchdog; NULL: they do not. */
static const char *watchdog_obstacle(const struct adopting *a)
{
	bool device = ring_has_device(a->conf.base);
	uint32_t token = host_corosync_number("runtime.config.totem.token", 0);
	uint32_t consensus = host_corosync_number("runtime.config.totem.consensus", 0);
	struct timing t = {.lease_ms = timing_least_lease_ms(token, consensus)};

	t.watchdog_ms = (t.lease_ms + TIMING_FEED_MARGIN_MS + 999) / 1000 * 1000;
	if (device &&
	    host_corosync_number("quorum.device.sync_timeout", UINT32_MAX) > DEVICE_SYNC_TIMEOUT_MS)
		return "the quorum device may answer so late that the surviving host would be "
		       "reset";
	if (device)
		t.device_ms = 2 * DEVICE_SYNC_TIMEOUT_MS + token + consensus;
	return timing_wrong(&t, token, consensus) ? "corosync's token timeout is too long" : NULL;
}

static enum hv_rc choose_watchdog(struct adopting *a)
{
	const char *obstacle = a->cli->options.watchdog ? NULL : watchdog_obstacle(a);

	if (!obstacle)
		return setup_choose_watchdog(a->cli, &a->m);
	cli_notice(a->cli, NOTICE_NO_FENCING, "no watchdog is used: %s (doc/reference/by-hand.md)",
		   obstacle);
	return HV_OK;
}

static enum hv_rc choose_steps(struct adopting *a, const struct member_step **ret)
{
	const struct ring_node *first = &a->conf.nodes[0];
	_cleanup_free_ char *hint = NULL;
	bool alone;

	for (const struct ring_node *n = first; n < first + a->conf.n_nodes; n++)
		if (n != a->self && !join_listens(n->address[0], 0))
			a->pending[a->n_pending++] = n->name;
	alone = a->n_pending == a->conf.n_nodes - 1;
	*ret = alone || adoption_has_ca(a->m.root) ? adoption_first_steps : adoption_further_steps;
	if (!alone || a->self == first || adoption_has_ca(a->m.root))
		return HV_OK;
	hint = hv_xasprintf(SAME_COMMAND " on %s first; if that is done, open TCP port %d there",
			    first->name, JOIN_PORT);
	return cli_fail(a->cli, HV_REFUSED, hint,
			"no adopted host answers, and %s makes the cluster's CA" UNCHANGED,
			first->name);
}

/* ---------------------------------------------------------------- adopting */

static void describe(struct adopting *a)
{
	struct cli *cli = a->cli;

	if (cli->options.json)
		return;
	out_printf(&cli->out, PLAIN, "This host of an existing corosync cluster is adopted:\n\n");
	setup_line(cli, "cluster", "%s", a->m.cluster);
	setup_line(cli, "host", "%s, %s", a->m.name, a->m.address[0]);
	setup_describe_watchdog(cli, &a->m.watchdog);
	fputc('\n', cli->out.file);
	out_paragraphs(&cli->out,
		       "corosync keeps running with its configuration. libvirt gets certificates "
		       "and an open port for live migrations. VMs that run here go on running, and "
		       "belong to the cluster only when they are added to it.\n");
}

/* Until the last host is adopted, clusterd may lack the majority that it needs to take part. */
static enum hv_rc await(struct adopting *a)
{
	if (!a->n_pending)
		return setup_await(a->cli);
	if (join_listens(a->m.address[0], LISTENS_MS))
		return HV_OK;
	return cli_fail(a->cli, HV_TIMEOUT, SHELL_CMD("journalctl -u clusterd"),
			"all is set up, but this host does not answer the others at TCP port %d",
			JOIN_PORT);
}

static void print_json(const struct adopting *a)
{
	json_t *pending = json_array(), *o;

	for (size_t i = 0; i < a->n_pending; i++)
		json_array_append_new(pending, json_text(a->pending[i]));
	o = json_pack("{s:s, s:s, s:s, s:o}", "cluster", a->m.cluster, "node", a->m.name, "address",
		      a->m.address[0], "pending", pending);
	document_put(a->cli, o);
}

static void say_done(const struct adopting *a)
{
	const struct out *o = &a->cli->out;

	out_printf(o, GREEN, "\n%s is adopted.\n", a->m.name);
	for (size_t i = 0; i < a->n_pending; i++)
		out_printf(o, PLAIN, "Still to do on %s: hvcluster init --adopt\n", a->pending[i]);
	if (!a->n_pending)
		setup_say_protection(a->cli, member_has_watchdog(&a->m));
	setup_offer_bmc(a->cli, &a->m);
}

static enum hv_rc adopt(struct adopting *a)
{
	static enum hv_rc (*const preparations[])(struct adopting *) = {
	    read_cluster, find_self, check_rivals, check_keys, choose_watchdog};
	const struct member_step *steps = NULL;
	enum hv_rc rc = setup_allowed(a->cli);

	for (size_t i = 0; rc == HV_OK && i < ARRAY_SIZE(preparations); i++)
		rc = preparations[i](a);
	if (rc == HV_OK)
		rc = choose_steps(a, &steps);
	if (rc != HV_OK)
		return rc;
	describe(a);
	rc = setup_confirm(a->cli);
	if (rc == HV_OK)
		rc = setup_run(a->cli, &a->m, steps,
			       "the same command: it goes on where it stopped");
	return rc == HV_OK ? await(a) : rc;
}

enum hv_rc setup_adopt(struct cli *cli)
{
	struct adopting a = {.cli = cli, .m = {.root = ""}};
	enum hv_rc rc;

	if (cli->n_args || cli->options.address || cli->options.link2)
		return cli_fail(cli, HV_USAGE, "hvcluster init --adopt",
				OPT("--adopt") " takes the cluster's name and the addresses from "
					       "corosync.conf");
	rc = adopt(&a);
	if (rc == HV_OK && cli->options.json)
		print_json(&a);
	else if (rc == HV_OK)
		say_done(&a);
	if (rc == HV_OK && !a.n_pending)
		check_after_setup(cli);
	ring_conf_done(&a.conf);
	return rc;
}
