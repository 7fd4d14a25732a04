/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * await.h - how a command waits for the cluster: it repeats a question until the answer suits it.
 *
 * cli_await() pauses between the looks, obeys --timeout, and outlives restarts of clusterd
 * (steady.h). The body of the loop judges each answer:
 *
 *     _cleanup_await_ struct await a = {.cli = cli, .what = "the roll", .hint = LOOK};
 *
 *     while (cli_await(&a, &request)) {
 *             if (!is_running(a.answer->roll))
 *                     return HV_OK;
 *             await_step(&a, "%s", a.answer->roll->text);
 *     }
 *     return await_fail(&a, "the roll has not ended, and goes on");
 *
 * The request is never a command, which must not be sent twice.
 */
#ifndef HV_CLI_AWAIT_H
#define HV_CLI_AWAIT_H

#include "cli/output/progress.h"
#include "cli/steady.h"

#define AWAIT_SLOW_MS 500 /* the pause for work that takes hours */

struct await {
	/* Set by the caller. Only `cli` is required. */
	struct cli *cli;
	const char *what, *hint; /* for await_fail(): "WHAT cannot be followed any more" */
	uint64_t began_ms;	 /* from when the time counts; 0: from the first call */
	unsigned limit_ms;	 /* in place of --timeout */
	unsigned pause_ms;	 /* 0: the usual one */
	uint32_t *wait_ms;	 /* the request's field, if clusterd can do the pausing */
	bool takes_stale;	 /* else a stale answer is asked for again */
	bool takes_refusals;	 /* else one is reported and ends the wait, as a wrong body does */
	bool daemon_starts;	 /* clusterd may be away for all of limit_ms, without a note */

	/* Read by the caller. */
	Hv__ControlResponse *answer; /* of the last look, or NULL; the caller may take it */
	enum hv_rc rc;		     /* why the wait has ended */
	const char *why;	     /* not NULL: the last look got no answer, for this cause */
	struct progress progress;    /* for progress_clear(), before the caller prints */

	/* Private. */
	struct steady steady;
	bool begun, looked, reported;
	char *step;
};

void await_done(struct await *a);
#define _cleanup_await_ _cleanup_(await_done)

/*
 * True: a->answer is the next answer. The first call asks at once, even if the time is over.
 * False: the time is over, clusterd stays away, or it has refused.
 */
bool cli_await(struct await *a, Hv__ControlRequest *request);
/* One look without a pause, such as for a next page. clusterd may hold it back for `wait_ms`. */
bool await_look(struct await *a, Hv__ControlRequest *request, unsigned wait_ms);

/* After false: reports why, and returns a->rc. The sentence is that for a time-out. */
enum hv_rc await_fail(struct await *a, const char *fmt, ...) _printf_(2, 3);
/* The same where no time-out needs a sentence: without a limit, or after await_look(). */
enum hv_rc await_fail_look(struct await *a);

/* Prints a line of progress if it differs from the last one, and never with --json. */
void await_step(struct await *a, const char *fmt, ...) _printf_(2, 3);
/* Shows progress that has an amount (progress.h). With --json only a terminal gets it. */
void await_progress(struct await *a, const char *title, const Hv__OpInfo *op);

#endif
