/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster join, node replace: this host becomes a member of a cluster that exists. */
#include "base/clock.h"
#include "cli/cluster/check.h"
#include "cli/output/document.h"
#include "cli/output/notice.h"
#include "cli/members/replace_offer.h"
#include "cli/members/setting_up.h"
#include "resource/state/level.h"
#include "setup/address.h"
#include "setup/adoption.h"
#include "setup/host.h"
#include "setup/join_ask.h"
#include "setup/new_member.h"
#include "setup/qdevice.h"
#include "setup/token.h"
#include "setup/witness.h"

#include <jansson.h>
#include <string.h>

#define HELLO_MS 15000
#define HOST_MS 240000 /* until every member has the new node list */
#define AGAIN SAME_COMMAND ": it goes on where it stopped"

struct joining {
	struct cli *cli;
	struct token token;
	struct member m;
	bool begun; /* an earlier try has left something */
	const char *list[TOKEN_ADDRESSES + 1];
	struct join_members members;
	struct join_answered who;
	const char *replaces; /* the node whose place this host takes; NULL: none */
	bool keep_devices;
};

/* ---------------------------------------------------------------- what was typed */

/* "join ADDRESS TOKEN" or "join TOKEN"; "-" reads the token from standard input, hidden from ps. */
static enum hv_rc read_typed(struct joining *j)
{
	struct cli *cli = j->cli;
	const char *typed = cli->args[cli->n_args - 1];
	_cleanup_free_ char *why = NULL;
	char line[4096];
	enum hv_rc rc;

	if (strcmp(typed, "-") == 0) {
		typed = fgets(line, sizeof(line), cli->in) ? line : "";
		line[strcspn(line, "\r\n")] = '\0';
	}
	rc = token_read(typed, &j->token, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc,
				"copy the whole line that " QUOTED_CMD(
				    "hvcluster token") " prints on a host of the cluster",
				"%s", why);
	if (cli->n_args == cli->command->max_args)
		j->list[j->members.n_list++] = cli->args[cli->n_args - 2];
	for (size_t i = 0; i < j->token.n_addresses; i++)
		j->list[j->members.n_list++] = j->token.address[i];
	j->members.list = j->list;
	memcpy(j->members.ca, j->token.ca, sizeof(j->members.ca));
	return HV_OK;
}

static enum hv_rc check_host(struct joining *j)
{
	struct host_found f;
	enum hv_rc rc = HV_OK;

	j->begun = new_member_begun(j->m.root) && !adoption_begun(j->m.root);
	host_look(j->m.root, &f);
	if (!j->begun && f.before == HOST_MEMBER)
		rc = cli_fail(j->cli, HV_EXISTS, "hvcluster status",
			      "this host is in the cluster " SUBJECT
			      " already (%s); nothing was changed",
			      f.cluster ? f.cluster : "", f.members);
	else if (!j->begun && f.before != HOST_NEW)
		rc = cli_fail(
		    j->cli, HV_REFUSED,
		    "if no cluster needs it: mv " COROSYNC_CONF " /root/, and this command again",
		    COROSYNC_CONF
		    " has a cluster already: " SUBJECT
		    "%s%s; 'host remove' leaves this file behind, too; nothing was changed",
		    f.cluster ? f.cluster : "", f.members ? ", with " : "",
		    f.members ? f.members : "");
	host_found_done(&f);
	return rc;
}

/* ---------------------------------------------------------------- the cluster */

static enum hv_rc not_asked(struct joining *j, enum hv_rc rc, const char *why)
{
	if (rc == HV_REFUSED)
		return cli_fail(j->cli, rc, CMD("hvcluster token") ", on a host of the cluster",
				"no host was found that belongs to this token: %s", why);
	return cli_fail(
	    j->cli, HV_NO_DAEMON,
	    "on a host of the cluster: systemctl status clusterd; a firewall has to let "
	    "TCP port 5420 through",
	    "no host of the cluster answers: %s", why);
}

static enum hv_rc refused(struct joining *j, const Hv__JoinResponse *r)
{
	return cli_fail(j->cli, (enum hv_rc)r->rc, r->hint, "%s",
			*r->text ? r->text : hv_rc_text(r->rc));
}

static enum hv_rc ask(struct joining *j, Hv__JoinRequest *request, unsigned ms,
		      Hv__JoinResponse **ret)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	request->version = JOIN_VERSION;
	rc = join_ask(&j->members, request, ms, ret, &j->who, &why);
	return rc == HV_OK ? rc : not_asked(j, rc, why);
}

/* The second link's address, if there is only one that it can be. */
static void guess_link2(struct joining *j)
{
	struct own_address all[ADDRESSES_MAX];
	size_t n = own_addresses(all), found = 0;

	for (size_t i = 0; i < n; i++) {
		if (strchr(all[i].text, ':') || strcmp(all[i].text, j->m.address[0]) == 0)
			continue;
		memcpy(j->m.address[1], all[i].text, sizeof(all[i].text));
		found++;
	}
	if (found != 1)
		*j->m.address[1] = '\0';
}

static enum hv_rc meet(struct joining *j)
{
	_cleanup_answer_ Hv__JoinResponse *r = NULL;
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinHello hello = HV__JOIN_HELLO__INIT;
	enum hv_rc rc;

	request.body_case = HV__JOIN_REQUEST__BODY_HELLO;
	request.hello = &hello;
	rc = ask(j, &request, HELLO_MS, &r);
	if (rc != HV_OK)
		return rc;
	if (r->rc != HV_OK)
		return refused(j, r);
	if (r->has_device && !qdevice_installed(j->m.root))
		return cli_fail(j->cli, HV_REFUSED, QDEVICE_INSTALL,
				"the cluster has a quorum device, and corosync-qdevice is not "
				"installed here; nothing was changed");
	/* The cluster refuses the witness only by the address or name that it knows of it. */
	if (r->has_device && witness_was_here(r->cluster))
		cli_notice(
		    j->cli, NOTICE_FINDING,
		    "this machine has been the cluster's witness. If it still is, do not go on: "
		    "its loss would take two votes away, and stop the other hosts");
	snprintf(j->m.cluster, sizeof(j->m.cluster), "%s", r->cluster);
	snprintf(j->m.address[0], sizeof(j->m.address[0]), "%s", j->who.own);
	if (r->links > 1 && !j->cli->options.link2)
		guess_link2(j);
	rc = setup_choose(j->cli, &j->m);
	if (rc == HV_OK && (r->links > 1) != (*j->m.address[1] != '\0'))
		return cli_fail(j->cli, HV_BAD_INPUT,
				r->links > 1 ? SAME_WITH("--link2 IP") : SAME_WITHOUT("--link2"),
				"the hosts of this cluster have %u link%s; nothing was changed",
				r->links, r->links == 1 ? "" : "s");
	return rc;
}

/* ---------------------------------------------------------------- joining */

static void describe(struct joining *j)
{
	if (j->cli->options.json)
		return;
	out_printf(&j->cli->out, PLAIN, "This host joins a cluster:\n\n");
	setup_line(j->cli, "cluster", "%s, which answers at %s", j->m.cluster, j->who.address);
	setup_describe(j->cli, &j->m);
	fputc('\n', j->cli->out.file);
	out_paragraphs(
	    &j->cli->out,
	    "corosync gets the cluster's configuration and key, libvirt certificates and an "
	    "open port for live migrations. VMs that run here go on running, and belong to "
	    "the cluster only when they are added to it.\n");
}

static enum hv_rc send_host(struct joining *j, char *csr, bool dry_run, Hv__JoinResponse **ret)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinHost host = HV__JOIN_HOST__INIT;
	char *addresses[MEMBER_LINKS] = {j->m.address[0], j->m.address[1]};

	host.token = j->token.id;
	host.secret = (ProtobufCBinaryData){sizeof(j->token.secret), j->token.secret};
	host.name = j->m.name;
	host.addresses = addresses;
	host.n_addresses = *j->m.address[1] ? 2 : 1;
	host.request = csr;
	if (j->replaces)
		host.replaces = (char *)j->replaces;
	host.keep_devices = j->keep_devices;
	host.dry_run = dry_run;
	host.level = HV_LEVEL;
	host.wall_ms = wall_ms();
	request.body_case = HV__JOIN_REQUEST__BODY_HOST;
	request.host = &host;
	return ask(j, &request, HOST_MS, ret);
}

/* Has the cluster check the replacement, and offers the old node's fence devices. */
static enum hv_rc confirm_replacement(struct joining *j)
{
	_cleanup_answer_ Hv__JoinResponse *r = NULL;
	_cleanup_free_ char *csr = NULL, *why = NULL;
	enum hv_rc rc = new_member_request(&j->m, &csr, &why);

	if (rc != HV_OK)
		return cli_fail(j->cli, rc, AGAIN, "%s", why);
	rc = send_host(j, csr, true, &r);
	if (rc == HV_OK)
		rc = r->rc == HV_OK ? replace_offer(j->cli, r, &j->keep_devices) : refused(j, r);
	if (rc == HV_OK)
		rc = setup_confirm(j->cli);
	if (rc != HV_OK && !j->begun)
		new_member_undo(j->m.root);
	return rc;
}

/* Would the cluster refuse the same command again? */
static bool is_final(uint32_t rc)
{
	return rc == HV_REFUSED || rc == HV_NOT_FOUND || rc == HV_EXISTS || rc == HV_BAD_INPUT ||
	       rc == HV_LIMIT || rc == HV_FAILED;
}

/* Asks to be admitted, and waits until every member has the new node list. */
static enum hv_rc be_taken(struct joining *j)
{
	_cleanup_answer_ Hv__JoinResponse *r = NULL;
	_cleanup_free_ char *csr = NULL, *why = NULL;
	enum hv_rc rc = new_member_request(&j->m, &csr, &why);

	if (rc != HV_OK)
		return cli_fail(j->cli, rc, AGAIN, "%s", why);
	if (!j->cli->options.json)
		out_printf(&j->cli->out, PLAIN, "  the cluster's host list ... ");
	fflush(j->cli->out.file);
	rc = send_host(j, csr, false, &r);
	if (rc == HV_OK && r->rc == HV_OK)
		rc = new_member_receive(&j->m, r, &why);
	else if (rc == HV_OK)
		rc = (enum hv_rc)r->rc;
	if (!j->cli->options.json)
		out_printf(&j->cli->out, rc == HV_OK ? GREEN : RED, "%s\n",
			   rc == HV_OK ? "done" : "failed");
	if (!r || rc == HV_OK)
		return rc;
	if (is_final(r->rc))
		new_member_undo(j->m.root);
	return r->rc == HV_OK ? cli_fail(j->cli, rc, AGAIN, "%s", why) : refused(j, r);
}

/* Fetch the cluster's CA: this host can then admit others, also when all older ones are gone. */
static enum hv_rc take_ca(struct joining *j)
{
	_cleanup_answer_ Hv__JoinResponse *r = NULL;
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinCa ca = HV__JOIN_CA__INIT;
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	j->members.root = j->m.root;
	request.body_case = HV__JOIN_REQUEST__BODY_CA;
	request.ca = &ca;
	rc = ask(j, &request, HELLO_MS, &r);
	if (rc != HV_OK)
		return rc;
	if (r->rc != HV_OK)
		return refused(j, r);
	rc = new_member_finish(&j->m, r->ca_key, &why);
	return rc == HV_OK ? rc : cli_fail(j->cli, rc, AGAIN, "%s", why);
}

static enum hv_rc join(struct joining *j)
{
	bool runs;
	enum hv_rc rc = meet(j);

	if (rc != HV_OK)
		return rc;
	describe(j);
	check_before_join(j->cli, j->m.name, &j->members, &j->token);
	runs = j->begun && setup_takes_part(j->cli);
	rc = j->replaces && !runs ? confirm_replacement(j) : setup_confirm(j->cli);
	if (rc == HV_OK && !runs)
		rc = be_taken(j);
	if (rc == HV_OK && !runs)
		rc = setup_run(j->cli, &j->m, new_member_steps, AGAIN);
	if (rc == HV_OK)
		rc = setup_await(j->cli);
	return rc == HV_OK ? take_ca(j) : rc;
}

static void say_done(struct joining *j)
{
	struct cli *cli = j->cli;

	if (cli->options.json) {
		json_t *o = json_pack("{s:s, s:s, s:s}", "cluster", j->m.cluster, "node", j->m.name,
				      "address", j->m.address[0]);

		document_put(cli, o);
		return;
	}
	out_printf(&cli->out, GREEN, "\n%s is a host of the cluster '%s'.\n", j->m.name,
		   j->m.cluster);
	setup_say_protection(cli, member_has_watchdog(&j->m));
	setup_offer_bmc(cli, &j->m);
}

static enum hv_rc run(struct cli *cli, const char *replaces)
{
	struct joining j = {.cli = cli, .m = {.root = ""}, .replaces = replaces};
	enum hv_rc rc = read_typed(&j);

	if (rc == HV_OK)
		rc = setup_allowed(cli);
	if (rc == HV_OK)
		rc = check_host(&j);
	if (rc == HV_OK)
		rc = join(&j);
	if (rc == HV_OK)
		say_done(&j);
	if (rc == HV_OK)
		check_after_setup(cli);
	member_done(&j.m);
	return rc;
}

enum hv_rc cmd_join(struct cli *cli)
{
	return run(cli, NULL);
}

enum hv_rc cmd_node_replace(struct cli *cli)
{
	enum hv_rc rc = cli_check_name(cli, "host", cli->args[0]);

	return rc == HV_OK ? run(cli, cli->args[0]) : rc;
}
