/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/attempt.h"

#include "api/worker/hint.h"
#include "api/worker/outputs.h"
#include "base/file.h"
#include "cli/output/document.h"

#include <jansson.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>

#define LAST_WORDS_MS 2000 /* in which a command whose token no longer counts may say so */

/* A worker may run several commands, and must not end during one that changes something. */
static atomic_bool has_changed;

static void *await_leaving(void *user)
{
	const struct call *call = user;
	struct pollfd ends[] = {{.fd = call->fd, .events = POLLRDHUP},
				{.fd = call->login.fd, .events = POLLRDHUP}};

	while (poll(ends, ARRAY_SIZE(ends), -1) < 0)
		;
	if (!ends[0].revents)
		poll(ends, 1, LAST_WORDS_MS);
	if (!has_changed)
		_exit(0);
	return NULL;
}

static void on_passed(void *user, const struct passage *passage)
{
	static bool watched;
	const struct attempt *a = user;
	pthread_t thread;

	if (passage->changes)
		has_changed = true;
	if (!a->call->ends_with_caller || passage->changes || watched)
		return;
	watched = pthread_create(&thread, NULL, await_leaving, a->call) == 0;
	if (watched)
		pthread_detach(thread);
}

static char *read_file(void *user, const char *name, int fd)
{
	return given_file_read(&((struct attempt *)user)->line, name, fd);
}

static void expect_file(void *user, const char *path, const char *name, bool overwrite)
{
	outputs_limit();
}

static void on_failed(void *user, enum hv_rc rc, const char *text, const char *hint)
{
	struct attempt *a = user;

	json_decref(a->failure);
	a->failure = document_of_error(rc, text, hint);
}

void attempt_run(struct attempt *a)
{
	_cleanup_fclose_ FILE *nothing = fopen("/dev/null", "re");
	FILE *out = open_memstream(&a->output, &a->output_len);
	FILE *err = open_memstream(&a->errors, &a->errors_len);
	struct caller caller = a->call->rights;
	struct cli cli = {.service = a->call->service,
			  .caller = &caller,
			  .in = a->in ? a->in : nothing,
			  .out.file = a->line.out ? a->line.out : out,
			  .err.file = err};

	hv_assert(nothing && out && err);
	caller.read_file = read_file;
	caller.expect_file = a->takes_files ? expect_file : NULL;
	caller.passed = on_passed;
	caller.has_input = a->in != NULL;
	caller.refuses_streams = a->refuses_streams;
	caller.failed = on_failed;
	caller.user = a;
	a->exit_status = caller_run_words(&cli, a->line.words, &a->rc);
	fclose(out);
	fclose(err);
}

bool attempt_failed(const struct attempt *a)
{
	return a->rc != HV_OK && a->failure;
}

void attempt_refuse(struct attempt *a)
{
	json_t *document = last_document(a->output, a->output_len, NULL);

	if (!json_is_object(document)) {
		json_decref(document);
		document = json_object();
	}
	json_object_update_missing(document, a->failure);
	if (a->call->route)
		hint_translate(a->call->route, json_object_get(document, "error"));
	call_answer_error(a->call, 0, document);
}

void attempt_done(struct attempt *a)
{
	free(steal_ptr(a->output));
	free(steal_ptr(a->errors));
	json_decref(steal_ptr(a->failure));
}
