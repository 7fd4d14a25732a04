/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A command's row says which request it sends, and proto/role.h which role clusterd demands for that.
 * The types of the given words and options may demand more.
 */
#include "cli/access/permitted.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/access/gate_grants.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/types.h"
#include "proto/granted.h"

#include <jansson.h>
#include <string.h>
#include <unistd.h>

/* A clusterd without roles answers root only. A later release's role counts as a viewer's. */
static struct caller asker_of(const Hv__StatusResponse *s)
{
	enum role role = *s->role ? role_named(s->role) : ADMIN;
	bool is_unknown = role == NO_ROLE && strcmp(s->role, role_name(NO_ROLE)) != 0;

	return (struct caller){.role = is_unknown ? VIEWER : role,
			       .granted = role_named(s->granted),
			       .guest_admin = s->guest_admin};
}

bool permitted_by_role(const struct caller *who, const struct request_kind *kind)
{
	return who->role >= role_needed(kind) ||
	       (who->guest_admin && query_kind_has(kind->query, QUERY_GUEST_ADMINS));
}

bool permitted_row(const struct caller *who, const struct command *c,
		   const struct request_kind *kind)
{
	return permitted_by_role(who, kind) ||
	       (c->by_grant && gate_grants_reach(who, kind) &&
		(kind != &c->variant.sends || gate_grants_option(c->variant.option)));
}

static bool may_send(const Hv__StatusResponse *s, const struct command *c,
		     const struct request_kind *kind)
{
	const struct caller who = asker_of(s);

	return permitted_row(&who, c, kind);
}

static void add_granted(json_t *all, const struct caller *who, const struct command *c,
			const struct request_kind *kind)
{
	_cleanup_free_ char *title = command_title(c);
	_cleanup_free_ char *variant =
	    hv_xasprintf("%s --%s", title, option_rows[c->variant.option].name);
	json_t *options, *keys;
	struct key key;

	if (!kind->request || permitted_by_role(who, kind) || !permitted_row(who, c, kind))
		return;
	options = json_array();
	keys = json_array();
	for (enum option_id id = 0; id < N_OPTIONS; id++)
		if (options_have(c->options, id) && gate_grants_option(id))
			json_array_append_new(options, json_string(option_rows[id].name));
	for (size_t i = 0; key_at(c->keys, i, &key); i++)
		if (granted_key(key.name))
			json_array_append_new(keys, json_string(key.name));
	json_object_set_new(all, kind == &c->sends ? title : variant,
			    json_pack("{ss so so}", "role", role_name(role_granted(kind)),
				      "options", options, "keys", keys));
	if (kind == &c->sends && command_former_title(c))
		json_object_set(all, command_former_title(c), json_object_get(all, title));
}

json_t *permitted_by_grant(const Hv__StatusResponse *s)
{
	const struct caller who = asker_of(s);
	json_t *all = json_object();

	for (size_t i = 0; i < command_count(); i++) {
		add_granted(all, &who, command_at(i), &command_at(i)->sends);
		add_granted(all, &who, command_at(i), &command_at(i)->variant.sends);
	}
	return all;
}

json_t *permitted_commands(const Hv__StatusResponse *s)
{
	json_t *list = json_array();

	for (size_t i = 0; i < command_count(); i++) {
		_cleanup_free_ char *title = command_title(command_at(i));
		const char *former = command_former_title(command_at(i));

		if (!may_send(s, command_at(i), &command_at(i)->sends))
			continue;
		json_array_append_new(list, json_string(title));
		if (former)
			json_array_append_new(list, json_string(former));
	}
	for (size_t i = 0; i < command_count(); i++) {
		const struct variant *v = &command_at(i)->variant;
		_cleanup_free_ char *title = command_title(command_at(i));

		if (v->sends.request && may_send(s, command_at(i), &v->sends))
			json_array_append_new(
			    list, json_sprintf("%s --%s", title, option_rows[v->option].name));
	}
	return list;
}

/* A view only looks its words up in the state, so their types demand nothing. */
static enum role with_form(enum role role, const struct command *c, const char *form)
{
	return c->sends.command && form_role(form) > role ? form_role(form) : role;
}

enum role permitted_form_role(const struct command *c, const char *form)
{
	return with_form(role_needed(&c->sends), c, form);
}

enum role permitted_option_role(const struct command *c, enum option_id id)
{
	if (c->variant.sends.request && c->variant.option == id)
		return role_needed(&c->variant.sends);
	return permitted_form_role(c, option_rows[id].form);
}

const struct request_kind *permitted_line_request(const struct cli *cli)
{
	const struct command *c = cli->command;
	bool bare = c->bare.request && cli->n_args == c->min_args;

	if (c->variant.sends.request && cli->options.given[c->variant.option])
		return &c->variant.sends;
	for (int id = 0; id < N_OPTIONS; id++)
		if (cli->options.given[id] && id != OPT_JSON && id != OPT_COLOR)
			bare = false;
	return bare ? &c->bare : &c->sends;
}

enum role permitted_line_role(const struct cli *cli)
{
	const struct command *c = cli->command;
	enum role role = role_needed(permitted_line_request(cli));
	struct key key;

	if (c->own_files)
		return NO_ROLE;
	/* Some plans need only views, and clusterd refuses the others. */
	if (cli->options.dry_run && !cli->options.given[OPT_TRIAL])
		return VIEWER;
	for (size_t i = 0; i < cli->n_args; i++) {
		_cleanup_free_ char *word = command_word(c, i);

		role = with_form(role, c, word);
		for (size_t k = 0; key_at(c->keys, k, &key); k++)
			if (text_starts(cli->args[i], key.name) &&
			    cli->args[i][strlen(key.name)] == '=')
				role = with_form(role, c, key.form);
	}
	for (int id = 0; id < N_OPTIONS; id++)
		if (cli->options.given[id])
			role = with_form(role, c, option_rows[id].form);
	return role;
}

static enum hv_rc refuse_viewer(struct cli *cli)
{
	Hv__SettingsRequest query = HV__SETTINGS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	query.key = (char *)"operators";
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_SETTINGS, &query.base, &r) !=
		HV_OK ||
	    !r->settings->n_settings || !*r->settings->settings[0]->value)
		return cli_fail(cli, HV_NOT_PERMITTED,
				SHELL_CMD("sudo hvcluster settings set operators=GROUP"),
				"this needs root or the role operator");
	return cli_fail(cli, HV_NOT_PERMITTED, SHELL_CMD("sudo adduser USER GROUP"),
			"this needs the role operator, and you are not in the group " SUBJECT
			"; a new member has to log in again",
			r->settings->settings[0]->value);
}

enum hv_rc permitted_check(struct cli *cli)
{
	/* Only clusterd has roles: another service is the user's own. */
	if (geteuid() == 0 || strcmp(cli->service, HV_IPC_NAME) != 0)
		return HV_OK;
	return permitted_check_user(cli);
}

enum hv_rc permitted_check_user(struct cli *cli)
{
	const struct request_kind *sends = permitted_line_request(cli);
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum role needed = permitted_line_role(cli);

	if (needed <= VIEWER) /* a view begins with its request */
		return HV_OK;
	if (needed == ADMIN && !query_kind_has(sends->query, QUERY_GUEST_ADMINS))
		return cli_fail(cli, HV_NOT_PERMITTED, SAME_COMMAND " as root",
				"only root may do this");
	/* A guest administrator may have no role, and so no status. Then the request itself tells. */
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STATUS, &query.base, &r) != HV_OK ||
	    may_send(r->status, cli->command, sends))
		return HV_OK;
	if (needed == OPERATOR)
		return refuse_viewer(cli);
	return cli_fail(cli, HV_NOT_PERMITTED,
			SHELL_CMD("sudo hvcluster settings set guest_admins=GROUP"),
			"only root and the group in the setting guest_admins may do this");
}
