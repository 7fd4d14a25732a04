/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * parts.h - a worded text (proto/wording.h) as JSON, for a user interface that has links and fields.
 *
 * A part is {kind, text}. An option also has `option`, and a command has `verb`, `args` and `shows`.
 * The kinds are listed in hvcluster(8).
 */
#ifndef HV_CLI_OUTPUT_PARTS_H
#define HV_CLI_OUTPUT_PARTS_H

#include "cli/cli.h"

/* The alternatives of a hint, each as {parts}. */
struct json_t *parts_ways(const char *hint);
/* The worded hint of an inner command's error (caller.h). The caller frees. */
char *parts_hint_of(const struct json_t *error);
/* Gives the object the key `parts`, if the text has more than words and values. */
void parts_add(struct json_t *object, const char *worded);
/* The names of the declared options, also of those in a line of the command `own`. */
struct json_t *parts_options(const char *worded, const struct command *own);
/* A command's line without its quotes. The caller frees. */
char *parts_line(const struct part *part);

#endif
