/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/await.h"

#include "base/clock.h"
#include "cli/output/notice.h"
#include "cli/pause.h"

#include <stdarg.h>
#include <string.h>

#define PAUSE_MS 250
#define HELD_MS 1000 /* clusterd answers early when the work ends, so only a bar needs less */

static void note_away(const char *why, void *data)
{
	struct await *a = data;

	progress_clear(&a->progress);
	if (!a->daemon_starts)
		cli_notice(a->cli, NOTICE_WAITING, "%s; waiting for it to come back", why);
}

static void begin(struct await *a)
{
	const struct options *o = &a->cli->options;
	uint64_t limit_ms = a->limit_ms ? a->limit_ms : o->timeout_s * 1000ULL;

	if (a->begun)
		return;
	a->begun = true;
	if (!a->began_ms)
		a->began_ms = mono_ms();
	steady_begin(&a->steady, note_away, a);
	a->steady.deadline_ms = limit_ms ? a->began_ms + limit_ms : 0;
	a->steady.takes_stale = a->takes_stale;
	if (a->daemon_starts)
		a->steady.away_limit_ms = a->limit_ms;
	progress_begin(&a->progress, o->json ? &a->cli->err : &a->cli->out, o->json, a->began_ms);
	if (!a->pause_ms)
		a->pause_ms = a->wait_ms && !a->progress.out->redraws ? HELD_MS : PAUSE_MS;
}

static void drop_answer(struct await *a)
{
	response_freep(&a->answer);
	a->answer = NULL;
}

void await_done(struct await *a)
{
	drop_answer(a);
	progress_end(&a->progress);
	steady_end(&a->steady);
	free(a->step);
}

/* ---- looking */

/* An answer's body has the number of the request's. */
static void check_answer(struct await *a, int body)
{
	if (a->answer->rc != HV_OK || (int)a->answer->body_case != body)
		progress_clear(&a->progress);
	a->rc = cli_check_answer(a->cli, CLIENT_ANSWERED, a->answer, body);
	a->reported = a->rc != HV_OK;
	if (a->reported)
		drop_answer(a);
}

bool await_look(struct await *a, Hv__ControlRequest *request, unsigned wait_ms)
{
	enum steady_result result;

	hv_assert(request->body_case != HV__CONTROL_REQUEST__BODY_COMMAND);
	begin(a);
	drop_answer(a);
	a->looked = true;
	a->why = NULL;
	result = steady_ask(&a->steady, a->cli, request, wait_ms, &a->answer);
	if (result != STEADY_ANSWERED) {
		a->rc = result == STEADY_LATE ? HV_TIMEOUT : a->steady.rc;
		a->why = a->steady.why;
	} else if (!a->takes_refusals) {
		check_answer(a, (int)request->body_case);
	}
	return a->answer != NULL;
}

static bool pause_for_next(struct await *a)
{
	if (!a->wait_ms)
		return pause_within(a->pause_ms, a->steady.deadline_ms);
	*a->wait_ms = pause_length(a->pause_ms, a->steady.deadline_ms);
	return *a->wait_ms > 0;
}

bool cli_await(struct await *a, Hv__ControlRequest *request)
{
	if (a->looked && !pause_for_next(a)) {
		a->rc = HV_TIMEOUT;
		return false;
	}
	return await_look(a, request, a->wait_ms ? *a->wait_ms : 0);
}

/* ---- telling */

enum hv_rc await_fail_look(struct await *a)
{
	progress_clear(&a->progress);
	if (a->reported)
		return a->rc;
	return cli_fail(a->cli, a->rc, a->hint, "%s cannot be followed any more: %s", a->what,
			a->why ? a->why : hv_rc_text(a->rc));
}

enum hv_rc await_fail(struct await *a, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	/* Without an answer it is not known whether the caller's sentence is true. */
	if (a->reported || a->why)
		return await_fail_look(a);
	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	progress_clear(&a->progress);
	return cli_fail(a->cli, a->rc, a->hint, "%s", text);
}

void await_step(struct await *a, const char *fmt, ...)
{
	_cleanup_free_ char *before = a->step;
	va_list ap;

	va_start(ap, fmt);
	a->step = hv_xvasprintf(fmt, ap);
	va_end(ap);
	if (a->cli->options.json || (before && strcmp(before, a->step) == 0))
		return;
	progress_clear(&a->progress);
	out_printf(&a->cli->out, PLAIN, "%s\n", a->step);
	fflush(a->cli->out.file);
}

void await_progress(struct await *a, const char *title, const Hv__OpInfo *op)
{
	begin(a);
	progress_show(&a->progress, title, op, mono_ms());
}
