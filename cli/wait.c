/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * --wait: follows an operation by its id until it ends.
 *
 * The operation belongs to the cluster, not to this program. So a lost connection is opened again
 * (await.h), for example when clusterd is restarted, and an interrupt only ends the waiting and
 * says how to wait again.
 */
#include "base/clock.h"
#include "base/text.h"
#include "cli/await.h"
#include "cli/output/document.h"
#include "cli/output/fault.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/stats/archived_op.h"
#include "proto/phrases.h"

#include <jansson.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

/* Two arguments: "not ", "started" */
#define FAILED_WORDS(w) (w)->failed ? "" : "not ", (w)->failed ? (w)->failed : (w)->done

struct wait {
	struct cli *cli;
	uint64_t op;
	const struct request_words *words;
	uint64_t began_ms;
	char *hint;
};

/* ---------------------------------------------------------------- interrupted */

#define INTERRUPTED "interrupted; the operation goes on"

/* A signal's handler can format nothing, so both texts are made beforehand. */
static char *last_words, *last_document;
static int document_fd = -1;

void cli_document_interrupts(int fd)
{
	document_fd = fd;
}

static void on_interrupt(int signal_number)
{
	ssize_t n = write(STDERR_FILENO, last_words, strlen(last_words));

	if (last_document)
		n = write(document_fd, last_document, strlen(last_document));
	(void)n;
	_exit(128 + signal_number);
}

static char *document_of_interrupt(const struct wait *w)
{
	json_auto_t *document = document_of_error(HV_CANCELLED, INTERRUPTED, w->hint);
	json_t *error = json_object_get(document, "error");
	_cleanup_free_ char *text = NULL;

	fault_describe(w->cli, error, INTERRUPTED, w->hint);
	json_object_set_new(error, "status", json_integer(128 + SIGINT));
	json_object_set_new(document, "notices",
			    w->cli->notices ? json_deep_copy(w->cli->notices) : json_array());
	text = document_text(document, JSON_COMPACT | JSON_ENSURE_ASCII);
	return hv_xasprintf("%s\n", text);
}

static void catch_interrupt(const struct wait *w)
{
	struct sigaction action = {.sa_handler = on_interrupt};

	last_words = hv_xasprintf("\nhvcluster: " INTERRUPTED "\n  try: %s\n", w->hint);
	last_document = document_fd >= 0 ? document_of_interrupt(w) : NULL;
	sigaction(SIGINT, &action, NULL);
}

static void release_interrupt(void)
{
	signal(SIGINT, SIG_DFL);
	free(steal_ptr(last_words));
	free(steal_ptr(last_document));
}

/* ---------------------------------------------------------------- results */

static char *list_held(const Hv__OpInfo *op)
{
	char *list = hv_xstrdup("");

	for (size_t i = 0; i < op->n_held_by; i++) {
		char *longer = hv_xasprintf("%s\n  held by %s", list, op->held_by[i]);

		free(list);
		list = longer;
	}
	return list;
}

static enum hv_rc fail_late(struct wait *w, const Hv__OpInfo *op)
{
	_cleanup_free_ char *list = op ? list_held(op) : hv_xstrdup("");
	char amount[48] = "";

	if (op && op->total > 1)
		snprintf(amount, sizeof(amount), " (%u of %u)", op->done, op->total);
	return cli_fail(w->cli, HV_TIMEOUT, w->hint,
			"%s: %s%s after %u s%s; the operation goes on%s", w->words->subject,
			FAILED_WORDS(w->words), w->cli->options.timeout_s, amount, list);
}

static enum hv_rc fail_ended(struct wait *w, const Hv__OpInfo *op)
{
	_cleanup_free_ char *list = list_held(op), *edit = phrases_edit_command(op->text);

	if (op->point_made)
		return cli_fail(w->cli, (enum hv_rc)op->rc, w->words->look,
				"%s: backed up, but the check afterwards did not pass: %s",
				w->words->subject, *op->text ? op->text : hv_rc_text(op->rc));
	return cli_fail(w->cli, (enum hv_rc)op->rc, edit ? edit : w->words->look, "%s: %s%s: %s%s",
			w->words->subject, FAILED_WORDS(w->words),
			*op->text ? op->text : hv_rc_text(op->rc), list);
}

static void show_done(struct wait *w, const Hv__OpInfo *op)
{
	char took[FORMAT_LEN], amount[48] = "";

	if (op_is_unchanged(op)) {
		out_printf(&w->cli->out, PLAIN, "%s: unchanged\n", w->words->subject);
		return;
	}
	if (op->total > 1)
		snprintf(amount, sizeof(amount), ", %u of %u", op->done, op->total);
	out_printf(&w->cli->out, PLAIN, "%s: %s%s, in %s%s%s\n", w->words->subject,
		   op->taken_over ? "found running, and taken over" : w->words->done, amount,
		   format_duration(took, mono_ms() - w->began_ms), *op->text ? ": " : "", op->text);
}

/* For --json; people read the text in the line of the result. */
static void warn_of_result(struct wait *w, const Hv__OpInfo *op)
{
	if (op_warns(op))
		cli_notice(w->cli, NOTICE_OPERATION_WARNING, "%s: %s", w->words->subject,
			   phrases_after_warning(op->text));
}

static enum hv_rc wait_end(struct wait *w, Hv__ControlResponse **ret)
{
	_cleanup_free_ char *what =
	    hv_xasprintf("%s: the operation goes on, but", w->words->subject);
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__OpRequest op = HV__OP_REQUEST__INIT;
	_cleanup_await_ struct await a = {.cli = w->cli,
					  .what = what,
					  .hint = w->hint,
					  .began_ms = w->began_ms,
					  .wait_ms = &op.wait_ms,
					  .takes_stale = true, /* an operation's end is final */
					  .takes_refusals = true};

	request.body_case = HV__CONTROL_REQUEST__BODY_OP;
	request.op = &op;
	op.id = w->op;
	while (cli_await(&a, &request)) {
		archived_op_fill(w->cli, w->op, &a.answer);
		if (a.answer->rc != HV_OK || a.answer->body_case != HV__CONTROL_RESPONSE__BODY_OP ||
		    a.answer->op->ended) {
			*ret = steal_ptr(a.answer);
			return HV_OK;
		}
		await_progress(&a, w->words->subject, a.answer->op);
	}
	if (a.rc != HV_TIMEOUT)
		return await_fail_look(&a);
	progress_clear(&a.progress);
	return fail_late(w, a.answer ? a.answer->op : NULL);
}

/* HV_OK: *ret has the operation, which has ended with any result. */
static enum hv_rc follow(struct wait *w, Hv__ControlResponse **ret)
{
	struct cli *cli = w->cli;
	_cleanup_free_ char *hint =
	    hv_xasprintf("hvcluster op show %llu --wait", (unsigned long long)w->op);
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc;

	w->hint = hint;
	w->began_ms = cli->sent_ms ? cli->sent_ms : mono_ms();
	catch_interrupt(w);
	rc = wait_end(w, &response);
	release_interrupt();
	w->hint = NULL;
	if (rc != HV_OK)
		return rc;
	if (response->rc == HV_NOT_FOUND)
		return cli_fail(cli, HV_NOT_FOUND, w->words->look, "%s: %s", w->words->subject,
				response->text);
	if (response->rc != HV_OK || response->body_case != HV__CONTROL_RESPONSE__BODY_OP)
		return cli_fail(
		    cli, response->rc ? (enum hv_rc)response->rc : HV_PROTOCOL,
		    *response->hint && response->rc != HV_TRY_AGAIN ? response->hint : hint,
		    "%s: %s%s", w->words->subject,
		    *response->text ? response->text : hv_rc_text(response->rc),
		    response->rc == HV_TRY_AGAIN ? "" : "; the operation itself goes on");
	*ret = steal_ptr(response);
	return HV_OK;
}

enum hv_rc cli_follow_op(struct cli *cli, uint64_t op, const struct request_words *words,
			 Hv__ControlResponse **ret)
{
	return follow(&(struct wait){.cli = cli, .op = op, .words = words}, ret);
}

enum hv_rc cli_wait_op(struct cli *cli, uint64_t op, const struct request_words *words,
		       Hv__ControlResponse **ret)
{
	struct wait w = {.cli = cli, .op = op, .words = words};
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = follow(&w, &response);

	if (!response)
		return rc;
	if (response->op->rc != HV_OK)
		return fail_ended(&w, response->op);
	if (!cli->options.json)
		show_done(&w, response->op);
	else
		warn_of_result(&w, response->op);
	*ret = steal_ptr(response);
	return HV_OK;
}
