/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * steady.h - a question that is asked again and again, and outlives restarts of clusterd.
 *
 * For what only looks (operations, events), never for commands: a command must not be sent twice.
 * A clusterd that has not caught up answers from an old or empty state, so it is asked again.
 * Commands use this through await.h.
 */
#ifndef HV_CLI_STEADY_H
#define HV_CLI_STEADY_H

#include "cli/cli.h"

#define STEADY_AWAY_MS                                                                             \
	30000 /* how long clusterd may be away: longer than a restart and catching up take */
#define STEADY_STALE_MS                                                                            \
	300000 /* likewise for stale answers: longer than a network outage or a fence */

enum steady_result {
	STEADY_ANSWERED,
	STEADY_AWAY, /* clusterd was away for too long, or speaks another version: see rc and why */
	STEADY_LATE, /* the deadline passed meanwhile: see why */
};

struct steady {
	uint64_t deadline_ms;			      /* of the monotonic clock; 0: none */
	void (*on_away)(const char *why, void *data); /* called once for each outage */
	void *data;
	uint64_t away_since_ms; /* 0: it answers */
	uint64_t stale_since_ms;
	bool takes_stale; /* the caller judges stale answers itself */
	unsigned away_limit_ms;
	enum hv_rc rc;
	char *why;
};

void steady_begin(struct steady *s, void (*on_away)(const char *why, void *data), void *data);
void steady_end(struct steady *s);
/*
 * Asks a question for which clusterd may wait for `wait_ms`. The answer may still be a refusal
 * (rc).
 */
enum steady_result steady_ask(struct steady *s, struct cli *cli, Hv__ControlRequest *request,
			      unsigned wait_ms, Hv__ControlResponse **ret);

#endif
