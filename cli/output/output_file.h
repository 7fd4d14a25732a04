/* SPDX-License-Identifier: GPL-2.0-or-later */
/* output_file.h - keeps a command from writing its output over a device or a VM's file. */
#ifndef HV_CLI_OUTPUT_OUTPUT_FILE_H
#define HV_CLI_OUTPUT_OUTPUT_FILE_H

#include "cli/cli.h"

/* How a former output is recognised: by one of its first bytes, or as a text by the end of its name. */
struct output_kind {
	const char *name; /* "a report" */
	const char *beginnings[2], *suffixes[2];
};

/*
 * Accepts a new or empty file, a former output of this kind, a pipe, a terminal and /dev/null. A raw
 * disk can hold any bytes, so all else is refused, and reported.
 */
enum hv_rc output_file_check(struct cli *cli, const char *path, const struct output_kind *kind);

#endif
