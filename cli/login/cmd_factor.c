/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster access factor list|setup-code|reset */
#include "base/text.h"
#include "cli/login/lookup.h"
#include "cli/login/password.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/output/show.h"
#include "proto/message.h"
#include "resource/state/login.h"
#include "resource/state/login_factor.h"

#include <jansson.h>

#define LIST_HINT "hvcluster access factor list"

static int by_who(const void *left, const void *right)
{
	const Hv__AccessFactorInfo *a = *(void *const *)left, *b = *(void *const *)right;

	return strcmp(a->who, b->who);
}

static void show_users(struct cli *cli, Hv__AccessFactorListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};
	char date[FORMAT_LEN];

	qsort(list->users, list->n_users, sizeof(void *), by_who);
	table_init(&t, 0, "USER|SECOND FACTOR|SET UP WITH|SETUP CODE EXPIRES|ID");
	for (size_t i = 0; i < list->n_users; i++) {
		const Hv__AccessFactorInfo *u = list->users[i];

		table_cell(&t, BOLD, "%s", u->who);
		if (u->second_factor)
			table_cell(&t, PLAIN, "yes, recovery codes: %u", u->recovery_codes);
		else
			table_cell(&t, PLAIN, "no");
		table_cell(&t, PLAIN, "%s",
			   !u->second_factor  ? "-"
			   : u->by_setup_code ? "setup code"
					      : "password");
		table_cell(&t, PLAIN, "%s",
			   u->code_expires_wall_ms ? format_date(date, u->code_expires_wall_ms)
						   : "-");
		table_cell(&t, PLAIN, "%s", hv_uuid_valid(u->id) ? u->id : "-");
	}
	table_print(&t, &cli->out);
}

enum hv_rc cmd_access_factor_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ACCESS_FACTOR_LIST, &response);
	const char *required;

	if (rc != HV_OK || !show_begin(cli, response))
		return rc;
	required = response->access_factor_list->required;
	if (response->access_factor_list->n_users)
		show_users(cli, response->access_factor_list);
	if (role_named(required) == NO_ROLE)
		out_printf(&cli->out, PLAIN,
			   "No role requires a second factor; see the setting " FACTOR_SETTING
			   ".\n");
	else
		out_printf(&cli->out, PLAIN, "Required of the role %s and higher ones.\n",
			   required);
	return HV_OK;
}

/* `set` has only the typed word so far. */
static enum hv_rc check_word(struct cli *cli, const Hv__AccessFactorSet *set)
{
	const char *fault = factor_set_fault(set);

	return fault ? cli_fail(cli, HV_BAD_INPUT, LIST_HINT, "%s", fault) : HV_OK;
}

static void take_found(Hv__AccessFactorSet *set, const Hv__LoginResult *found)
{
	_cleanup_free_ char *who = login_user_who(SOURCE_LDAP, found->user);

	message_set(&set->who, who);
	message_set(&set->entry_id, found->entry_id);
}

static enum hv_rc bind_to_entry(struct cli *cli, Hv__AccessFactorSet *set)
{
	_cleanup_response_ Hv__ControlResponse *now = NULL;
	_cleanup_message_ Hv__LoginResult *found = NULL;
	enum hv_rc rc = lookup_user(cli, login_who_read(set->who).name, &now, &found);

	if (rc != HV_OK)
		return rc;
	if (!*found->entry_id)
		return cli_fail(cli, HV_REFUSED, FACTOR_NO_ID_HINT, FACTOR_NO_ID_TEXT, found->user);
	take_found(set, found);
	return HV_OK;
}

static void show_code(struct cli *cli, const Hv__ControlResponse *response,
		      const Hv__AccessFactorSet *set, const char *code)
{
	char span[FORMAT_LEN];

	if (cli->options.json) {
		json_show(cli, response,
			  json_pack("{so ss sI sb}", "who", json_text(set->who), "setup_code", code,
				    "valid_s", (json_int_t)set->valid_s, "changed", true),
			  false);
		return;
	}
	fprintf(cli->out.file, "%s\n", code); /* alone on the standard output, as a token is */
	fflush(cli->out.file);
	out_printf(&cli->err, PLAIN,
		   "setup code of %s: valid for %s. It is shown only this once.\n", set->who,
		   format_duration(span, set->valid_s * 1000ULL));
}

enum hv_rc cmd_access_factor_setup_code(struct cli *cli)
{
	_cleanup_message_ Hv__AccessFactorSet *set = MESSAGE_NEW(access_factor_set);
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_free_ char *code = password_random();
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	set->who = hv_xstrdup(cli->args[0]);
	rc = check_word(cli, set);
	if (rc == HV_OK && login_who_read(set->who).source == SOURCE_LDAP)
		rc = bind_to_entry(cli, set);
	if (rc != HV_OK)
		return rc;
	set->setup_hash = random_code_hash(code);
	set->valid_s = cli->options.given[OPT_SETUP_CODE_VALID] ? cli->options.valid_s
								: SETUP_CODE_VALID_DEFAULT_S;
	command.body_case = HV__COMMAND__BODY_ACCESS_FACTOR_SET;
	command.access_factor_set = set;
	rc = cli_send(cli, &command,
		      &(struct request_words){"setup code", "made", LIST_HINT, NULL, NULL},
		      &response);
	if (rc == HV_OK)
		show_code(cli, response, set, code);
	return rc;
}

/* The directory knows who has the name now. Without it, the name at the latest login must do. */
static enum hv_rc find_entry_if_possible(struct cli *cli, Hv__AccessFactorSet *set)
{
	_cleanup_response_ Hv__ControlResponse *now = NULL;
	_cleanup_message_ Hv__LoginResult *found = NULL;
	enum hv_rc rc = lookup_settings(cli, &now);

	if (rc != HV_OK || !now->access_credentials->directory)
		return rc;
	found = lookup_run(now->access_credentials->directory, login_who_read(set->who).name);
	if (found->rc == HV_OK)
		take_found(set, found);
	else
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "the name is taken from the user's latest login, because %s",
			   found->text);
	return HV_OK;
}

/* As 'access user set --no-second-factor', which also works while an upgrade is unfinished. */
static enum hv_rc reset_local(struct cli *cli, const char *name, const struct request_words *words)
{
	Hv__AccessUserSet set = HV__ACCESS_USER_SET__INIT;
	Hv__LoginUser none = HV__LOGIN_USER__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	set.name = (char *)name;
	set.user = &none;
	set.fields = (char *[]){"second_factor"};
	set.n_fields = 1;
	command.body_case = HV__COMMAND__BODY_ACCESS_USER_SET;
	command.access_user_set = &set;
	return cli_command(cli, &command, words);
}

enum hv_rc cmd_access_factor_reset(struct cli *cli)
{
	_cleanup_message_ Hv__AccessFactorSet *set = MESSAGE_NEW(access_factor_set);
	_cleanup_free_ char *subject = hv_xasprintf("second factor of %s", cli->args[0]);
	const struct request_words words = {subject, "reset", LIST_HINT, NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	message_set(hv_uuid_valid(cli->args[0]) ? &set->entry_id : &set->who, cli->args[0]);
	rc = check_word(cli, set);
	if (rc == HV_OK && login_who_read(set->who).source == SOURCE_LOCAL)
		return reset_local(cli, login_who_read(set->who).name, &words);
	if (rc == HV_OK && login_who_read(set->who).source == SOURCE_LDAP)
		rc = find_entry_if_possible(cli, set);
	if (rc != HV_OK)
		return rc;
	command.body_case = HV__COMMAND__BODY_ACCESS_FACTOR_SET;
	command.access_factor_set = set;
	return cli_command(cli, &command, &words);
}
