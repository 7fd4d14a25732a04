/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster proxy show|set|remove */
#include "base/text.h"
#include "cli/dry_run.h"
#include "cli/login/given.h"
#include "cli/output/notice.h"
#include "cli/output/show.h"
#include "cli/proxy/way.h"
#include "proto/message.h"

#define HINT "hvcluster help proxy set"
#define SHOW "hvcluster proxy show"

static enum hv_rc ask(struct cli *cli, Hv__ControlResponse **ret)
{
	return cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_PROXY, ret);
}

enum hv_rc cmd_proxy_show(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *now = NULL;
	_cleanup_free_ char *exceptions = NULL;
	enum hv_rc rc = ask(cli, &now);
	const Hv__Proxy *p;

	if (rc != HV_OK || !show_begin(cli, now))
		return rc;
	p = now->proxy->proxy;
	if (!proxy_is_set(p)) {
		out_printf(&cli->out, PLAIN, "No proxy; see '" HINT "'.\n");
		return HV_OK;
	}
	exceptions = names_joined(p->exceptions, p->n_exceptions);
	out_printf(&cli->out, PLAIN, "proxy: %s\n", p->url);
	out_printf(&cli->out, PLAIN, "  user    %s\n", *p->user ? p->user : "none");
	out_printf(&cli->out, PLAIN, "  except  %s\n", p->n_exceptions ? exceptions : "none");
	for (size_t i = 0; i < now->proxy->n_uses; i++) {
		const Hv__ProxyUse *use = now->proxy->uses[i];

		out_printf(&cli->out, PLAIN, "%s %s (%s): %s\n", use->kind, use->name, use->server,
			   use->through_proxy ? "through the proxy" : "direct");
	}
	return HV_OK;
}

/* ---- set and remove */

/* A bucket in the LAN must not go through the proxy unnoticed. `after` may be NULL. */
static void tell_changes(struct cli *cli, const Hv__ProxyResponse *before, const Hv__Proxy *after)
{
	bool is_other = !after || strcmp(before->proxy->url, after->url) != 0;
	_cleanup_buffer_ struct buffer through = {0}, direct = {0}, busy = {0};

	for (size_t i = 0; i < before->n_uses; i++) {
		const Hv__ProxyUse *use = before->uses[i];
		bool takes = proxy_takes(after, use->server);
		bool moves = takes != use->through_proxy || (takes && is_other);

		if (moves)
			buffer_join(takes ? &through : &direct, ", ", "%s %s (%s)", use->kind,
				    use->name, use->server);
		if (use->running && (moves || (takes && cli->options.password_file)))
			buffer_join(&busy, ", ", "%s", use->name);
	}
	if (through.len)
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "through the proxy from now on: %s. Give " OPT(
			       "--except") " for those in "
					   "your own network, and try the others with " CMD(
					       "hvcluster proxy test"),
			   through.data);
	if (direct.len)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "without the proxy from now on: %s",
			   direct.data);
	if (busy.len)
		cli_notice(cli, NOTICE_COMMAND_WARNING,
			   "transfers that are under way keep the former way and login to %s: "
			   "leave these open "
			   "until they end",
			   busy.data);
}

static void take_exceptions(Hv__Proxy *p, const char *given)
{
	_cleanup_free_ char *list = hv_xstrdup(strcmp(given, "none") == 0 ? "" : given);

	texts_set(&p->exceptions, &p->n_exceptions, NULL, 0);
	for (char *rest = list, *one; (one = strsep(&rest, ", "));)
		if (*one)
			MESSAGE_APPEND(p, exceptions, proxy_exception_read(one));
}

/* After each change, so that a fault is blamed on its word or option. */
static enum hv_rc check(struct cli *cli, const Hv__Proxy *p, const char *about)
{
	const char *fault = proxy_fault(p);

	return fault ? cli_fail(cli, HV_BAD_INPUT, HINT, ABOUT("%s") "%s", about, fault) : HV_OK;
}

static enum hv_rc take_options(struct cli *cli, Hv__Proxy *p)
{
	_cleanup_free_ char *url = cli->args[0] ? proxy_url_read(cli->args[0]) : NULL;
	enum hv_rc rc;

	if (url)
		message_set(&p->url, url);
	if (!*p->url)
		return cli_fail(cli, HV_USAGE, "hvcluster proxy set http://HOST:PORT",
				"a new proxy needs its URL");
	rc = check(cli, p, "PROXY");
	if (rc == HV_OK && cli->options.proxy_except) {
		take_exceptions(p, cli->options.proxy_except);
		rc = check(cli, p, "--except");
	}
	given_text(&p->user, cli->options.proxy_user, "none");
	return rc == HV_OK ? check(cli, p, "--user") : rc;
}

static enum hv_rc make_change(struct cli *cli, const Hv__Proxy *former, Hv__ProxySet *set)
{
	const struct options *o = &cli->options;
	Hv__Proxy *p = set->proxy = message_copy(&former->base);
	enum hv_rc rc = take_options(cli, p);

	if (rc != HV_OK)
		return rc;
	set->keeps_password = *p->user && !o->password_file;
	if (!*p->user && o->password_file)
		return cli_fail(cli, HV_USAGE, HINT, "a password needs " OPT("--user"));
	if (set->keeps_password &&
	    (strcmp(p->url, former->url) != 0 || strcmp(p->user, former->user) != 0))
		return cli_fail(cli, HV_USAGE, OPT("--password-file -") COMMA_OR OPT("--user none"),
				"a new proxy or user needs its password");
	return given_secret(cli, &(struct given_secret){"--password-file", "the proxy's password: ",
							o->password_file, &p->password});
}

enum hv_rc cmd_proxy_set(struct cli *cli)
{
	_cleanup_message_ Hv__ProxySet *set = MESSAGE_NEW(proxy_set);
	_cleanup_response_ Hv__ControlResponse *before = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = ask(cli, &before);

	command.body_case = HV__COMMAND__BODY_PROXY_SET;
	command.proxy_set = set;
	if (rc == HV_OK)
		rc = make_change(cli, before->proxy->proxy, set);
	if (rc != HV_OK)
		return rc;
	tell_changes(cli, before->proxy, set->proxy);
	return cli_command(cli, &command,
			   &(struct request_words){"proxy", "set", SHOW, NULL, NULL});
}

enum hv_rc cmd_proxy_remove(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *before = NULL;
	Hv__ProxyRemove body = HV__PROXY_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = ask(cli, &before);

	if (rc != HV_OK)
		return rc;
	command.body_case = HV__COMMAND__BODY_PROXY_REMOVE;
	command.proxy_remove = &body;
	tell_changes(cli, before->proxy, NULL);
	return cli_command(cli, &command,
			   &(struct request_words){"proxy", "removed", SHOW, NULL, NULL});
}
