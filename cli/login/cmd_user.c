/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster access user add|list|set|remove */
#include "base/text.h"
#include "cli/output/format.h"
#include "cli/login/given.h"
#include "cli/login/password.h"
#include "cli/output/notice.h"
#include "cli/output/show.h"
#include "cli/stored.h"
#include "proto/message.h"

#include <errno.h>
#include <jansson.h>

#define LIST_HINT "hvcluster access user list"
#define ADD_HINT "hvcluster help access user add"

/* As a grant spells it, too. */
static const char *typed_user(const struct cli *cli)
{
	const char *name = text_after(cli->args[0], "local:");

	return name ? name : cli->args[0];
}

static enum hv_rc set_password(struct cli *cli, const char *password, Hv__LoginUser *user)
{
	const char *fault = password_fault(password);
	char *hash = fault ? NULL : password_hash(password);

	if (fault)
		return cli_fail(cli, HV_BAD_INPUT, "another password", "%s", fault);
	if (!hash)
		return cli_fail(cli, HV_FAILED, NULL, "the password cannot be hashed: %s",
				strerror(errno));
	user->password_hash = hash;
	return HV_OK;
}

static enum hv_rc take_options(struct cli *cli, Hv__LoginUser *user)
{
	const struct options *o = &cli->options;
	_cleanup_free_ char *password = NULL;
	enum hv_rc rc = cli_check_name(cli, "user", typed_user(cli));

	given_text(&user->note, o->login_note, "none");
	user->valid_s = o->given[OPT_LOGIN_VALID] ? o->valid_s : 0;
	user->disabled = o->login_disable;
	if (rc == HV_OK)
		rc = given_secret(cli, &(struct given_secret){"--password-file", "new password: ",
							      o->password_file, &password});
	return rc == HV_OK && password ? set_password(cli, password, user) : rc;
}

/* `password` is "" if it was given. */
static void show_new(struct cli *cli, const Hv__ControlResponse *response, const char *name,
		     const char *password)
{
	if (*response->command->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s", response->command->warning);
	if (!cli->options.role)
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "%s cannot log in without a grant: " QUOTED_CMD(
			       "hvcluster access grant add local:%s viewer --cluster"),
			   name, name);
	if (cli->options.json) {
		json_show(
		    cli, response,
		    json_pack("{ss ss sb}", "name", name, "password", password, "changed", true),
		    false);
	} else if (*password) { /* alone on the standard output, as a token is */
		fprintf(cli->out.file, "%s\n", password);
		fflush(cli->out.file);
		out_printf(&cli->err, PLAIN,
			   "user %s: added. The password is shown only this once.\n", name);
	} else {
		out_printf(&cli->out, PLAIN, "user %s: added\n", name);
	}
}

enum hv_rc cmd_access_user_add(struct cli *cli)
{
	const struct options *o = &cli->options;
	_cleanup_free_ char *subject = hv_xasprintf("user %s", typed_user(cli));
	_cleanup_free_ char *made = o->password_file ? hv_xstrdup("") : password_random();
	_cleanup_message_ Hv__LoginUser *user = MESSAGE_NEW(login_user);
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__AccessUserAdd add = HV__ACCESS_USER_ADD__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	if (!o->role && (o->project || o->granted_vms.count))
		return cli_fail(cli, HV_USAGE, ADD_HINT,
				OPT("--project") " and " OPT("--vm") " need " OPT("--role"));
	rc = grant_scope_check(cli);
	if (rc == HV_OK)
		rc = take_options(cli, user);
	if (rc == HV_OK && *made)
		rc = set_password(cli, made, user);
	if (rc != HV_OK)
		return rc;
	add.name = (char *)typed_user(cli);
	add.user = user;
	add.role = (char *)(o->role ? o->role : "");
	add.project = (char *)(o->project ? o->project : "");
	add.vms = (char **)o->granted_vms.items;
	add.n_vms = o->granted_vms.count;
	command.body_case = HV__COMMAND__BODY_ACCESS_USER_ADD;
	command.access_user_add = &add;
	rc = cli_send(cli, &command,
		      &(struct request_words){subject, "added", LIST_HINT, NULL, NULL}, &response);
	if (rc == HV_OK)
		show_new(cli, response, add.name, made);
	return rc;
}

enum hv_rc cmd_access_user_set(struct cli *cli)
{
	static const struct {
		enum option_id option;
		const char *field;
	} fields[] = {{OPT_LOGIN_PASSWORD, "password"}, {OPT_NO_SECOND_FACTOR, "second_factor"},
		      {OPT_LOGIN_DISABLE, "disabled"},	{OPT_LOGIN_ENABLE, "disabled"},
		      {OPT_LOGIN_NOTE, "note"},		{OPT_LOGIN_VALID, "valid"}};
	_cleanup_free_ char *subject = hv_xasprintf("user %s", typed_user(cli));
	_cleanup_message_ Hv__AccessUserSet *set = MESSAGE_NEW(access_user_set);
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	if (cli->options.login_disable && cli->options.login_enable)
		return cli_fail(cli, HV_USAGE, "hvcluster help access user set",
				OPT("--disable") " and " OPT("--enable") " exclude each other");
	set->name = hv_xstrdup(typed_user(cli));
	set->user = MESSAGE_NEW(login_user);
	for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
		if (cli->options.given[fields[i].option])
			MESSAGE_APPEND(set, fields, hv_xstrdup(fields[i].field));
	rc = stored_check_options(cli);
	if (rc == HV_OK)
		rc = take_options(cli, set->user);
	if (rc != HV_OK)
		return rc;
	command.body_case = HV__COMMAND__BODY_ACCESS_USER_SET;
	command.access_user_set = set;
	return cli_command(cli, &command,
			   &(struct request_words){subject, "changed", LIST_HINT, NULL, NULL});
}

enum hv_rc cmd_access_user_remove(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("user %s", typed_user(cli));
	Hv__AccessUserRemove body = HV__ACCESS_USER_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "user", typed_user(cli));

	if (rc != HV_OK)
		return rc;
	body.name = (char *)typed_user(cli);
	command.body_case = HV__COMMAND__BODY_ACCESS_USER_REMOVE;
	command.access_user_remove = &body;
	return cli_command(cli, &command,
			   &(struct request_words){subject, "removed", LIST_HINT, NULL, NULL});
}

static void show_users(struct cli *cli, const Hv__AccessUserListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};
	char date[FORMAT_LEN];

	table_init(&t, 0, "USER|STATE|ROLE|GRANTS|SECOND FACTOR|LAST LOGIN|NOTE");
	for (size_t i = 0; i < list->n_users; i++) {
		const Hv__AccessUserInfo *u = list->users[i];

		table_cell(&t, BOLD, "%s", u->name);
		table_cell(&t, u->disabled ? YELLOW : PLAIN, "%s",
			   u->disabled ? "disabled" : "enabled");
		table_cell(&t, PLAIN, "%s", u->role);
		table_cell(&t, u->grants ? PLAIN : YELLOW, "%u", u->grants);
		if (u->second_factor)
			table_cell(&t, PLAIN, "yes, recovery codes: %u", u->recovery_codes);
		else
			table_cell(&t, PLAIN, "no");
		table_cell(&t, PLAIN, "%s",
			   u->login_wall_ms ? format_date(date, u->login_wall_ms) : "never");
		table_cell(&t, PLAIN, "%s", *u->note ? u->note : "-");
	}
	table_print(&t, &cli->out);
}

enum hv_rc cmd_access_user_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ACCESS_USER_LIST, &response);

	if (rc != HV_OK || !show_begin(cli, response))
		return rc;
	if (response->access_user_list->n_users)
		show_users(cli, response->access_user_list);
	else
		out_printf(&cli->out, PLAIN,
			   "No users. Add one: hvcluster access user add NAME --role ROLE\n");
	return HV_OK;
}
