/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/alert_call.h"

#include "base/child.h"
#include "base/utf8.h"
#include "resource/state/journal.h"

#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define OUTPUT_KEPT 300
#define OUTPUT_MAX (1 << 20) /* a program that prints more is not read any further */
#define KILL_WAIT_MS 1000    /* a process that hangs in the kernel outlives SIGKILL */
#define SEARCH_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct alert_call {
	qb_loop_t *loop;
	void (*done)(void *user, const char *problem);
	void *user;
	uint32_t timeout_ms;
	pid_t pid; /* 0: not running */
	int pidfd, out;
	qb_loop_timer_handle timer;
	size_t printed;
	char output[OUTPUT_KEPT + 1];
	char failure[128]; /* "": none so far */
};

/* ---- the program's input */

/* Causes quote other programs, whose text need not be UTF-8 or a single line. */
static void set_text(json_t *fields, const char *key, const char *text)
{
	_cleanup_free_ char *clean = utf8_clean(hv_xstrdup(text));

	hv_text_flatten(clean);
	json_object_set_new(fields, key, json_string(clean));
}

static json_t *fields_of(const struct alert_call_spec *spec)
{
	const struct alert *a = spec->alert;
	struct journal_subject subject = journal_subject(a->object);
	_cleanup_free_ char *text =
	    hv_xasprintf("[%s] %s %s: %s", spec->cluster, a->object, a->to, a->cause);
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

/* Returns 0 or errno. */
static int spawn(struct alert_call *call, const struct alert_call_spec *spec)
{
	/* posix_spawn() waits for the exec, and the program may lie on storage that hangs. */
	const char *const argv[] = {"/usr/bin/env", spec->path, NULL};
	json_t *fields = fields_of(spec);
	_cleanup_free_ char *json = json_dumps(fields, JSON_COMPACT);
	_cleanup_free_ char **env = environment_of(fields);
	int in = memfd_create("alert", MFD_CLOEXEC), err;

	if (!json || in < 0 || dprintf(in, "%s\n", json) < 0 || lseek(in, 0, SEEK_SET) < 0)
		err = errno;
	else
		err = child_start_apart(argv, (const char *const *)env, in, &call->pid, &call->out);
	if (!err && (call->pidfd = pidfd_open(call->pid, 0)) < 0)
		err = errno;
	if (in >= 0)
		close(in);
	for (size_t i = 0; env[i]; i++)
		free(env[i]);
	json_decref(fields);
	return err;
}

/* ---- watching the program */

static void unwatch(struct alert_call *call, int *fd)
{
	if (*fd < 0)
		return;
	qb_loop_poll_del(call->loop, *fd);
	close(*fd);
	*fd = -1;
}

static int32_t on_output(int32_t fd, int32_t events, void *user)
{
	struct alert_call *call = user;
	char spill[16384];
	ssize_t n = call->printed < OUTPUT_KEPT
			? read(fd, call->output + call->printed, OUTPUT_KEPT - call->printed)
			: read(fd, spill, sizeof(spill));

	if (n > 0)
		call->printed += (size_t)n;
	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR) || call->printed > OUTPUT_MAX)
		unwatch(call, &call->out);
	return 0;
}

static void finish(struct alert_call *call)
{
	char problem[HV_TEXT_MAX] = "";

	if (call->out >= 0)
		on_output(call->out, POLLIN, call);
	hv_text_flatten(call->output);
	if (*call->failure)
		snprintf(problem, sizeof(problem), "%s%s%s", call->failure,
			 *call->output ? ": " : "", call->output);
	call->done(call->user, problem);
}

static int32_t on_program_exit(int32_t fd, int32_t events, void *user)
{
	struct alert_call *call = user;
	int status = 0;

	if (waitpid(call->pid, &status, WNOHANG) == 0)
		return 0;
	call->pid = 0;
	if (WIFEXITED(status) && WEXITSTATUS(status))
		snprintf(call->failure, sizeof(call->failure), "exit status %d",
			 WEXITSTATUS(status));
	else if (WIFSIGNALED(status) && !*call->failure)
		snprintf(call->failure, sizeof(call->failure), "ended by signal %d",
			 WTERMSIG(status));
	finish(call);
	return 0;
}

static void on_timer(void *user);

static void set_timer(struct alert_call *call, uint64_t ms)
{
	qb_loop_timer_add(call->loop, QB_LOOP_LOW, ms * HV_US_PER_MS * 1000, call, on_timer,
			  &call->timer);
}

static void on_timer(void *user)
{
	struct alert_call *call = user;

	call->timer = 0;
	if (*call->failure) {
		finish(call);
		return;
	}
	snprintf(call->failure, sizeof(call->failure), "killed after %u s",
		 call->timeout_ms / 1000);
	kill(-call->pid, SIGKILL);
	set_timer(call, KILL_WAIT_MS);
}

struct alert_call *alert_call_start(qb_loop_t *loop, const struct alert_call_spec *spec)
{
	struct alert_call *call = hv_xcalloc(1, sizeof(*call));
	int err;

	*call = (struct alert_call){.loop = loop,
				    .done = spec->done,
				    .user = spec->user,
				    .timeout_ms = spec->timeout_ms,
				    .pidfd = -1,
				    .out = -1};
	err = spawn(call, spec);
	if (err) {
		snprintf(call->failure, sizeof(call->failure), "not started: %s", strerror(err));
		set_timer(call, 1);
		return call;
	}
	qb_loop_poll_add(loop, QB_LOOP_LOW, call->out, POLLIN, call, on_output);
	qb_loop_poll_add(loop, QB_LOOP_LOW, call->pidfd, POLLIN, call, on_program_exit);
	set_timer(call, spec->timeout_ms);
	return call;
}

void alert_call_free(struct alert_call *call)
{
	if (!call)
		return;
	if (call->pid > 0)
		kill(-call->pid, SIGKILL);
	if (call->timer)
		qb_loop_timer_del(call->loop, call->timer);
	unwatch(call, &call->out);
	unwatch(call, &call->pidfd);
	free(call);
}
