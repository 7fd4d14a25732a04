/* SPDX-License-Identifier: GPL-2.0-or-later */
/* show.h - parts that several views have. */
#ifndef HV_CLI_OUTPUT_SHOW_H
#define HV_CLI_OUTPUT_SHOW_H

#include "cli/cli.h"

/*
 * With --json prints the answer's body, and returns false. Else warns if the answer may be old, and
 * returns true: the caller's text follows.
 */
bool show_begin(struct cli *cli, const Hv__ControlResponse *response);

struct shown_count {
	uint32_t count;
	enum colour colour;
	const char *what;
};

/* Prints `before` and the counts that are not 0: " 3 ok, 1 failed". False: nothing was printed. */
bool show_counts(const struct out *o, const char *before, const struct shown_count *rows, size_t n);

#endif
