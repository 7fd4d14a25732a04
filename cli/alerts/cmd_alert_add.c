/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `alert add`, `alert set` and `alert remove`. No error quotes a word, which may be a misplaced secret. */
#include "base/text.h"
#include "cli/alerts/alert_format.h"
#include "cli/backups/lookup.h"
#include "cli/file.h"
#include "cli/output/notice.h"
#include "cli/stored.h"
#include "proto/message.h"
#include "resource/state/alert_receiver.h"

#include <unistd.h>

#define HINT "hvcluster help alert add"
#define INPUT_MAX (2 * ALERT_SECRET_MAX + ALERT_CA_MAX)

static bool is(const char *text, const char *word)
{
	return text && strcmp(text, word) == 0;
}

static void set_given(char **field, const char *value)
{
	if (value)
		message_set(field, value);
}

static const char *or_empty(const char *value)
{
	return is(value, "none") ? "" : value;
}

/* ---- files, in the order in which standard input has them */

enum secret_part { PART_SECRET, PART_HEADERS, PART_CA, N_PARTS };

struct source {
	const char *what, *path; /* without a path the field stays */
	char **field;
};

static enum hv_rc read_source(struct cli *cli, const struct source *s, bool one_line)
{
	_cleanup_free_ char *prompt = hv_xasprintf("%s: ", s->what), *warning = NULL, *why = NULL;
	char *text = NULL;
	enum hv_rc rc;
	size_t len;

	if (!is(s->path, "-") && access(s->path, F_OK) != 0)
		return cli_fail(cli, HV_IO, HINT,
				"the file that is named for the %s cannot be found", s->what);
	if (!one_line)
		rc = file_read(s->path, cli->in, INPUT_MAX, &text, &len, &why);
	else if (is(s->path, "-"))
		rc = secret_from_stream(cli->in, cli->err.file, prompt, &text, &why);
	else
		rc = secret_from_file(s->path, &text, &warning, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, HINT, "%s%s", prompt, why);
	if (warning)
		cli_notice(cli, NOTICE_SECRET_EXPOSED, "%s", warning);
	message_set(s->field, text);
	secret_free(text);
	return HV_OK;
}

/* Takes one part from the front of `*rest`. */
static void take_part(const char **rest, enum secret_part part, char **field)
{
	const char *ca = part == PART_HEADERS ? strstr(*rest, ALERT_CA_BEGIN) : NULL;
	size_t len = part == PART_SECRET ? strcspn(*rest, "\r\n")
		     : ca		 ? (size_t)(ca - *rest)
					 : strlen(*rest);
	char *text = hv_xstrndup(*rest, len);

	message_set(field, text);
	secret_free(text);
	*rest += len + strspn(*rest + len, "\r\n");
}

static enum hv_rc read_sources(struct cli *cli, const struct source sources[N_PARTS])
{
	unsigned from_input = 0;
	enum hv_rc rc = HV_OK;
	char *input = NULL;
	const char *rest;

	for (size_t i = 0; i < N_PARTS; i++)
		from_input += is(sources[i].path, "-");
	if (from_input > 1)
		rc = read_source(cli, &(struct source){"input", "-", &input}, false);
	rest = input;
	for (enum secret_part part = PART_SECRET; part < N_PARTS && rc == HV_OK; part++) {
		const struct source *s = &sources[part];

		if (!s->path)
			continue;
		message_set(s->field, "");
		if (part != PART_SECRET && is(s->path, "none"))
			continue;
		if (rest && is(s->path, "-"))
			take_part(&rest, part, s->field);
		else
			rc = read_source(cli, s, part == PART_SECRET);
		if (rc == HV_OK && !**s->field)
			rc = cli_fail(cli, HV_BAD_INPUT, HINT, "the input for the %s is empty",
				      s->what);
	}
	secret_free(input);
	return rc;
}

/* ---- options */

static void add_recipients(Hv__AlertAdd *add, const char *list)
{
	_cleanup_free_ char *copy = hv_xstrdup(list);

	for (char *rest = copy, *one; (one = strsep(&rest, ",; "));)
		if (*one && !texts_have(add->to, add->n_to, one))
			MESSAGE_APPEND(add, to, hv_xstrdup(one));
}

static void take_options(const struct options *o, Hv__AlertAdd *add)
{
	/* A new port may change the kind of TLS, but never ends it. */
	if (o->server && text_ends(o->server, ":465"))
		message_set(&add->tls, "implicit");
	else if (o->server && text_ends(o->server, ":587") && is(add->tls, "implicit"))
		message_set(&add->tls, "starttls");
	set_given(&add->tls, o->tls);
	set_given(&add->server, o->server);
	set_given(&add->min_severity, o->min_severity);
	set_given(&add->from, or_empty(o->from));
	set_given(&add->user, or_empty(o->user));
	if (!*add->user)
		message_set(&add->password, "");
	if (!o->to)
		return;
	while (add->n_to)
		free(add->to[--add->n_to]);
	add_recipients(add, o->to);
}

/* Views show the URL's host, without a login. */
static void describe_url(Hv__AlertAdd *add)
{
	const char *scheme_end = strstr(add->url, "://"), *rest = scheme_end ? scheme_end + 3 : "";
	_cleanup_free_ char *authority = hv_xstrndup(rest, strcspn(rest, "/?#"));
	const char *at = strrchr(authority, '@');

	message_set(&add->server, at ? at + 1 : authority);
	message_set(&add->tls, text_starts(add->url, "http://") ? "none" : "implicit");
}

static enum hv_rc check(struct cli *cli, const Hv__AlertAdd *add)
{
	const char *fault = alert_add_fault(add);

	if (!fault)
		fault = alert_style_fault(add);
	return fault ? cli_fail(cli, HV_BAD_INPUT, HINT, "%s", fault) : HV_OK;
}

static enum hv_rc read_receiver(struct cli *cli, Hv__AlertAdd *add)
{
	const struct options *o = &cli->options;
	bool mail = is(add->kind, "mail");
	struct source sources[N_PARTS] = {{"URL", o->url_file, &add->url},
					  {"headers", o->headers_file, &add->headers},
					  {"CA", o->ca_file, &add->ca}};
	struct source *secret = &sources[PART_SECRET];
	enum hv_rc rc;

	if (mail && (o->url_file || o->headers_file || o->alert_format))
		return cli_fail(cli, HV_USAGE, HINT,
				OPT("--url-file") ", " OPT("--headers-file") " and " OPT(
				    "--format") " are for a webhook");
	if (!mail && (o->server || o->tls || o->to || o->from || o->user || o->password_file))
		return cli_fail(cli, HV_USAGE, HINT,
				"a server, " OPT("--tls") ", addresses and a login are for mail");
	take_options(o, add);
	if (mail)
		*secret = (struct source){"password", o->password_file, &add->password};
	if (!secret->path && !**secret->field && (!mail || *add->user))
		secret->path = "-";
	rc = mail ? check(cli, add) : HV_OK; /* before anybody types a password */
	if (rc == HV_OK)
		rc = read_sources(cli, sources);
	if (!mail)
		describe_url(add);
	if (rc == HV_OK)
		rc = check(cli, add);
	if (rc == HV_OK && is(add->tls, "none") && (*add->password || *add->headers))
		cli_notice(cli, NOTICE_SECRET_EXPOSED, "the %s sent without encryption",
			   mail ? "password is" : "headers are");
	return rc;
}

/* ---- the format, and incidents */

/* NULL: the receiver is new, or changes its kind. */
static const Hv__AlertProgramInfo *former_self(const Hv__AlertListResponse *list,
					       const Hv__AlertAdd *add)
{
	for (size_t i = 0; i < list->n_programs; i++)
		if (is(list->programs[i]->name, add->name) &&
		    is(list->programs[i]->kind, add->kind))
			return list->programs[i];
	return NULL;
}

static void tell_of_guess(struct cli *cli, const char *guess, const char *format)
{
	if (!guess || cli->options.alert_format)
		return;
	if (is(guess, format))
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "the URL suggests the format %s; " OPT("--format") " chooses another",
			   guess);
	else
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "the receiver has the format %s; its URL suggests --format %s", format,
			   guess);
}

/* During an upgrade the cluster would ignore both options. So they are refused, and nothing is guessed. */
static enum hv_rc check_gate(struct cli *cli, Hv__AlertAdd *add)
{
	const struct options *o = &cli->options;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	if ((o->alert_format && *add->format) || is(o->incidents, "on"))
		return lookup_gate(cli, GATE_INCIDENTS);
	if (!*add->format)
		return HV_OK;
	rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &r);
	if (rc == HV_OK && r->status->active && r->status->feature < gate_level(GATE_INCIDENTS))
		message_set(&add->format, "");
	return rc;
}

/* A script that adds its receiver again must not change what the receiver gets. */
static enum hv_rc choose_style(struct cli *cli, Hv__AlertAdd *add)
{
	const struct options *o = &cli->options;
	const char *guess = *add->url ? alert_format_guess(add->server, add->url) : NULL;
	const char *format = o->alert_format;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ALERT_LIST, &r);
	const Hv__AlertProgramInfo *old;

	if (rc != HV_OK)
		return rc;
	old = former_self(r->alert_list, add);
	if (!format && (!old || !is(old->server, add->server)))
		format = guess;
	if (!format)
		format = old && *old->format ? old->format : "json";
	message_set(&add->format, is(format, "json") ? "" : format);
	if (o->incidents)
		add->incidents = is(o->incidents, "on");
	else if (old)
		add->incidents = old->incidents;
	else
		add->incidents =
		    r->alert_list->incidents_by_default && (is(add->kind, "mail") || *add->format);
	rc = check_gate(cli, add);
	if (rc == HV_OK)
		tell_of_guess(cli, guess, *add->format ? add->format : "json");
	return rc;
}

/* ---- commands */

static enum hv_rc send_command(struct cli *cli, Hv__Command *command, const char *name,
			       const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("receiver %s", name);

	return cli_command(cli, command,
			   &(struct request_words){
			       .subject = subject, .done = done, .look = "hvcluster alert list"});
}

enum hv_rc cmd_alert_add(struct cli *cli)
{
	_cleanup_message_ Hv__AlertAdd *add = MESSAGE_NEW(alert_add);
	Hv__Command command = HV__COMMAND__INIT;
	const char *kind = cli->args[0];
	enum hv_rc rc;

	if (is(kind, "webhook") && cli->n_args > 1)
		return cli_fail(
		    cli, HV_USAGE, "hvcluster alert add webhook",
		    "a webhook's URL is a secret: type it when asked, or use " OPT("--url-file"));
	if (is(kind, "mail") && !cli->options.server)
		return cli_fail(cli, HV_USAGE, SAME_WITH("--server") " mail.example.org",
				"mail needs an SMTP server");
	add->kind = hv_xstrdup(kind);
	add->name = hv_xstrdup(cli->options.name ? cli->options.name : kind);
	add->min_severity = hv_xstrdup("notice");
	add->tls = hv_xstrdup("starttls");
	for (size_t i = 1; i < cli->n_args; i++)
		add_recipients(add, cli->args[i]);
	command.body_case = HV__COMMAND__BODY_ALERT_ADD;
	command.alert_add = add;
	rc = cli_check_name(cli, "receiver", add->name);
	if (rc == HV_OK)
		rc = read_receiver(cli, add);
	if (rc == HV_OK)
		rc = choose_style(cli, add);
	if (rc == HV_OK)
		rc = send_command(cli, &command, add->name, "added");
	if (rc == HV_OK && !cli->options.json)
		out_printf(&cli->out, PLAIN, "Test it: hvcluster alert test %s\n", add->name);
	return rc;
}

enum hv_rc cmd_alert_set(struct cli *cli)
{
	_cleanup_message_ Hv__Command *command = NULL;
	enum hv_rc rc = stored_fetch(cli, &command);

	if (rc == HV_OK)
		rc = read_receiver(cli, command->alert_add);
	if (rc == HV_OK)
		rc = choose_style(cli, command->alert_add);
	return rc == HV_OK ? send_command(cli, command, cli->args[0], "changed") : rc;
}

enum hv_rc cmd_alert_remove(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__AlertRemove body = HV__ALERT_REMOVE__INIT;
	enum hv_rc rc = cli_check_name(cli, "receiver", cli->args[0]);

	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_ALERT_REMOVE;
	command.alert_remove = &body;
	return rc == HV_OK ? send_command(cli, &command, body.name, "removed") : rc;
}
