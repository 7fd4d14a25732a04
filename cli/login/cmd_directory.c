/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster access directory set|show|lookup|remove */
#include "base/text.h"
#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/login/given.h"
#include "cli/login/lookup.h"
#include "cli/output/notice.h"
#include "cli/output/show.h"
#include "cli/stored.h"
#include "proto/message.h"
#include "resource/state/login.h"
#include "resource/state/login_directory.h"

#include <jansson.h>

#define HINT "hvcluster help access directory set"
#define CATALOG_PORT 3268
#define CATALOG_TLS_PORT 3269
#define SHOW_HINT "hvcluster access directory show"

static enum hv_rc ask(struct cli *cli, Hv__ControlResponse **ret)
{
	return cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ACCESS_DIRECTORY, ret);
}

/* ---- show and lookup */

static void print_settings(const struct out *out, const Hv__AccessDirectoryResponse *now)
{
	const Hv__LoginDirectory *d = now->directory;
	char span[FORMAT_LEN];

	out_printf(out, PLAIN, "directory: %s\n", d->title);
	out_printf(out, PLAIN, "  kind            %s\n", d->kind);
	for (size_t i = 0; i < d->n_urls; i++)
		out_printf(out, PLAIN, "  server          %s%s\n", d->urls[i],
			   text_starts(d->urls[i], "ldap:") ? ", with StartTLS" : "");
	out_printf(out, PLAIN, "  CA              %s\n", *d->ca ? "its own" : "those of the hosts");
	out_printf(out, PLAIN, "  users below     %s\n", d->base_dn);
	out_printf(out, PLAIN, "  groups below    %s\n",
		   *d->group_base ? d->group_base : d->base_dn);
	out_printf(out, PLAIN, "  searches as     %s\n", *d->bind_dn ? d->bind_dn : "anonymous");
	out_printf(out, PLAIN, "  user attribute  %s\n",
		   *d->user_attribute ? d->user_attribute : "auto");
	out_printf(out, PLAIN, "  user filter     %s\n", *d->user_filter ? d->user_filter : "none");
	if (strcmp(d->kind, DIRECTORY_AD) == 0)
		out_printf(out, PLAIN, "  primary group   %s\n",
			   d->primary_group ? "counts" : "does not count");
	out_printf(out, PLAIN, "  server timeout  %u s\n", login_directory_timeout_s(d));
	out_printf(out, PLAIN, "  logins          %u, each for %s\n", now->logins,
		   format_duration(span, d->valid_s * 1000ULL));
	out_printf(out, now->grants ? PLAIN : YELLOW,
		   "  grants          %u of users and groups%s\n", now->grants,
		   now->grants ? "" : ", so nobody can log in");
}

enum hv_rc cmd_access_directory_show(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *now = NULL;
	enum hv_rc rc = ask(cli, &now);

	if (rc != HV_OK || !show_begin(cli, now))
		return rc;
	if (now->access_directory->directory->n_urls)
		print_settings(&cli->out, now->access_directory);
	else
		out_printf(&cli->out, PLAIN, "No directory; see '" HINT "'.\n");
	return HV_OK;
}

static void show_found(struct cli *cli, const Hv__ControlResponse *now,
		       const Hv__LoginResult *found)
{
	_cleanup_free_ char *user = login_user_who(SOURCE_LDAP, found->user);
	_cleanup_free_ char *primary = *found->primary_group
					   ? login_group_who(SOURCE_LDAP, found->primary_group)
					   : hv_xstrdup("");
	json_auto_t *groups = json_array(), *states = json_array(), *aliases = json_array();

	if (!cli->options.json)
		out_printf(&cli->out, BOLD, "%s\n", user);
	for (size_t i = 0; i < found->n_aliases; i++) {
		_cleanup_free_ char *alias = login_user_who(SOURCE_LDAP, found->aliases[i]);

		json_array_append_new(aliases, json_text(alias));
		if (!cli->options.json)
			out_printf(&cli->out, BOLD, "%s\n", alias);
	}
	for (size_t i = 0; i < found->n_groups; i++) {
		_cleanup_free_ char *group = login_group_who(SOURCE_LDAP, found->groups[i]);

		json_array_append_new(groups, json_text(group));
		if (!cli->options.json)
			out_printf(&cli->out, PLAIN, "%s\n", group);
	}
	for (size_t i = 0; i < found->n_account_states; i++) {
		json_array_append_new(states, json_text(found->account_states[i]->name));
		cli_notice(cli, NOTICE_NO_LOGIN, "%s", found->account_states[i]->value);
	}
	if (*primary && !now->access_credentials->directory->primary_group)
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "the primary group %s counts only after " QUOTED_CMD(
			       "hvcluster access directory set --primary-group on"),
			   found->primary_group);
	if (cli->options.json)
		json_show(cli, now,
			  json_pack("{so sO sO ss sO so}", "user", json_text(user), "groups",
				    groups, "account_states", states, "id", found->entry_id,
				    "aliases", aliases, "primary_group", json_text(primary)),
			  false);
}

enum hv_rc cmd_access_directory_lookup(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *now = NULL;
	_cleanup_message_ Hv__LoginResult *found = NULL;
	enum hv_rc rc = lookup_user(cli, cli->args[0], &now, &found);

	if (rc == HV_OK)
		show_found(cli, now, found);
	return rc;
}

/* ---- set and remove */

static void take_options(const struct options *o, Hv__LoginDirectory *d)
{
	if (!d->n_urls) {
		message_set(&d->kind, o->directory_kind ? o->directory_kind : "ldap");
		message_set(&d->title,
			    strcmp(d->kind, DIRECTORY_AD) == 0 ? "Active Directory" : "LDAP");
		d->valid_s = LOGIN_VALID_DEFAULT_S;
	}
	if (o->directory_urls.count)
		texts_set(&d->urls, &d->n_urls, (char *const *)o->directory_urls.items,
			  o->directory_urls.count);
	given_text(&d->kind, o->directory_kind, "");
	given_text(&d->base_dn, o->directory_base, "");
	given_text(&d->group_base, o->group_base, "auto");
	given_text(&d->bind_dn, o->bind_dn, "none");
	given_text(&d->user_attribute, o->user_attribute, "auto");
	given_text(&d->user_filter, o->user_filter, "none");
	given_text(&d->title, o->login_title, "");
	if (o->given[OPT_LOGIN_VALID])
		d->valid_s = o->valid_s;
	if (o->primary_group || strcmp(d->kind, DIRECTORY_AD) != 0)
		d->primary_group = o->primary_group && strcmp(o->primary_group, "on") == 0;
	if (o->given[OPT_SERVER_TIMEOUT])
		d->timeout_s =
		    o->server_timeout_s == DIRECTORY_TIMEOUT_DEFAULT_S ? 0 : o->server_timeout_s;
}

/* The check needs the password that the command leaves as it is. */
static enum hv_rc fetch_password(struct cli *cli, Hv__LoginDirectory *d)
{
	_cleanup_response_ Hv__ControlResponse *now = NULL;
	enum hv_rc rc = lookup_settings(cli, &now);
	const Hv__LoginDirectory *former = rc == HV_OK ? now->access_credentials->directory : NULL;

	if (rc != HV_OK)
		return rc;
	if (!former || !login_directory_keeps_account(former, d))
		return cli_fail(
		    cli, HV_USAGE, HINT,
		    "a new server or " OPT("--bind-dn") " needs " OPT("--bind-password-file"));
	message_set(&d->bind_password, former->bind_password);
	return HV_OK;
}

static enum hv_rc make_change(struct cli *cli, Hv__AccessDirectorySet *set)
{
	Hv__LoginDirectory *d = set->directory;
	const struct given_secret secret = {"--bind-password-file",
					    "password of --bind-dn: ", cli->options.password_file,
					    &d->bind_password};
	enum hv_rc rc;

	take_options(&cli->options, d);
	if (!d->n_urls || !*d->base_dn)
		return cli_fail(cli, HV_USAGE, HINT,
				"a new directory needs " OPT("--url") " and " OPT("--base"));
	if (secret.path && !*d->bind_dn)
		return cli_fail(cli, HV_USAGE, HINT,
				OPT("--bind-password-file") " needs " OPT("--bind-dn"));
	rc = given_ca(cli, &d->ca, &secret);
	if (rc == HV_OK && login_directory_fault(d))
		return cli_fail(cli, HV_BAD_INPUT, HINT, "%s", login_directory_fault(d));
	set->keeps_secret = *d->bind_dn && !secret.path;
	if (rc == HV_OK)
		rc = set->keeps_secret ? fetch_password(cli, d) : given_secret(cli, &secret);
	return rc;
}

static void warn_of_grants(struct cli *cli, const Hv__AccessDirectoryResponse *before)
{
	if (before->grants)
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "grants to a directory's users and groups (%u) are kept, and count for "
			   "whoever has those names next: " SEE_CMD("hvcluster access grant list"),
			   before->grants);
}

static void warn_of_catalog(struct cli *cli, const Hv__LoginDirectory *d)
{
	for (size_t i = 0; i < d->n_urls; i++) {
		const char *port = strrchr(d->urls[i], ':');
		unsigned long number = strtoul(port + 1, NULL, 10);

		if (number != CATALOG_PORT && number != CATALOG_TLS_PORT)
			continue;
		cli_notice(
		    cli, NOTICE_COMMAND_WARNING,
		    "%s is a global catalog, and grants name no domain: a group of any domain "
		    "below %s gets the grants of its namesakes. Choose a " OPT(
			"--group-base") " that contains no other domain",
		    d->urls[i], *d->group_base ? d->group_base : d->base_dn);
		return;
	}
}

enum hv_rc cmd_access_directory_set(struct cli *cli)
{
	_cleanup_message_ Hv__AccessDirectorySet *set = MESSAGE_NEW(access_directory_set);
	_cleanup_response_ Hv__ControlResponse *before = NULL;
	_cleanup_message_ Hv__LoginResult *checked = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = stored_check_options(cli);

	if (rc == HV_OK)
		rc = ask(cli, &before);
	if (rc != HV_OK)
		return rc;
	set->directory = message_copy(&before->access_directory->directory->base);
	rc = make_change(cli, set);
	if (rc != HV_OK)
		return rc;
	checked = lookup_run(set->directory, NULL);
	rc = lookup_report(cli, checked);
	if (rc != HV_OK)
		return rc;
	if (set->keeps_secret)
		message_set(&set->directory->bind_password, "");
	command.body_case = HV__COMMAND__BODY_ACCESS_DIRECTORY_SET;
	command.access_directory_set = set;
	rc = cli_command(cli, &command,
			 &(struct request_words){"directory", "set", SHOW_HINT, NULL, NULL});
	if (dry_run_go_on(rc) == HV_OK && *checked->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s", checked->warning);
	if (dry_run_go_on(rc) == HV_OK)
		warn_of_catalog(cli, set->directory);
	if (dry_run_go_on(rc) == HV_OK &&
	    !login_directory_keeps_names(before->access_directory->directory, set->directory))
		warn_of_grants(cli, before->access_directory);
	return rc;
}

enum hv_rc cmd_access_directory_remove(struct cli *cli)
{
	Hv__AccessDirectoryRemove body = HV__ACCESS_DIRECTORY_REMOVE__INIT;
	_cleanup_response_ Hv__ControlResponse *before = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = ask(cli, &before);

	command.body_case = HV__COMMAND__BODY_ACCESS_DIRECTORY_REMOVE;
	command.access_directory_remove = &body;
	if (rc == HV_OK)
		rc = cli_command(
		    cli, &command,
		    &(struct request_words){"directory", "removed", SHOW_HINT, NULL, NULL});
	if (dry_run_go_on(rc) == HV_OK)
		warn_of_grants(cli, before->access_directory);
	return rc;
}
