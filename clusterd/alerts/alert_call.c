/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/alerts/alert_call.h"

#include "base/child_watch.h"
#include "base/text.h"
#include "base/utf8.h"
#include "clusterd/alerts/alert_words.h"
#include "resource/state/journal.h"
#include "proto/event_object.h"

#include <ctype.h>
#include <jansson.h>
#include <time.h>

#define OUTPUT_KEPT 400
#define OUTPUT_MAX (1 << 20) /* a program that prints more is not read any further */
#define KILL_WAIT_MS 1000    /* a process that hangs in the kernel outlives SIGKILL */
#define SEARCH_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct alert_call {
	struct child_watch program;
	void (*done)(void *user, const char *problem);
	void *user;
	uint32_t timeout_ms;
	bool ours; /* alert-send, whose output says it all */
	char refused[OUTPUT_KEPT + 1];
};

/* ---- the program's input */

/* Causes quote other programs, whose text need not be UTF-8 or a single line. */
static void set_text(json_t *fields, const char *key, const char *text)
{
	_cleanup_free_ char *clean = utf8_clean(hv_xstrdup(text));

	hv_text_flatten(clean);
	json_object_set_new(fields, key, json_string(clean));
}

static void set_lines(json_t *fields, const char *key, const char *text)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);
	_cleanup_buffer_ struct buffer clean = {0};

	for (char *rest = copy; rest && *rest;)
		buffer_join(&clean, "\n", "%s", utf8_clean(strsep(&rest, "\n")));
	json_object_set_new(fields, key, json_string(clean.len ? clean.data : ""));
}

static json_t *fields_of(const struct alert_call_spec *spec)
{
	const struct alert *a = spec->alert;
	struct journal_subject subject = journal_subject(a->object);
	_cleanup_free_ char *object = event_object_shown(a->object);
	_cleanup_free_ char *text =
	    a->part == ALERT_INCIDENT
		? hv_xasprintf("[%s] %s", spec->cluster, a->cause)
		: hv_xasprintf("[%s] %s %s: %s", spec->cluster, object, a->to, a->cause);
	time_t seconds = (time_t)(a->wall_ms / 1000);
	json_t *fields = json_object();
	char when[40] = "";
	struct tm tm;

	if (gmtime_r(&seconds, &tm))
		strftime(when, sizeof(when), "%Y-%m-%dT%H:%M:%SZ", &tm);
	json_object_set_new(fields, "id", json_integer((json_int_t)a->id));
	set_text(fields, "time", when);
	set_text(fields, "cluster", spec->cluster);
	set_text(fields, "sender", spec->sender);
	set_text(fields, "severity", severity_name(a->severity));
	set_text(fields, "kind", subject.kind);
	set_text(fields, "object", a->object);
	set_text(fields, "vm", subject.vm);
	set_text(fields, "node", a->node);
	set_text(fields, "from", a->from);
	set_text(fields, "to", a->to);
	set_text(fields, "cause", a->cause);
	set_text(fields, "text", text);
	if (a->part == ALERT_INCIDENT) {
		json_object_set_new(fields, "incident", json_integer((json_int_t)a->incident));
		set_lines(fields, "details", a->details ? a->details : "");
	}
	return fields;
}

/* Ends with NULL; the caller frees each variable and the list. */
static char **environment_of(json_t *fields)
{
	char **env = hv_xcalloc(json_object_size(fields) + 3, sizeof(*env)), **at = env;
	const char *key;
	json_t *value;

	*at++ = hv_xstrdup(SEARCH_PATH);
	*at++ = hv_xstrdup("LANG=C.UTF-8");
	json_object_foreach(fields, key, value)
	{
		*at = json_is_string(value)
			  ? hv_xasprintf("HVCLUSTER_%s=%s", key, json_string_value(value))
			  : hv_xasprintf("HVCLUSTER_%s=%lld", key, json_integer_value(value));
		for (char *p = *at++; *p != '='; p++)
			*p = (char)toupper((unsigned char)*p);
	}
	return env;
}

/* Secrets travel only here. The caller wipes and frees. */
static char *input_of(const json_t *fields, const struct alert_receiver *r, const Hv__Proxy *proxy)
{
	_cleanup_free_ char *alert = json_dumps(fields, JSON_COMPACT);
	_cleanup_buffer_ struct buffer to = {0};
	_cleanup_free_ char *way = NULL;

	if (!r)
		return hv_xasprintf("%s\n", alert ? alert : "{}");
	for (size_t i = 0; i < r->n_to; i++)
		buffer_join(&to, ",", "%s", r->to[i]);
	if (*r->url && proxy_takes(proxy, r->url)) /* mail has no URL */
		way = hv_xasprintf(ALERT_PROXY_MARK "%s\f%s\f%s\f", proxy->url, proxy->user,
				   proxy->password);
	/* The order is that of read_job() in alert_send_main.c. No setting has a form feed but the last. */
	return hv_xasprintf("%s%s\n\f%s\f%s\f%s\f%s\f%s\f%s\f%s\f%s\f%s\f%s", way ? way : "",
			    alert ? alert : "{}", r->format ? r->format : r->kind, r->server,
			    r->tls, to.len ? to.data : "", r->from, r->user, r->password, r->url,
			    r->headers, r->ca);
}

/* ---- watching the program */

static void on_end(const struct child_result *r, void *user)
{
	struct alert_call *call = user;
	char failure[128] = "", problem[HV_TEXT_MAX] = "";

	if (call->ours && r->end == CHILD_EXITED && !r->code)
		snprintf(call->refused, sizeof(call->refused), "%s", r->output);
	if (r->end == CHILD_NOT_STARTED)
		snprintf(failure, sizeof(failure), "not started: %s", strerror(r->code));
	else if (r->end == CHILD_TIMED_OUT)
		snprintf(failure, sizeof(failure), "killed after %u s", call->timeout_ms / 1000);
	else
		snprintf(failure, sizeof(failure), "%s %d",
			 r->end == CHILD_EXITED ? "exit status" : "ended by signal", r->code);
	hv_text_flatten(utf8_clean(r->output));
	if (call->ours && r->status == 1 && *r->output)
		snprintf(problem, sizeof(problem), "%s", r->output);
	else if (r->status)
		snprintf(problem, sizeof(problem), "%s%s%s", failure, *r->output ? ": " : "",
			 r->output);
	call->done(call->user, problem);
}

struct alert_call *alert_call_start(qb_loop_t *loop, const struct alert_call_spec *spec)
{
	struct alert_call *call = hv_xcalloc(1, sizeof(*call));
	/* posix_spawn() waits for the exec, and the program may lie on storage that hangs. */
	const char *const argv[] = {"/usr/bin/env", spec->path, NULL};
	json_auto_t *fields = fields_of(spec);
	_cleanup_free_ char *line = input_of(fields, spec->receiver, spec->proxy);
	_cleanup_free_ char **env = environment_of(fields);
	const struct child_spec program = {.argv = argv,
					   .env = (const char *const *)env,
					   .input = line,
					   .input_len = strlen(line),
					   .out = CHILD_KEEP,
					   .err = CHILD_AS_OUT,
					   .output_max = OUTPUT_KEPT,
					   .flood_max = OUTPUT_MAX,
					   .timeout_ms = spec->timeout_ms,
					   .grace_ms = KILL_WAIT_MS,
					   .flags = CHILD_GROUP};

	*call = (struct alert_call){.done = spec->done,
				    .user = spec->user,
				    .timeout_ms = spec->timeout_ms,
				    .ours = spec->receiver != NULL};
	child_watch_start(&call->program, loop, QB_LOOP_LOW, &program, on_end, call);
	explicit_bzero(line, program.input_len);
	for (size_t i = 0; env[i]; i++)
		free(env[i]);
	return call;
}

const char *alert_call_refused(const struct alert_call *call)
{
	return *call->refused ? call->refused : NULL;
}

void alert_call_free(struct alert_call *call)
{
	if (!call)
		return;
	child_watch_stop(&call->program);
	free(call);
}
