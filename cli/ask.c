/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends requests, and reports failures with their cause and the next step. */
#include "cli/cli.h"
#include "cli/dry_run.h"
#include "cli/firewall/wait.h"
#include "cli/output/effects.h"
#include "cli/parse/commands.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/output/protection_lost.h"
#include "setup/host.h"
#include "cli/output/outcome.h"
#include "cli/output/document.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

#define ANSWER_MS 10000 /* clusterd answers questions from memory */
#define COMMIT_MS 65000 /* until a command is committed; clusterd itself gives up long before */

static const char *hint_of(unsigned rc)
{
	switch (rc) {
	case HV_NO_QUORUM:
	case HV_NOT_FOUND:
	case HV_BUSY:
	case HV_REFUSED:
	case HV_TRY_AGAIN:
	case HV_HELD:
		return "hvcluster status";
	case HV_NOT_PERMITTED:
		return "the same command as root";
	case HV_COROSYNC_DOWN:
		return "systemctl start corosync";
	case HV_NOT_CONFIGURED:
		return "corosync-cmapctl nodelist, and compare the names and addresses with this "
		       "host's";
	default:
		return "hvcluster events -n 20";
	}
}

/* The hint for a refusal for which clusterd has given none. The caller frees. */
static char *usual_hint(struct cli *cli, unsigned rc)
{
	_cleanup_free_ char *title = command_title(cli->command);

	if (hv_rc_exit_status(rc) == 7) /* the command line is wrong */
		return hv_xasprintf("hvcluster help %s", title);
	return hv_xstrdup(hint_of(rc));
}

/* clusterd has never run here, and corosync has no cluster to offer. */
static bool in_no_cluster(void)
{
	struct host_found f;
	bool is_new;

	if (access(cli_state_dir(), F_OK) == 0)
		return false;
	host_look("", &f);
	is_new = f.before == HOST_NEW;
	host_found_done(&f);
	return is_new;
}

/* A clusterd that ended by itself may have written why (clusterd/process/last_words.h). */
static enum hv_rc fail_no_daemon(struct cli *cli)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/" HV_LAST_WORDS, cli_state_dir());
	char why[HV_TEXT_MAX] = "";
	FILE *f = fopen(path, "re");

	if (f) {
		if (!fgets(why, sizeof(why), f))
			*why = '\0';
		fclose(f);
	}
	why[strcspn(why, "\n")] = '\0';
	if (in_no_cluster())
		return cli_fail(
		    cli, HV_NO_DAEMON,
		    CMD("hvcluster init") ", for a new cluster; for one that exists the command "
					  "that " QUOTED_CMD("hvcluster token") " prints there",
		    "this host is in no cluster");
	return cli_fail(cli, HV_NO_DAEMON,
			"systemctl start clusterd, or look why it ended: journalctl -u clusterd",
			"clusterd is not running on this host%s%s", *why ? ": " : "", why);
}

/* Reports that a request was not sent, or that a question was not answered: nothing has changed. */
static enum hv_rc fail_harmless(struct cli *cli, enum client_result result)
{
	switch (result) {
	case CLIENT_NO_DAEMON:
		return fail_no_daemon(cli);
	case CLIENT_DENIED:
		return cli_fail(cli, HV_NOT_PERMITTED, SAME_COMMAND " as root",
				"clusterd talks to root only");
	case CLIENT_IMPOSTOR:
		return cli_fail(cli, HV_NOT_PERMITTED, "ss -xlp, to see which program it is",
				"the program that answers in clusterd's place is not run by root");
	case CLIENT_FULL:
		return cli_fail(cli, HV_LIMIT,
				"end some of them (pgrep -af hvcluster), or ask another host",
				"clusterd on this host has as many clients as it can serve");
	case CLIENT_HUNG:
		return cli_fail(cli, HV_TIMEOUT, SHELL_CMD("systemctl status clusterd"),
				"clusterd is there, but does not take connections");
	case CLIENT_TOO_LARGE:
		return cli_fail(cli, HV_TOO_LARGE, NULL,
				"the request is larger than a message may be (%u bytes)",
				HV_IPC_MAX);
	case CLIENT_TROUBLE:
		return cli_fail(cli, HV_FAILED, SHELL_CMD("journalctl -u clusterd"),
				"clusterd cannot be asked: %s", strerror(errno));
	case CLIENT_LOST:
		return cli_fail(cli, HV_TRY_AGAIN, SAME_COMMAND " again",
				"clusterd ended before it answered");
	case CLIENT_SILENT:
		return cli_fail(cli, HV_TIMEOUT, SHELL_CMD("systemctl status clusterd"),
				"clusterd does not answer");
	case CLIENT_GARBLED:
		return cli_fail(
		    cli, HV_PROTOCOL,
		    CMD("hvcluster --version") ", and compare with 'clusterd --version'",
		    "clusterd's answer is not understood");
	case CLIENT_ANSWERED:
		break;
	}
	return HV_INTERNAL;
}

static bool was_sent(enum client_result result)
{
	return result == CLIENT_LOST || result == CLIENT_SILENT || result == CLIENT_GARBLED;
}

static enum hv_rc fail_uncertain(struct cli *cli, enum client_result result,
				 const struct request_words *words)
{
	const char *why = result == CLIENT_LOST	    ? "clusterd ended before it answered"
			  : result == CLIENT_SILENT ? "clusterd has not answered"
						    : "clusterd's answer is not understood";

	return cli_fail(cli, HV_UNCERTAIN, words->look,
			"%s: %s; the request may or may not have been accepted", words->subject,
			why);
}

/* Reports a refusal of clusterd, or an answer of another kind. */
static enum hv_rc check_response(struct cli *cli, const Hv__ControlResponse *response, int expected)
{
	_cleanup_free_ char *usual = usual_hint(cli, response->rc);
	_cleanup_free_ char *near = response->rc == HV_NOT_FOUND ? near_hint(cli) : NULL;
	_cleanup_free_ char *text = wording_text(response->wording, response->text);
	_cleanup_free_ char *hint = wording_hint(response->wording, response->hint);

	format_set_now(response->wall_ms);
	if (response->rc == HV_NOT_FOUND || response->rc == HV_REFUSED)
		show_stale(cli, response);
	if (response->rc != HV_OK)
		return cli_fail(cli, (enum hv_rc)response->rc,
				near	? near
				: *hint ? hint
					: usual,
				AS_WORDED, *text ? text : hv_rc_text(response->rc));
	if ((int)response->body_case != expected)
		return fail_harmless(cli, CLIENT_GARBLED);
	return HV_OK;
}

enum hv_rc cli_check_answer(struct cli *cli, enum client_result result,
			    const Hv__ControlResponse *response, int expected)
{
	return result == CLIENT_ANSWERED ? check_response(cli, response, expected)
					 : fail_harmless(cli, result);
}

enum hv_rc cli_ask(struct cli *cli, Hv__ControlRequest *request, int expected,
		   Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum client_result result;
	enum hv_rc rc;

	if (dry_run_is_on() && request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND)
		return dry_run_hold(request->command);
	request->version = HV_IPC_VERSION;
	result = client_ask(&cli->client, cli->service, request, ANSWER_MS, &response);
	rc = cli_check_answer(cli, result, response, expected);
	if (rc == HV_OK)
		*ret = steal_ptr(response);
	return rc;
}

/* The word of the subject that the command line has, too: "web1" of "vm web1". The caller frees. */
static char *object_name(const struct cli *cli, const char *subject)
{
	for (const char *at = strchr(subject, ' '); at; at = strchr(at, ' ')) {
		size_t len = strcspn(++at, " ");

		for (size_t i = 0; i < cli->n_args; i++)
			if (strcspn(cli->args[i], "=") == len &&
			    strncmp(cli->args[i], at, len) == 0)
				return hv_xstrndup(at, len);
	}
	return hv_xstrdup("");
}

/* `ended` is the answer about the operation, if it was waited for. */
static void show_accepted_json(struct cli *cli, const Hv__ControlResponse *response,
			       const char *subject, const Hv__ControlResponse *ended,
			       const Hv__ControlResponse *lost, const struct outcome *outcome)
{
	json_t *object = json_of(&response->command->base);
	_cleanup_free_ char *name = object_name(cli, subject);

	if (!*response->command->object)
		json_object_set_new(object, "object", json_text(name));
	json_object_set_new(object, "operation", ended ? json_of(&ended->op->base) : json_null());
	if (ended && op_is_unchanged(ended->op))
		json_object_set_new(object, "changed", json_false());
	outcome_json(outcome, object);
	effects_extend_warning(response->effects, object);
	protection_lost_json(lost, object);
	json_show(cli, ended ? ended : response, object, false);
}

static void show_accepted(struct cli *cli, uint64_t op, const struct request_words *words)
{
	if (op == 0) {
		out_printf(&cli->out, PLAIN, "%s: %s\n", words->subject, words->done);
		return;
	}
	out_printf(&cli->out, PLAIN, "%s: %s%s (operation %llu)\n", words->subject,
		   words->accepted ? "" : "will be ",
		   words->accepted ? words->accepted : words->done, (unsigned long long)op);
	out_printf(&cli->out, DIM, "  follow it: hvcluster op show %llu --wait\n",
		   (unsigned long long)op);
}

/* Waits for the operation of an accepted command, if wanted, and reports the result. */
static enum hv_rc finish(struct cli *cli, const Hv__Command *command,
			 const Hv__ControlResponse *response, const struct request_words *words,
			 struct outcome *outcome)
{
	_cleanup_response_ Hv__ControlResponse *ended = NULL, *lost = NULL;
	/* A drain may take an hour, and its warning is known at once. */
	bool warns_first = command->body_case == HV__COMMAND__BODY_NODE_DRAIN;
	const Hv__CommandResponse *r = response->command;
	struct request_words named = *words;
	_cleanup_free_ char *subject = NULL, *look = NULL;
	enum hv_rc rc = HV_OK;

	if (*r->object) { /* clusterd has chosen the name of the new object */
		named.subject = subject = hv_xasprintf("vm %s", r->object);
		look = hv_xasprintf("hvcluster vm explain %s", r->object);
		if (strcmp(subject, words->subject) != 0) /* else the caller's hint fits */
			named.look = look;
	}
	named.done = outcome_judge(cli, outcome, r, words->done);
	if (*r->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s: %s", named.subject, r->warning);
	if (warns_first)
		lost = protection_lost_warn(cli, response);
	/* No fence could begin, so there is no operation whose end would say so. */
	if (command->body_case == HV__COMMAND__BODY_NODE_FENCE && !r->op) {
		named.done = "its fence has not begun yet, so it is not proven off";
		if (cli->options.wait)
			return cli_fail(cli, HV_FAILED, named.look,
					"%s: %s, and its VMs may still run", named.subject,
					named.done);
	}
	if (cli->options.wait && r->op && command->body_case == HV__COMMAND__BODY_NODE_FENCE)
		rc = cli_wait_fence(cli, r->op, &named, &ended);
	else if (cli->options.wait && r->op)
		rc = cli_wait_op(cli, r->op, &named, &ended);
	else if (cli->options.wait && command->body_case == HV__COMMAND__BODY_FIREWALL_SET)
		rc = firewall_wait(cli, r->index, named.subject);
	if (rc == HV_OK && !(cli->options.wait && r->op) && !cli->options.json)
		show_accepted(cli, r->op, &named);
	outcome_tell(cli, outcome, named.subject);
	if (rc == HV_OK && !warns_first)
		lost = protection_lost_warn(cli, response);
	if (rc == HV_OK && cli->options.json)
		show_accepted_json(cli, response, words->subject, ended, lost, outcome);
	return rc;
}

/* A person is asked if the setting confirm_effects holds the command back. HV_OK: *ret_result counts. */
static enum hv_rc send_agreed(struct cli *cli, Hv__ControlRequest *request,
			      enum client_result *ret_result, Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *held = NULL;
	enum hv_rc rc;

	request->can_confirm = effects_can_confirm(cli);
	*ret_result = client_ask(&cli->client, cli->service, request, COMMIT_MS, ret);
	if (*ret_result != CLIENT_ANSWERED || !(*ret)->held_back)
		return HV_OK;
	held = steal_ptr(*ret);
	effects_drop_batched(cli, held->effects);
	rc = effects_confirm(cli, held->effects);
	request->can_confirm = false;
	if (rc == HV_OK)
		*ret_result = client_ask(&cli->client, cli->service, request, COMMIT_MS, ret);
	return rc;
}

enum hv_rc cli_send(struct cli *cli, Hv__Command *command, const struct request_words *words,
		    Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	enum client_result result;
	enum hv_rc rc;

	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = command;
	request.watch_protection = request.with_effects = true;
	if (dry_run_is_on() && !request_only_reads(&request))
		return dry_run_hold(command);
	rc = send_agreed(cli, &request, &result, &response);
	if (rc != HV_OK)
		return rc;
	if (was_sent(result))
		return fail_uncertain(cli, result, words);
	if (result != CLIENT_ANSWERED)
		return fail_harmless(cli, result);
	rc = check_response(cli, response, HV__CONTROL_RESPONSE__BODY_COMMAND);
	if (rc != HV_OK)
		return rc;
	effects_drop_batched(cli, response->effects);
	effects_warn(cli, response->effects);
	*ret = steal_ptr(response);
	return HV_OK;
}

enum hv_rc cli_command(struct cli *cli, Hv__Command *command, const struct request_words *words)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_(outcome_done) struct outcome outcome = {0};
	enum hv_rc rc;

	/* An earlier answer neither waits for this one nor takes its notices. */
	document_flush(cli);
	outcome_begin(cli, command, &outcome);
	rc = cli_send(cli, command, words, &response);
	return response ? finish(cli, command, response, words, &outcome) : rc;
}

static bool is_about_vm(const struct cli *cli)
{
	return strcmp(cli->command->group, "host") != 0;
}

enum hv_rc cli_change(struct cli *cli, Hv__Command *command, const char *view, const char *done)
{
	const char *kind = is_about_vm(cli) ? "vm" : "host", *name = cli->args[0];
	_cleanup_free_ char *subject = hv_xasprintf("%s %s", kind, name);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster %s %s %s", kind, view, name);
	const struct request_words words = {subject, done, look, NULL, NULL};
	enum hv_rc rc = cli_check_name(cli, is_about_vm(cli) ? "VM" : "host", name);

	return rc == HV_OK ? cli_command(cli, command, &words) : rc;
}

enum hv_rc cmd_ask(struct cli *cli)
{
	const struct ask *ask = &cli->command->ask;
	const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field(
	    &hv__command__descriptor, (unsigned)ask->command);
	const ProtobufCMessageDescriptor *type = field->descriptor;
	_cleanup_free_ ProtobufCMessage *body = hv_xcalloc(1, type->sizeof_message);
	Hv__Command command = HV__COMMAND__INIT;

	hv_assert(type->fields[0].type == PROTOBUF_C_TYPE_STRING);
	protobuf_c_message_init(type, body);
	*(const char **)((char *)body + type->fields[0].offset) = cli->args[0];
	command.body_case = (Hv__Command__BodyCase)ask->command;
	memcpy((char *)&command + field->offset, &body, sizeof(body));
	return cli_change(cli, &command, is_about_vm(cli) ? "explain" : "show", ask->done);
}
