/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm console`. When the stream ends, the cluster is asked again where the VM is. */
#include "base/frame_io.h"
#include "cli/access/caller.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "cli/vm/raw_terminal.h"
#include "cli/vm/retry.h"
#include "proto/message.h"

#include <jansson.h>
#include <poll.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

struct session {
	struct cli *cli;
	struct host_replies link;
	int input; /* -1 after its end */
	bool writable;
	char *refusal;	   /* why the cluster has refused the keyboard; NULL: it has not */
	bool keys_dropped; /* the user has been told */
};

/* Takes `event`. */
static void print_event(const struct cli *cli, json_t *event)
{
	json_dumpf(event, cli->out.file, JSON_COMPACT);
	fputc('\n', cli->out.file);
	fflush(cli->out.file);
	json_decref(event);
}

static void show_state(struct session *s, const Hv__ConsoleOutput *output)
{
	const struct cli *cli = s->cli;
	const char *node = s->link.at[0].node;

	s->writable = output->writable;
	s->keys_dropped = false;
	if (cli->options.json) {
		print_event(cli, json_pack("{s:s,s:s,s:b,s:s}", "event", "connected", "node", node,
					   "writable", output->writable, "writer", output->writer));
		return;
	}
	fputs("\r\n", cli->err.file);
	out_printf(&cli->err, CYAN, "[console of %s on %s%s", cli->args[0], node,
		   s->writable ? "" : ", read-only");
	if (!s->writable && *output->writer)
		out_printf(&cli->err, CYAN, ": %s has the keyboard", output->writer);
	out_printf(&cli->err, CYAN, "; press Ctrl-] to leave]");
	fputs("\r\n", cli->err.file);
}

static void show_disconnected(const struct cli *cli)
{
	if (cli->options.json)
		print_event(cli, json_pack("{s:s}", "event", "disconnected"));
	else
		fputs("\r\n[disconnected; looking for the VM]\r\n", cli->err.file);
}

/* False: the stream has ended. */
static bool copy_output(struct session *s)
{
	_cleanup_message_ Hv__ConsoleOutput *output = NULL;

	if (frame_receive(s->link.stream, &hv__console_output__descriptor, FRAME_SEND_MS,
			  &output) != HV_OK)
		return false;
	if ((bool)output->writable != s->writable)
		show_state(s, output);
	if (!output->data.len)
		return true;
	if (s->cli->options.json)
		print_event(s->cli, json_pack("{s:s,s:s%}", "event", "output", "text",
					      output->data.data, output->data.len));
	else
		fwrite(output->data.data, 1, output->data.len, s->cli->out.file);
	fflush(s->cli->out.file);
	return true;
}

/* The bare WebSocket has no error stream, and has seen neither the banner nor the notice. */
static void tell_of_dropped_keys(struct session *s)
{
	const struct cli *cli = s->cli;
	_cleanup_free_ char *text = NULL;

	if (s->writable || s->keys_dropped || cli->options.read_only || cli->options.json)
		return;
	s->keys_dropped = true;
	text = hv_xasprintf("the console is read-only, and your keys are dropped: %s",
			    s->refusal ? s->refusal : "somebody else has the keyboard");
	if (cli->caller && cli->caller->failed)
		cli->caller->failed(
		    cli->caller->user, s->refusal ? HV_NOT_PERMITTED : HV_BUSY, text,
		    s->refusal ? "a token with --guest-admin, or the VM's owner"
			       : "connect with force=true, which takes the keyboard");
	else
		out_printf(&cli->err, CYAN, "[%s]", text);
	fputs("\r\n", cli->err.file);
}

/* False: the user leaves. From a terminal the escape key comes as a signal instead. */
static bool copy_input(struct session *s)
{
	char typed[1024];
	ssize_t n = read(s->input, typed, sizeof(typed));
	const char *escape;

	if (n <= 0) {
		s->input = -1;
		return true;
	}
	escape = memchr(typed, RAW_TERMINAL_ESCAPE, (size_t)n);
	if (escape != typed)
		tell_of_dropped_keys(s);
	/* The host discards the input of a viewer without the keyboard. */
	socket_send(s->link.stream, typed, (size_t)(escape ? escape - typed : n), FRAME_SEND_MS);
	return !escape;
}

/* Waits for the relay to pass on the last input: clusterd kills it when this program ends. */
static void finish_input(struct session *s)
{
	shutdown(s->link.stream, SHUT_WR);
	while (copy_output(s))
		;
}

/* True: the stream has ended. False: the user leaves. */
static bool converse(struct session *s)
{
	show_state(s, s->link.at[0].body);
	while (!ferror(s->cli->out.file)) {
		struct pollfd fds[] = {{.fd = s->link.stream, .events = POLLIN},
				       {.fd = s->input, .events = POLLIN}};

		poll(fds, ARRAY_SIZE(fds), -1);
		if (fds[0].revents && !copy_output(s))
			return true;
		if (fds[1].revents && !copy_input(s))
			break;
	}
	finish_input(s);
	return false;
}

static enum hv_rc attach(struct session *s, bool keyboard, bool force)
{
	Hv__ConsoleOpen request = HV__CONSOLE_OPEN__INIT;
	const struct host_query query = {.kind = keyboard ? HV_QUERY_CONSOLE_WRITE
							  : HV_QUERY_CONSOLE_WATCH,
					 .request = keyboard ? &request.base : NULL,
					 .vm = s->cli->args[0],
					 .quiet = true};

	request.force = force;
	host_replies_done(&s->link);
	return cli_query_one(s->cli, &query, &s->link);
}

static enum hv_rc reconnect(struct session *s)
{
	struct retry retry = {0};
	enum hv_rc rc;

	show_disconnected(s->cli);
	retry_pause(&retry);
	do {
		/* Watching first keeps failed tries out of the audit trail. */
		rc = attach(s, false, false);
		/* With force, because the host may still hold this session's old connection. */
		if (rc == HV_OK && s->writable)
			rc = attach(s, true, true);
	} while (retry_after(&retry, &s->link, rc));
	tcflush(s->input, TCIFLUSH); /* the guest may have booted since these keys were typed */
	return rc;
}

static enum hv_rc connect_first(struct session *s)
{
	const struct options *o = &s->cli->options;
	enum hv_rc rc = attach(s, !o->read_only, o->force);

	if ((rc != HV_NOT_PERMITTED && rc != HV_NO_QUORUM) || o->read_only || o->force)
		return rc;
	s->refusal = hv_xstrdup(s->link.response->text);
	rc = attach(s, false, false);
	if (rc == HV_OK)
		cli_notice(s->cli, NOTICE_GUEST_REFUSES, "no typing: %s", s->refusal);
	return rc;
}

enum hv_rc cmd_vm_console(struct cli *cli)
{
	struct session s = {.cli = cli, .input = fileno(cli->in)};
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	if (cli->options.read_only && cli->options.force)
		return cli_fail(cli, HV_USAGE, "one of them",
				OPT("--force") " and " OPT("--read-only") " exclude each other");
	rc = connect_first(&s);
	if (rc == HV_OK && !cli->options.json)
		raw_terminal_begin(s.input, fileno(cli->out.file));
	while (rc == HV_OK && converse(&s))
		rc = reconnect(&s);
	raw_terminal_end();
	if (rc != HV_OK)
		rc = cli_query_report(cli, &s.link);
	free(s.refusal);
	host_replies_done(&s.link);
	return rc;
}
