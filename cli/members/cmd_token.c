/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster token: makes the token with which one more host may join. */
#include "cli/output/document.h"
#include "cli/output/notice.h"
#include "cli/members/setting_up.h"
#include "pki/files.h"
#include "pki/nodes.h"
#include "setup/corosync_conf.h"
#include "setup/join_ask.h"
#include "setup/token.h"

#include <jansson.h>
#include <string.h>
#include <unistd.h>

#define LISTENS_MS 5000

static uint32_t valid_s(const struct cli *cli)
{
	return cli->options.valid_s ? cli->options.valid_s : TOKEN_VALID_S;
}

/* Addresses of this host come first in the token: this host certainly works. */
static void add_addresses(struct token *t, const struct ring_conf *conf, bool own)
{
	for (size_t i = 0; i < conf->n_nodes; i++) {
		const char *address = conf->nodes[i].address[0];

		if (!address || pki_address_is_own(address) != own ||
		    t->n_addresses == TOKEN_ADDRESSES)
			continue;
		snprintf(t->address[t->n_addresses++], sizeof(t->address[0]), "%s", address);
	}
}

static enum hv_rc fill(struct cli *cli, struct token *t)
{
	_cleanup_datum_ gnutls_datum_t text = {0};
	_cleanup_free_ char *why = NULL;
	struct ring_conf conf = {0};
	enum hv_rc rc;

	if (access(PKI_DIR "/ca-key.pem", F_OK) != 0)
		return cli_fail(cli, HV_REFUSED,
				SAME_COMMAND
				" on the host where " QUOTED_CMD("hvcluster pki init") " was run",
				"this host does not have the key of the cluster's CA (" PKI_DIR
				"/ca-key.pem), which a new host's certificate needs");
	if (!token_new(t))
		return cli_fail(cli, HV_FAILED, NULL, "the kernel gives no random numbers");
	rc = pki_crt_id(PKI_DIR "/ca-cert.pem", t->ca, &why);
	if (rc == HV_OK)
		rc = pki_file_read(COROSYNC_CONF, &text, &why);
	if (rc == HV_OK)
		rc = ring_conf_read((const char *)text.data, &conf, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, NULL, "%s", why);
	add_addresses(t, &conf, true);
	add_addresses(t, &conf, false);
	ring_conf_done(&conf);
	return t->n_addresses ? HV_OK
			      : cli_fail(cli, HV_BAD_CONFIG, NULL,
					 COROSYNC_CONF " has no host with a ring0_addr");
}

static enum hv_rc send_token(struct cli *cli, const struct token *t)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__TokenAdd add = HV__TOKEN_ADD__INIT;
	uint8_t hash[32];

	token_hash(t->secret, sizeof(t->secret), hash);
	add.id = (char *)t->id;
	add.secret_hash = (ProtobufCBinaryData){sizeof(hash), hash};
	add.valid_s = valid_s(cli);
	command.body_case = HV__COMMAND__BODY_TOKEN_ADD;
	command.token_add = &add;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = &command;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_COMMAND, &response);
}

enum hv_rc setup_make_token(struct cli *cli, char **ret_address, char **ret_token)
{
	struct token t;
	enum hv_rc rc;

	rc = fill(cli, &t);
	if (rc == HV_OK)
		rc = send_token(cli, &t);
	if (rc != HV_OK)
		return rc;
	/* The join server starts with the first token, so it may need a moment. */
	if (!join_listens(t.address[0], LISTENS_MS))
		cli_notice(cli, NOTICE_NOT_LISTENING,
			   "this host does not answer at %s, TCP port %d (clusterd's option "
			   "--no-join-server, or a firewall?): the new host will ask the others",
			   t.address[0], JOIN_PORT);
	*ret_address = hv_xstrdup(t.address[0]);
	*ret_token = token_write(&t);
	return HV_OK;
}

void setup_say_token(struct cli *cli, const char *address, const char *token)
{
	_cleanup_free_ char *seconds = hv_xasprintf("%u s", valid_s(cli));

	out_printf(&cli->out, PLAIN,
		   "\nTo add a host, install hvcluster there and run this within %s:\n\n",
		   valid_s(cli) == TOKEN_VALID_S ? "an hour" : seconds);
	/* The command is never wrapped, so that it can be copied. */
	fprintf(cli->out.file, "  hvcluster join %s %s\n\n", address, token);
	out_printf(&cli->out, PLAIN, "It is for one host. 'hvcluster token' makes the next.\n");
}

enum hv_rc cmd_token(struct cli *cli)
{
	_cleanup_free_ char *address = NULL, *token = NULL;
	enum hv_rc rc = setup_make_token(cli, &address, &token);
	json_t *o;

	if (rc != HV_OK)
		return rc;
	if (!cli->options.json) {
		setup_say_token(cli, address, token);
		return HV_OK;
	}
	o = json_pack("{s:s, s:s, s:i}", "address", address, "token", token, "valid_s",
		      (int)valid_s(cli));
	document_put(cli, o);
	return HV_OK;
}
