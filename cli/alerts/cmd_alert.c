/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `alert show`, and `alert test`, which raises a test alert and waits for each result. */
#include "cli/alerts/alert_format.h"
#include "cli/await.h"
#include "cli/output/notice.h"

#include <string.h>

#define WAIT_MS 70000 /* two calls that run into their timeout */

enum outcome { WAITING, DELIVERED, FAILED, NOT_TESTED };

struct test {
	const Hv__AlertListResponse *before;
	const char *only; /* NULL: all are tested */
	uint64_t id;	  /* of the test alert, or of a later one */
};

static enum outcome outcome_of(const struct test *t, const Hv__AlertListResponse *now,
			       const Hv__AlertProgramInfo *p)
{
	uint64_t errors_before = 0;

	if (t->only && strcmp(t->only, p->name) != 0)
		return NOT_TESTED;
	for (size_t i = 0; i < t->before->n_programs; i++)
		if (strcmp(t->before->programs[i]->name, p->name) == 0)
			errors_before = t->before->programs[i]->errors;
	if (!*p->sender || (*p->problem && p->errors > errors_before))
		return FAILED;
	return now->last_id - p->waiting >= t->id ? DELIVERED : WAITING;
}

static const Hv__AlertProgramInfo *
find_outcome(const struct test *t, const Hv__AlertListResponse *now, enum outcome outcome)
{
	for (size_t i = 0; i < now->n_programs; i++) {
		hv_assert(now->programs[i]);
		if (outcome_of(t, now, now->programs[i]) == outcome)
			return now->programs[i];
	}
	return NULL;
}

static bool is_receiver(const Hv__AlertProgramInfo *p)
{
	return *p->server != '\0';
}

static char *failure_of(const Hv__AlertProgramInfo *p, enum outcome outcome)
{
	const char *noun = is_receiver(p) ? "receiver" : "program";

	if (outcome == WAITING)
		return hv_xasprintf("alert %s %s is still busy with earlier alerts", noun, p->name);
	return hv_xasprintf("alert %s %s failed %s", noun, p->name,
			    *p->sender ? p->problem : "because no host that is online has it");
}

/* Teams answers with success to any JSON, and shows none of it. */
static void warn_of_format(struct cli *cli, const Hv__AlertProgramInfo *p)
{
	const char *guess = alert_format_guess(p->server, "");

	if (guess && strcmp(guess, "teams") == 0 && strcmp(p->format, "json") == 0)
		cli_notice(cli, NOTICE_NOT_DELIVERED,
			   "if receiver %s is a channel of Teams, it shows nothing until you "
			   "run " QUOTED_CMD("hvcluster alert set %s --format teams"),
			   p->name, p->name);
}

static enum hv_rc report(struct cli *cli, const struct test *t, const Hv__ControlResponse *response)
{
	const Hv__AlertListResponse *now = response->alert_list;
	const Hv__AlertProgramInfo *failed = find_outcome(t, now, FAILED);
	const Hv__AlertProgramInfo *worst = failed ? failed : find_outcome(t, now, WAITING);
	_cleanup_free_ char *error = NULL;

	for (size_t i = 0; i < now->n_programs; i++) {
		const Hv__AlertProgramInfo *p = now->programs[i];
		enum outcome outcome = outcome_of(t, now, p);
		_cleanup_free_ char *text =
		    outcome == FAILED || outcome == WAITING ? failure_of(p, outcome) : NULL;

		if (outcome == DELIVERED)
			warn_of_format(cli, p);
		if (p == worst)
			error = steal_ptr(text);
		else if (text)
			cli_notice(cli, NOTICE_NOT_DELIVERED, "%s", text);
		else if (outcome == DELIVERED && !cli->options.json)
			out_printf(&cli->out, PLAIN, "%s: delivered by %s\n", p->name, p->sender);
	}
	if (error)
		return cli_fail(cli, failed ? HV_FAILED : HV_TIMEOUT, "hvcluster alert list", "%s",
				error);
	if (cli->options.json)
		json_show(cli, response, json_of(&now->base), false);
	return HV_OK;
}

static enum hv_rc await_results(struct cli *cli, struct test *t)
{
	_cleanup_await_ struct await a = {
	    .cli = cli, .what = "the test alert", .hint = "hvcluster status", .limit_ms = WAIT_MS};
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__AlertListRequest query = HV__ALERT_LIST_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_ALERT_LIST;
	request.alert_list = &query;
	while (cli_await(&a, &request)) {
		if (!t->id)
			t->id = a.answer->alert_list->last_id;
		if (!find_outcome(t, a.answer->alert_list, WAITING))
			break;
	}
	return a.answer ? report(cli, t, a.answer) : await_fail_look(&a);
}

/* During an upgrade the cluster ignores the name. */
static bool is_listed(const Hv__AlertListResponse *list, const char *name)
{
	for (size_t i = 0; i < list->n_programs; i++)
		if (strcmp(list->programs[i]->name, name) == 0)
			return true;
	return false;
}

enum hv_rc cmd_alert_test(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *before = NULL, *accepted = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__AlertTest test = HV__ALERT_TEST__INIT;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ALERT_LIST, &before);

	if (cli->args[0])
		test.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_ALERT_TEST;
	command.alert_test = &test;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = &command;
	if (rc == HV_OK && cli->args[0] && !is_listed(before->alert_list, cli->args[0]))
		rc = cli_fail_unlisted(cli);
	if (rc == HV_OK)
		rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_COMMAND, &accepted);
	return rc == HV_OK ? await_results(cli, &(struct test){.before = before->alert_list,
							       .only = cli->args[0]})
			   : rc;
}

/* ---- alert show */

static void show_line(const struct out *o, const char *title, const char *text)
{
	if (*text)
		out_printf(o, PLAIN, "  %-14s %s\n", title, text);
}

static void show_receiver(const struct out *o, const Hv__AlertProgramInfo *p)
{
	_cleanup_free_ char *counts = hv_xasprintf(
	    "%llu delivered, %llu waiting, %llu dropped", (unsigned long long)p->delivered,
	    (unsigned long long)p->waiting, (unsigned long long)p->dropped);

	out_printf(o, BOLD, "%s\n", p->name);
	show_line(o, "kind", p->kind);
	show_line(o, "format", p->format);
	for (size_t i = 0; i < p->n_to; i++)
		show_line(o, i ? "" : "to", p->to[i]);
	show_line(o, "from", p->from);
	show_line(o, "server", p->server);
	show_line(o, "TLS", p->tls);
	show_line(o, "CA", p->own_ca ? "its own" : "");
	show_line(o, "user", p->user);
	show_line(o, "headers", p->has_headers ? "(secret)" : "");
	show_line(o, "least severity", p->min_severity);
	show_line(o, "incidents", !is_receiver(p) ? "" : p->incidents ? "on" : "off");
	show_line(o, "sent by", p->sender);
	show_line(o, "alerts", counts);
	show_line(o, "problem", p->problem);
}

enum hv_rc cmd_alert_show(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ALERT_LIST, &r);

	if (rc == HV_OK)
		rc = cli_keep_shown(cli, r);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, r, json_of(&r->alert_list->base), false);
		return HV_OK;
	}
	show_stale(cli, r);
	show_receiver(&cli->out, r->alert_list->programs[0]);
	return HV_OK;
}
