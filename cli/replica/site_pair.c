/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster site token and site pair: two clusters get to know each other. */
#include "cli/replica/site.h"

#include "base/clock.h"
#include "cli/output/notice.h"
#include "cli/pause.h"
#include "cli/replica/replicas.h"
#include "pki/nodes.h"
#include "setup/address.h"
#include "setup/join_ask.h"
#include "setup/site/dial.h"
#include "setup/site/hosts.h"
#include "setup/token.h"

#include <jansson.h>

#define LISTENS_MS 5000
#define PAUSE_MS 100
#define LOOK "hvcluster site list"
#define NEW_TOKEN "'hvcluster site token' at the other site prints the whole command"

/* ---- this site */

static enum hv_rc read_own_ca(struct cli *cli, uint8_t ret[PKI_ID_LEN])
{
	_cleanup_free_ char *why = NULL;
	struct pki_uses uses;
	const struct pki_use *use = &uses.at[PKI_LIBVIRT_SERVER];
	struct pki_facts facts;

	pki_uses_find("", &uses);
	if (pki_look(use->ca, use->cert, use->key, NULL, pki_now_s(), &facts, &why) == HV_OK &&
	    pki_crt_id(use->ca, ret, &why) == HV_OK)
		return HV_OK;
	return cli_fail(cli, HV_REFUSED,
			CMD("hvcluster pki show") "; " QUOTED_CMD(
			    "hvcluster help pki init") " says how to make certificates",
			"sites know each other by their hosts' certificates, and this host has no "
			"valid one: %s",
			why);
}

/* Fills in the cluster's name, and its hosts with this one first. */
static enum hv_rc describe_own(struct cli *cli, Hv__SitePair *own)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &status;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_STATUS, &r);
	if (rc != HV_OK)
		return rc;
	if (!r->status->active)
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status",
				"this host is not part of an active cluster");
	message_set(&own->cluster, r->status->cluster);
	for (size_t i = 0; i < r->status->n_nodes; i++) {
		Hv__SiteHost *host = MESSAGE_NEW(site_host);

		message_set(&host->name, r->status->nodes[i]->name);
		MESSAGE_APPEND(own, hosts, host);
		if (r->status->nodes[i]->self) {
			own->hosts[i] = own->hosts[0];
			own->hosts[0] = host;
		}
	}
	site_hosts_add_addresses("", own->hosts, own->n_hosts);
	return site_read_addresses(cli, &own->addresses, &own->n_addresses);
}

static enum hv_rc send_command(struct cli *cli, Hv__Command *command, const char *subject,
			       const char *done, Hv__ControlResponse **ret)
{
	return cli_send(cli, command, &(struct request_words){subject, done, LOOK, NULL, NULL},
			ret);
}

/* ---- site token */

static void add_address(struct token *t, const char *address)
{
	for (size_t i = 0; i < t->n_addresses; i++)
		if (strcmp(t->address[i], address) == 0)
			return;
	if (t->n_addresses < TOKEN_ADDRESSES)
		snprintf(t->address[t->n_addresses++], sizeof(t->address[0]), "%s", address);
}

/* The default route's address comes first, since corosync's network may not be routed. */
static void add_addresses(struct token *t, const Hv__SitePair *own)
{
	struct own_address found[ADDRESSES_MAX];

	for (size_t i = 0; i < own->n_addresses; i++)
		add_address(t, own->addresses[i]);
	if (t->n_addresses)
		return;
	if (own_addresses(found))
		add_address(t, found[0].text);
	for (size_t i = 0; i < own->n_hosts; i++)
		if (own->hosts[i]->n_addresses)
			add_address(t, own->hosts[i]->addresses[0]);
}

/* site-server starts with the first token or site, and the other site may call at once. */
static void await_server(struct cli *cli)
{
	uint64_t end_ms = mono_ms() + LISTENS_MS;

	do {
		_cleanup_free_ char *why = NULL;

		if (tcp_reachable("127.0.0.1", SITE_PORT, &why))
			return;
	} while (pause_within(PAUSE_MS, end_ms));
	cli_notice(cli, NOTICE_NOT_LISTENING,
		   "this host does not listen on TCP port %d: clusterd's log says why", SITE_PORT);
}

static void show_token(struct cli *cli, const Hv__ControlResponse *r, const struct token *t,
		       const Hv__SiteTokenAdd *add)
{
	_cleanup_free_ char *text = token_write(t);
	char valid[FORMAT_LEN];

	if (cli->options.json) {
		json_show(cli, r,
			  json_pack("{s:s, s:i}", "token", text, "valid_s", (int)add->valid_s),
			  false);
		return;
	}
	out_printf(&cli->out, PLAIN, "Run this on a host of the other site within %s:\n\n",
		   format_duration(valid, add->valid_s * 1000ULL));
	/* The command is never wrapped, so that it can be copied. */
	fprintf(cli->out.file, "  hvcluster site pair %s\n\n", text);
	out_wrapped(
	    &cli->out, 0,
	    add->grant->n_storages
		? "With --storage STORAGE there, replicas can go both ways."
		: "Add --storage STORAGE there, for the replicas of this site's VMs. This site "
		  "takes none, because no --storage was given here.");
}

enum hv_rc cmd_site_token(struct cli *cli)
{
	_cleanup_message_ Hv__SiteGrant *grant = MESSAGE_NEW(site_grant);
	_cleanup_message_ Hv__SitePair *own = MESSAGE_NEW(site_pair);
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__SiteTokenAdd add = HV__SITE_TOKEN_ADD__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli->args[0] ? cli_check_name(cli, "site", cli->args[0]) : HV_OK;
	uint8_t hash[32];
	struct token t;

	if (!token_new(&t))
		return cli_fail(cli, HV_FAILED, NULL, "the kernel gives no random numbers");
	if (rc != HV_OK || (rc = site_read_grant(cli, grant)) != HV_OK ||
	    (rc = describe_own(cli, own)) != HV_OK || (rc = read_own_ca(cli, t.ca)) != HV_OK)
		return rc;
	t.for_site = true;
	add_addresses(&t, own);
	if (!t.n_addresses)
		return cli_fail(cli, HV_BAD_CONFIG, SAME_WITH("--address HOST"),
				"this host has no address that another site could reach");
	token_hash(t.secret, sizeof(t.secret), hash);
	add.id = t.id;
	add.secret_hash = (ProtobufCBinaryData){sizeof(hash), hash};
	add.valid_s = cli->options.valid_s ? cli->options.valid_s : TOKEN_VALID_S;
	add.name = (char *)(cli->args[0] ? cli->args[0] : "");
	add.grant = grant;
	command.body_case = HV__COMMAND__BODY_SITE_TOKEN_ADD;
	command.site_token_add = &add;
	rc = send_command(cli, &command, "the token", "made", &r);
	if (rc != HV_OK)
		return rc;
	await_server(cli);
	show_token(cli, r, &t, &add);
	return HV_OK;
}

/* ---- site pair */

/* "-" reads it from standard input, hidden from ps. */
static enum hv_rc read_token(struct cli *cli, struct token *ret)
{
	_cleanup_free_ char *why = NULL;
	const char *typed = cli->args[0];
	uint8_t own_ca[PKI_ID_LEN];
	char line[4096] = "";
	enum hv_rc rc;

	if (strcmp(typed, "-") == 0) {
		typed = fgets(line, sizeof(line), cli->in) ? line : "";
		line[strcspn(line, "\r\n")] = '\0';
	}
	if (token_read_for_site(typed, ret, &why) != HV_OK)
		return cli_fail(cli, HV_BAD_INPUT, NEW_TOKEN, "%s", why);
	rc = read_own_ca(cli, own_ca);
	if (rc == HV_OK && memcmp(own_ca, ret->ca, sizeof(own_ca)) == 0)
		return cli_fail(
		    cli, HV_REFUSED, SAME_COMMAND " on a host of the other site",
		    "this token was made by this very cluster, or by one with the same CA");
	return rc;
}

/* Before the token is used, so that a slip leaves nothing at the other site. */
static enum hv_rc check_storages(struct cli *cli, const Hv__SiteGrant *grant)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base, &r);

	for (size_t i = 0; rc == HV_OK && i < grant->n_storages; i++) {
		bool found = false;

		for (size_t k = 0; k < r->storage_list->n_storages; k++)
			found |=
			    strcmp(r->storage_list->storages[k]->name, grant->storages[i]) == 0;
		if (!found)
			rc = cli_fail(cli, HV_NOT_FOUND, "hvcluster storage list",
				      "there is no storage " SUBJECT, grant->storages[i]);
	}
	return rc;
}

static enum hv_rc report_refusal(struct cli *cli, const Hv__SiteResponse *answer)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf("open TCP port %d between the sites, and repeat this command. The port is "
			 "closed once the token has expired. " QUOTED_CMD(
			     "hvcluster site token --address HOST") " there names another address",
			 SITE_PORT);

	if (answer->rc == HV_TRY_AGAIN)
		return cli_fail(cli, HV_TRY_AGAIN, hint, "the other site cannot be reached (%s)",
				answer->text);
	if (answer->rc == HV_OK)
		return cli_fail(cli, HV_PROTOCOL, NULL,
				"the other site's answer is not understood");
	return cli_fail(cli, answer->rc,
			answer->rc == HV_EXISTS
			    ? "a token with another name for this site: " QUOTED_CMD(
				  "hvcluster site token NAME") " there"
			: answer->rc == HV_PROTOCOL ? SAME_COMMAND ", after that upgrade"
						    : "a new token: " NEW_TOKEN,
			"the other site refuses: %s", answer->text);
}

static enum hv_rc call_other(struct cli *cli, struct token *t, const Hv__SitePair *own,
			     Hv__SiteWord **ret)
{
	_cleanup_message_ Hv__SiteResponse *answer = NULL;
	Hv__SiteRequest request = HV__SITE_REQUEST__INIT;
	Hv__ReplicaPeer peer = HV__REPLICA_PEER__INIT;
	char *addresses[TOKEN_ADDRESSES];
	struct join_wire *wire = NULL;
	Hv__SitePair pair = *own;

	for (size_t i = 0; i < t->n_addresses; i++)
		addresses[peer.n_addresses++] = t->address[i];
	peer.addresses = addresses;
	peer.ca = (ProtobufCBinaryData){sizeof(t->ca), t->ca};
	pair.token = t->id;
	pair.secret = (ProtobufCBinaryData){sizeof(t->secret), t->secret};
	request.body_case = HV__SITE_REQUEST__BODY_PAIR;
	request.pair = &pair;
	answer = site_dial(&peer, &request, &wire);
	join_wire_close(wire);
	if (answer->rc == HV_OK)
		*ret = steal_ptr(answer->word);
	return *ret ? HV_OK : report_refusal(cli, answer);
}

static enum hv_rc add_other(struct cli *cli, struct token *t, const Hv__SiteWord *word,
			    Hv__SiteGrant *grant)
{
	const char *name = cli->options.name ? cli->options.name : word->cluster;
	_cleanup_free_ char *subject = hv_xasprintf("site %.64s", name);
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__SiteAdd add = HV__SITE_ADD__INIT;
	char *addresses[TOKEN_ADDRESSES];
	enum hv_rc rc;

	if (!hv_name_valid(name))
		return cli_fail(
		    cli, HV_BAD_INPUT, SAME_WITH("--as NAME"),
		    "the other cluster's name, " SUBJECT_CUT(64) ", cannot be that of a site",
		    name);
	/* The hosts' own addresses follow the other site's word. */
	for (size_t i = 0; i < t->n_addresses; i++)
		if (!site_hosts_have_address(word->hosts, word->n_hosts, t->address[i]))
			addresses[add.n_addresses++] = t->address[i];
	add.addresses = addresses;
	add.name = (char *)name;
	add.ca = (ProtobufCBinaryData){sizeof(t->ca), t->ca};
	add.hosts = word->hosts;
	add.n_hosts = word->n_hosts;
	add.grant = grant;
	command.body_case = HV__COMMAND__BODY_SITE_ADD;
	command.site_add = &add;
	rc = send_command(cli, &command, subject, "paired", &r);
	if (rc != HV_OK)
		cli_notice(cli, NOTICE_PARTLY_DONE,
			   "the other site has paired already, and the same token works again%s",
			   rc == HV_EXISTS ? ", with --as NAME" : "");
	if (rc != HV_OK)
		return rc;
	await_server(cli);
	if (cli->options.json)
		json_show(cli, r, json_pack("{s:s}", "site", name), false);
	else
		out_printf(&cli->out, PLAIN,
			   "%s: paired. '" LOOK
			   "' at each site shows whether it reaches the other.\n",
			   subject);
	return HV_OK;
}

enum hv_rc cmd_site_pair(struct cli *cli)
{
	_cleanup_message_ Hv__SiteGrant *grant = MESSAGE_NEW(site_grant);
	_cleanup_message_ Hv__SitePair *own = MESSAGE_NEW(site_pair);
	_cleanup_message_ Hv__SiteWord *word = NULL;
	enum hv_rc rc = cli->options.name ? cli_check_name(cli, "site", cli->options.name) : HV_OK;
	struct token t;

	if (rc == HV_OK)
		rc = site_read_grant(cli, grant);
	if (rc == HV_OK)
		rc = read_token(cli, &t);
	if (rc == HV_OK)
		rc = describe_own(cli, own);
	if (rc == HV_OK)
		rc = check_storages(cli, grant);
	if (rc == HV_OK)
		rc = call_other(cli, &t, own, &word);
	return word ? add_other(cli, &t, word, grant) : rc;
}
