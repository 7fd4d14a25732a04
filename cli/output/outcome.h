/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * outcome.h - says whether a command has added an object, replaced it or left it unchanged.
 *
 * The cluster knows whether anything has changed. The changed settings and the losses come from the
 * object's list, before and after the command. cli_command() calls all of this; for a command about
 * no such object the functions do nothing.
 */
#ifndef HV_CLI_OUTPUT_OUTCOME_H
#define HV_CLI_OUTPUT_OUTCOME_H

#include "cli/cli.h"

struct outcome {
	const struct object_kind *kind;
	const char *name, *node;       /* borrowed from the command */
	struct json_t *before, *after; /* the settings; NULL: no such object, or not known */
	const char *word;	       /* added, replaced, changed or unchanged */
	char *done;
};

void outcome_begin(struct cli *cli, const Hv__Command *command, struct outcome *ret);
/* Returns the true form of `done` (struct request_words), which lives as long as `o`. */
const char *outcome_judge(struct cli *cli, struct outcome *o, const Hv__CommandResponse *r,
			  const char *done);
/* Prints the changed settings, and warns of what a replacement has dropped. */
void outcome_tell(struct cli *cli, const struct outcome *o, const char *subject);
/* Sets the keys outcome, replaced and changes. */
void outcome_json(const struct outcome *o, struct json_t *object);
void outcome_done(struct outcome *o);

#endif
