/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster access token add|list|set|rotate|remove */
#include "base/access_token.h"
#include "cli/cli.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/output/show.h"
#include "cli/parse/types.h"
#include "cli/parse/values.h"

#include <jansson.h>
#include <string.h>

#define VALID_DEFAULT "90d"
#define LIST_HINT "hvcluster access token list"

static enum hv_rc read_validity(struct cli *cli, uint32_t *ret_s)
{
	const char *given = cli->options.token_valid ? cli->options.token_valid : VALID_DEFAULT;
	_cleanup_free_ char *why = NULL;
	int64_t seconds = 0;

	if (!value_is(given, "unlimited") && (!type_read_duration(given, 1000, &seconds, &why) ||
					      seconds < 1 || seconds > UINT32_MAX))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help access token add",
				OPT("--valid") " takes a duration such as 12h or 90d, or "
					       "unlimited, not " SUBJECT_CUT(40),
				given);
	*ret_s = (uint32_t)seconds;
	return HV_OK;
}

static bool wants_redfish_list(struct cli *cli)
{
	bool wanted = cli->options.redfish_list && value_is(cli->options.redfish_list, "on");

	if (wanted)
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "do not give this token to fence_redfish: without a system's URI the "
			   "agent would switch any of the token's VMs");
	return wanted;
}

/* `add` describes the token, also after a rotation. */
static void show_new(struct cli *cli, const Hv__ControlResponse *response,
		     const Hv__AccessTokenAdd *add, const char *token)
{
	uint64_t expires_ms = add->valid_s ? format_now_ms() + (uint64_t)add->valid_s * 1000 : 0;
	char date[FORMAT_LEN];

	if (cli->options.json) {
		json_show(cli, response,
			  json_pack("{ss ss ss sb sI sb}", "name", add->name, "token", token,
				    "role", add->role, "guest_admin", add->guest_admin,
				    "expires_wall_ms", (json_int_t)expires_ms, "changed", true),
			  false);
		return;
	}
	/* Alone on the standard output, for TOKEN=$(...). */
	fprintf(cli->out.file, "%s\n", token);
	fflush(cli->out.file);
	out_printf(&cli->err, PLAIN, "token %s: %s, %s%s. It is shown only this once.\n", add->name,
		   add->role, expires_ms ? "valid until " : "never expires",
		   expires_ms ? format_date(date, expires_ms) : "");
}

enum hv_rc cmd_access_token_add(struct cli *cli)
{
	_cleanup_free_ char *token = access_token_new(), *hash = access_token_hash(token);
	_cleanup_free_ char *subject = hv_xasprintf("token %s", cli->args[0]);
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__AccessTokenAdd add = HV__ACCESS_TOKEN_ADD__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "token", cli->args[0]);

	if (rc == HV_OK)
		rc = grant_scope_check(cli);
	if (rc == HV_OK)
		rc = read_validity(cli, &add.valid_s);
	if (rc != HV_OK)
		return rc;
	add.name = (char *)cli->args[0];
	add.role = (char *)(cli->options.role ? cli->options.role : role_name(VIEWER));
	add.guest_admin = cli->options.guest_admin;
	add.redfish_list = wants_redfish_list(cli);
	add.project = (char *)(cli->options.project ? cli->options.project : "");
	add.vms = (char **)cli->options.granted_vms.items;
	add.n_vms = cli->options.granted_vms.count;
	add.hash = hash;
	command.body_case = HV__COMMAND__BODY_ACCESS_TOKEN_ADD;
	command.access_token_add = &add;
	rc = cli_send(cli, &command,
		      &(struct request_words){subject, "added", LIST_HINT, NULL, NULL}, &response);
	if (rc == HV_OK)
		show_new(cli, response, &add, token);
	return rc;
}

enum hv_rc cmd_access_token_set(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("token %s", cli->args[0]);
	Hv__AccessTokenSet set = HV__ACCESS_TOKEN_SET__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "token", cli->args[0]);

	set.name = (char *)cli->args[0];
	set.sets_valid = cli->options.token_valid != NULL;
	set.sets_redfish_list = cli->options.redfish_list != NULL;
	if (rc == HV_OK && !set.sets_valid && !set.sets_redfish_list)
		return cli_fail(cli, HV_BAD_INPUT, OPT("--valid") " 90d, to extend the token",
				"no option says what to change");
	if (rc == HV_OK && set.sets_valid)
		rc = read_validity(cli, &set.valid_s);
	if (rc != HV_OK)
		return rc;
	set.redfish_list = wants_redfish_list(cli);
	command.body_case = HV__COMMAND__BODY_ACCESS_TOKEN_SET;
	command.access_token_set = &set;
	return cli_command(cli, &command,
			   &(struct request_words){subject, "changed", LIST_HINT, NULL, NULL});
}

static enum hv_rc rotate(struct cli *cli, const Hv__AccessTokenInfo *info)
{
	_cleanup_free_ char *token = access_token_new(), *hash = access_token_hash(token);
	_cleanup_free_ char *subject = hv_xasprintf("token %s", info->name);
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__AccessTokenAdd shown = HV__ACCESS_TOKEN_ADD__INIT;
	Hv__AccessTokenSet set = HV__ACCESS_TOKEN_SET__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = HV_OK;

	set.name = info->name;
	set.hash = hash;
	set.grace_s = cli->options.grace_s;
	set.sets_valid = true;
	set.valid_s = info->valid_s;
	if (cli->options.token_valid)
		rc = read_validity(cli, &set.valid_s);
	command.body_case = HV__COMMAND__BODY_ACCESS_TOKEN_SET;
	command.access_token_set = &set;
	if (rc == HV_OK)
		rc = cli_send(cli, &command,
			      &(struct request_words){subject, "rotated", LIST_HINT, NULL, NULL},
			      &response);
	shown.name = info->name;
	shown.role =
	    *info->granted && role_named(info->role) == NO_ROLE ? info->granted : info->role;
	shown.guest_admin = info->guest_admin;
	shown.valid_s = set.valid_s;
	if (rc == HV_OK)
		show_new(cli, response, &shown, token);
	return rc;
}

/* The token is looked up first: one that rotates itself cannot ask afterwards. */
enum hv_rc cmd_access_token_rotate(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_check_name(cli, "token", cli->args[0]);

	if (rc == HV_OK)
		rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ACCESS_TOKEN_LIST, &response);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < response->access_token_list->n_tokens; i++)
		if (strcmp(response->access_token_list->tokens[i]->name, cli->args[0]) == 0)
			return rotate(cli, response->access_token_list->tokens[i]);
	return cli_fail(cli, HV_NOT_FOUND, LIST_HINT, "there is no token " SUBJECT, cli->args[0]);
}

enum hv_rc cmd_access_token_remove(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("token %s", cli->args[0]);
	Hv__AccessTokenRemove body = HV__ACCESS_TOKEN_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "token", cli->args[0]);

	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_ACCESS_TOKEN_REMOVE;
	command.access_token_remove = &body;
	if (rc != HV_OK)
		return rc;
	return cli_command(cli, &command,
			   &(struct request_words){subject, "revoked", LIST_HINT, NULL, NULL});
}

static void show_tokens(struct cli *cli, const Hv__AccessTokenListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};
	char date[FORMAT_LEN];

	table_init(&t, 0, "TOKEN|ROLE|GRANTED|GUESTS|EXPIRES|MADE|BY");
	for (size_t i = 0; i < list->n_tokens; i++) {
		const Hv__AccessTokenInfo *token = list->tokens[i];

		table_cell(&t, BOLD, "%s", token->name);
		table_cell(&t, PLAIN, "%s", token->role);
		table_cell(&t, PLAIN, "%s", token->granted);
		table_cell(&t, PLAIN, "%s",
			   token->guest_admin || role_named(token->role) == ADMIN ? "yes" : "no");
		table_cell(&t,
			   token->expired    ? RED
			   : token->expiring ? YELLOW
					     : PLAIN,
			   "%s",
			   token->expired	    ? "expired"
			   : token->expires_wall_ms ? format_date(date, token->expires_wall_ms)
						    : "never");
		table_cell(&t, PLAIN, "%s", format_date(date, token->created_wall_ms));
		table_cell(&t, PLAIN, "%s", token->created_by);
	}
	table_print(&t, &cli->out);
	for (size_t i = 0; i < list->n_tokens; i++) {
		const Hv__AccessTokenInfo *token = list->tokens[i];

		if (token->grace_wall_ms)
			out_printf(&cli->out, PLAIN, "%s: its former secret works until %s\n",
				   token->name, format_date(date, token->grace_wall_ms));
		if (token->redfish_list)
			out_printf(&cli->out, PLAIN, "%s: Redfish lists all of its VMs\n",
				   token->name);
	}
}

enum hv_rc cmd_access_token_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ACCESS_TOKEN_LIST, &response);

	if (rc != HV_OK || !show_begin(cli, response))
		return rc;
	if (response->access_token_list->n_tokens)
		show_tokens(cli, response->access_token_list);
	else
		out_printf(&cli->out, PLAIN,
			   "No tokens. Add one: hvcluster access token add NAME\n");
	return HV_OK;
}
