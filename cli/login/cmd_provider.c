/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster access provider set|show|remove */
#include "base/text.h"
#include "cli/access/cmd_api.h"
#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/login/given.h"
#include "cli/login/job.h"
#include "cli/output/notice.h"
#include "cli/proxy/way.h"
#include "cli/stored.h"
#include "proto/message.h"
#include "resource/state/login.h"

#include <jansson.h>

#define HINT "hvcluster help access provider set"

static const struct request_words setting = {"login provider", "set",
					     "hvcluster access provider show", NULL, NULL};

static enum hv_rc ask(struct cli *cli, Hv__ControlResponse **ret)
{
	return cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ACCESS_PROVIDER, ret);
}

/* ---- show */

static void add_uri(json_t *uris, const char *host, unsigned port)
{
	_cleanup_free_ char *url = api_url(host, port), *uri = hv_xasprintf("%s/", url);

	if (*host)
		json_array_append_new(uris, json_text(uri));
}

/* The provider sends the browser back to the page, by the name that the user has typed. */
static json_t *redirect_uris(const Hv__ApiResponse *api)
{
	_cleanup_free_ char *ip = api_shared_ip(api->settings);
	json_t *uris = json_array();

	for (size_t i = 0; i < api->settings->n_names; i++)
		add_uri(uris, api->settings->names[i], api->settings->port);
	add_uri(uris, ip, api->settings->port);
	for (size_t i = 0; i < api->n_hosts; i++)
		add_uri(uris, api->hosts[i]->address, api->settings->port);
	return uris;
}

static void print_settings(const struct out *out, const Hv__AccessProviderResponse *now)
{
	const Hv__LoginProvider *p = now->provider;
	char span[FORMAT_LEN];

	out_printf(out, PLAIN, "  title         %s\n", p->title);
	out_printf(out, PLAIN, "  client id     %s\n", p->client_id);
	out_printf(out, PLAIN, "  CA            %s\n", *p->ca ? "its own" : "those of the hosts");
	out_printf(out, PLAIN, "  user claim    %s\n", p->user_claim);
	out_printf(out, PLAIN, "  groups claim  %s\n", *p->groups_claim ? p->groups_claim : "none");
	out_printf(out, PLAIN, "  scopes        %s\n", *p->scopes ? p->scopes : "auto");
	out_printf(out, PLAIN, "  logins        %u, each for %s\n", now->logins,
		   format_duration(span, p->valid_s * 1000ULL));
	out_printf(out, now->grants ? PLAIN : YELLOW, "  grants        %u of users and groups%s\n",
		   now->grants, now->grants ? "" : ", so nobody can log in");
}

/* `accepted` is the answer to `set`, or NULL. */
static enum hv_rc show(struct cli *cli, const Hv__CommandResponse *accepted)
{
	_cleanup_response_ Hv__ControlResponse *now = NULL, *api = NULL;
	json_auto_t *uris = NULL;
	enum hv_rc rc = ask(cli, &now);
	const char *issuer;

	if (rc == HV_OK)
		rc = api_ask(cli, &api);
	if (rc != HV_OK)
		return rc;
	uris = redirect_uris(api->api);
	issuer = now->access_provider->provider->issuer;
	show_stale(cli, now);
	if (*issuer && !api->api->settings->enabled)
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "no host serves the page yet: " SEE_CMD("hvcluster help api enable"));
	if (cli->options.json) {
		json_t *object = json_of(response_body(now));

		json_object_set(object, "redirect_uris", uris);
		if (accepted)
			json_object_set_new(object, "changed", json_boolean(accepted->changed));
		json_show(cli, now, object, false);
		return HV_OK;
	}
	out_printf(&cli->out, PLAIN, "login provider: %s%s\n", *issuer ? issuer : "none",
		   accepted && !accepted->changed ? ", unchanged" : "");
	if (*issuer)
		print_settings(&cli->out, now->access_provider);
	out_printf(&cli->out, PLAIN,
		   "Redirect URIs; register those at which users open the page:\n");
	for (size_t i = 0; i < json_array_size(uris); i++)
		out_printf(&cli->out, PLAIN, "  %s\n", json_string_value(json_array_get(uris, i)));
	return HV_OK;
}

enum hv_rc cmd_access_provider_show(struct cli *cli)
{
	return show(cli, NULL);
}

/* ---- set and remove */

static void take_options(const struct options *o, Hv__LoginProvider *p)
{
	if (!*p->issuer) {
		message_set(&p->user_claim, "email");
		message_set(&p->groups_claim, "groups");
		message_set(&p->title, "single sign-on");
		p->valid_s = LOGIN_VALID_DEFAULT_S;
	}
	given_text(&p->issuer, o->issuer, "");
	given_text(&p->client_id, o->client_id, "");
	given_text(&p->user_claim, o->user_claim, "");
	given_text(&p->groups_claim, o->groups_claim, "none");
	given_text(&p->scopes, o->scopes, "auto");
	given_text(&p->title, o->login_title, "");
	if (o->given[OPT_LOGIN_VALID])
		p->valid_s = o->valid_s;
}

static enum hv_rc check_provider(struct cli *cli, Hv__LoginProvider *p)
{
	_cleanup_message_ Hv__LoginResult *result = NULL;
	_cleanup_message_ Hv__ProxyAccess *way = NULL;
	const char *fault = login_provider_fault(p);
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;

	if (fault)
		return cli_fail(cli, HV_BAD_INPUT, HINT, "%s", fault);
	job.way = way = proxy_way(cli);
	job.provider = p;
	result = login_job_run(&job, -1);
	if (*result->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s", result->warning);
	if (result->rc == HV_OK)
		return HV_OK;
	if (result->rc == HV_FAILED)
		return cli_fail(cli, HV_FAILED, result->hint, "%s", result->text);
	return cli_fail(cli, HV_BAD_INPUT,
			"check " OPT("--issuer") ", and that this host can reach it", "%s%s%s",
			result->text, *result->reason ? "; " : "", result->reason);
}

static enum hv_rc make_change(struct cli *cli, const Hv__LoginProvider *former,
			      Hv__AccessProviderSet *set)
{
	const struct options *o = &cli->options;
	Hv__LoginProvider *p = message_copy(&former->base);
	const struct given_secret secret = {
	    "--client-secret-file", "client secret: ", o->client_secret_file, &p->client_secret};
	enum hv_rc rc;

	set->provider = p;
	set->keeps_secret = !o->client_secret_file;
	take_options(o, p);
	if (!*p->issuer || !*p->client_id ||
	    (set->keeps_secret && strcmp(p->issuer, former->issuer) != 0))
		return cli_fail(cli, HV_USAGE, HINT,
				"a new provider needs " OPT("--issuer") ", " OPT(
				    "--client-id") " and " OPT("--client-secret-file"));
	rc = given_ca(cli, &p->ca, &secret);
	if (rc == HV_OK)
		rc = check_provider(cli, p);
	return rc == HV_OK ? given_secret(cli, &secret) : rc;
}

static void warn_of_grants(struct cli *cli, const Hv__AccessProviderResponse *before)
{
	if (before->grants)
		cli_notice(
		    cli, NOTICE_COMMAND_WARNING,
		    "users and groups keep their grants (%u), and namesakes by another provider or "
		    "claim inherit them: " SEE_CMD("hvcluster access grant list"),
		    before->grants);
}

static void warn_of_names(struct cli *cli, const Hv__AccessProviderResponse *before,
			  const Hv__LoginProvider *p)
{
	static char *const safe[] = {"email", "sub",
				     "oid"}; /* the last is Entra ID's id of a user */
	bool other_users = strcmp(before->provider->user_claim, p->user_claim) != 0;

	if (other_users || strcmp(before->provider->issuer, p->issuer) != 0 ||
	    strcmp(before->provider->groups_claim, p->groups_claim) != 0)
		warn_of_grants(cli, before);
	if (other_users && !texts_have(safe, ARRAY_SIZE(safe), p->user_claim))
		cli_notice(
		    cli, NOTICE_COMMAND_WARNING,
		    "users who can change their '%s' at the provider can take each other's grants",
		    p->user_claim);
}

enum hv_rc cmd_access_provider_set(struct cli *cli)
{
	_cleanup_message_ Hv__AccessProviderSet *set = MESSAGE_NEW(access_provider_set);
	_cleanup_response_ Hv__ControlResponse *before = NULL, *accepted = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = stored_check_options(cli);

	command.body_case = HV__COMMAND__BODY_ACCESS_PROVIDER_SET;
	command.access_provider_set = set;
	if (rc == HV_OK)
		rc = ask(cli, &before);
	if (rc == HV_OK)
		rc = make_change(cli, before->access_provider->provider, set);
	if (rc != HV_OK)
		return rc;
	rc = cli_send(cli, &command, &setting, &accepted);
	if (dry_run_go_on(rc) == HV_OK)
		warn_of_names(cli, before->access_provider, set->provider);
	return rc == HV_OK ? show(cli, accepted->command) : rc;
}

enum hv_rc cmd_access_provider_remove(struct cli *cli)
{
	Hv__AccessProviderRemove body = HV__ACCESS_PROVIDER_REMOVE__INIT;
	_cleanup_response_ Hv__ControlResponse *before = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = ask(cli, &before);

	command.body_case = HV__COMMAND__BODY_ACCESS_PROVIDER_REMOVE;
	command.access_provider_remove = &body;
	if (rc == HV_OK)
		rc = cli_command(
		    cli, &command,
		    &(struct request_words){setting.subject, "removed", setting.look, NULL, NULL});
	if (dry_run_go_on(rc) == HV_OK)
		warn_of_grants(cli, before->access_provider);
	return rc;
}
