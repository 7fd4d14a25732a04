/* SPDX-License-Identifier: GPL-2.0-or-later */
/* capture.h - collects what a function prints with --json, for a command that runs it for many VMs. */
#ifndef HV_CLI_OUTPUT_CAPTURE_H
#define HV_CLI_OUTPUT_CAPTURE_H

#include "cli/cli.h"

struct capture {
	struct out out;
	bool json;
	struct json_t *notices; /* from before */
	char *text;
	size_t len;
};

/* Errors and notices still reach the error stream. */
void capture_begin(struct cli *cli, struct capture *c);
/* Adds the document's keys to the object `into`, and the notices to those that it has. */
void capture_end(struct cli *cli, struct capture *c, struct json_t *into);

#endif
