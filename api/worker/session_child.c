/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/session_child.h"

#include "api/worker/outputs.h"
#include "api/worker/pieces.h"
#include "base/file.h"
#include "base/frame_io.h"
#include "base/text.h"
#include "cli/output/document.h"
#include "proto/api.h"
#include "proto/message.h"

#include <jansson.h>
#include <sys/ioctl.h>

#define WORKER_FD 3

struct run {
	const struct session_child *spec;
	struct cli cli;
	bool announced; /* the client expects a file; a command writes at most one */
	FILE *download; /* in place of the standard output */
};

bool channel_message_send(int fd, enum session_channel channel, const void *data, size_t len)
{
	_cleanup_buffer_ struct buffer message = {0};

	buffer_add(&message, &(uint8_t){channel}, 1);
	buffer_add(&message, data, len);
	return pieces_send_message(fd, message.data, message.len, false);
}

/* ---- the client's files */

/* NULL: the content follows. */
static char *ask(const char *key, const char *name, uint64_t *ret_size)
{
	_cleanup_message_ Hv__ApiPiece *piece = NULL;
	json_auto_t *answer = NULL;
	const json_t *size;
	const char *error;

	if (!pieces_send_json(WORKER_FD, json_pack("{ss}", key, name)) ||
	    frame_receive(WORKER_FD, &hv__api_piece__descriptor, PIECE_WAIT_MS, &piece) != HV_OK)
		return hv_xstrdup("the caller has left");
	answer = piece->text ? json_loadb((const char *)piece->data.data, piece->data.len, 0, NULL)
			     : NULL;
	error = json_string_value(json_object_get(answer, "error"));
	size = json_object_get(answer, "size");
	if (!json_is_integer(size) || json_integer_value(size) < 0)
		return hv_xstrndup(error ? error : "the client's answer is not understood",
				   HV_TEXT_MAX);
	*ret_size = (uint64_t)json_integer_value(size);
	return NULL;
}

static char *fetch(const struct run *r, const char *key, const char *name, int fd)
{
	size_t max = call_file_max(r->spec->call), total = 0, len;
	_cleanup_fclose_ FILE *content = NULL;
	char chunk[API_PIECE_MAX];
	uint64_t size = 0;
	char *why = ask(key, name, &size);

	if (why)
		return why;
	content = pieces_open(WORKER_FD);
	while (size <= max && (len = fread(chunk, 1, sizeof(chunk), content)) &&
	       (total += len) <= max)
		if (!fd_write_all(fd, chunk, len))
			return hv_xstrdup(strerror(errno));
	if (size > max || total > max)
		return hv_xasprintf("it is larger than %zu MiB", max >> 20);
	return ferror(content) ? hv_xstrdup("the caller has left") : NULL;
}

static char *read_file(void *run, const char *name, int fd)
{
	return fetch(run, "read", name, fd);
}

static char *read_variable(void *run, const char *name, int fd)
{
	return fetch(run, "variable", name, fd);
}

static char *stream_file(void *run, const char *name, uint64_t *ret_size)
{
	char *why = ask("read", name, ret_size);

	if (!why)
		((struct run *)run)->cli.in = pieces_open(WORKER_FD);
	return why;
}

/* ---- files for the client */

static bool announce(const char *name, bool overwrite)
{
	return pieces_send_json(WORKER_FD,
				json_pack("{ss sb}", "write", name, "overwrite", overwrite));
}

static ssize_t send_content(void *unused, const char *data, size_t len)
{
	for (size_t at = 0; at < len; at += API_PIECE_MAX - 1)
		if (!channel_message_send(WORKER_FD, CHANNEL_FILE, data + at,
					  len - at < API_PIECE_MAX ? len - at : API_PIECE_MAX - 1))
			return 0;
	return (ssize_t)len;
}

/* At once: a client that cannot write the file ends the command before it tells of success. */
static void expect_file(void *run, const char *path, const char *name, bool overwrite)
{
	struct run *r = run;

	r->announced = announce(name, overwrite);
	if (strcmp(path, "-") == 0)
		r->cli.out.file = r->download = stream_to(send_content, NULL);
	else
		outputs_limit();
}

static void send_file(void *run, const char *path)
{
	const struct run *r = run;
	size_t len = 0;
	_cleanup_free_ char *data = file_load(path, OUTPUT_FILE_MAX, &len);

	if (data && (r->announced || announce(path, r->cli.options.overwrite)) &&
	    send_content(NULL, data, len) == (ssize_t)len)
		channel_message_send(WORKER_FD, CHANNEL_FILE, "", 0);
}

/* ---- the command */

static void on_passed(void *run, const struct passage *passage)
{
	const struct session_child *spec = ((struct run *)run)->spec;

	pieces_send_json(WORKER_FD, json_pack("{s{sb sb sb}}", "passed", "changes",
					      passage->changes, "reads_input", passage->reads_input,
					      "needs_input", passage->needs_input));
	if (passage->reads_input && !spec->bare)
		pieces_send_json(WORKER_FD, json_pack("{sb}", "input", true));
}

static void on_failed(void *run, enum hv_rc rc, const char *text, const char *hint)
{
	pieces_send_json(WORKER_FD, document_of_error(rc, text, hint));
}

int session_child_run(void *session_child)
{
	const struct session_child *spec = session_child;
	struct caller caller = spec->call->rights;
	struct run r = {.spec = spec};
	static char errors[BUFSIZ];
	enum hv_rc rc;
	int status;

	fcntl(WORKER_FD, F_SETFD, FD_CLOEXEC);
	setsid();
	if (spec->terminal) {
		ioctl(STDIN_FILENO, TIOCSCTTY, 0);
		setenv("TERM", "xterm", 1);
	} else {
		setvbuf(stderr, errors, _IOLBF,
			sizeof(errors)); /* a client may join both streams */
	}
	caller.read_file = read_file;
	caller.read_variable = read_variable;
	caller.expect_file = expect_file;
	caller.stream_file = stream_file;
	caller.passed = on_passed;
	caller.has_input = true;
	caller.failed = spec->bare ? on_failed : NULL;
	caller.user = &r;
	r.cli = (struct cli){.service = spec->call->service,
			     .caller = &caller,
			     .in = stdin,
			     .out.file = stdout,
			     .err.file = stderr};
	status = caller_run_words(&r.cli, spec->words, &rc);
	if (r.download && rc == HV_OK && fflush(r.download) == 0)
		channel_message_send(WORKER_FD, CHANNEL_FILE, "", 0);
	outputs_each(send_file, &r);
	fflush(stderr);
	return status;
}
