/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fault.h - what an error or an obstacle is about, for a user interface that has a field for each option.
 *
 * Refusals come from the brain, the hosts and the command itself, as a text and a hint. So their
 * sentences are compared with the command line here, in one place. The result only says where to show
 * a sentence: it always names a word, key or option of this command, and is never acted upon.
 */
#ifndef HV_CLI_OUTPUT_FAULT_H
#define HV_CLI_OUTPUT_FAULT_H

#include "cli/cli.h"

/*
 * Adds two keys. `about` is the option ("--disk"), key ("memory=") or word ("NAME") at fault, or "".
 * `remedies` has the options that the hint names, and that were not given.
 */
void fault_describe(const struct cli *cli, struct json_t *fault, const char *text,
		    const char *hint);

/* A dry run has found something for which the real command would be refused. The dry run goes on. */
void cli_obstacle(struct cli *cli, const char *hint, const char *fmt, ...) _printf_(3, 4);

/* Ends a dry run that has no plan to show. With `refused` its exit status is that of a refusal. */
enum hv_rc cli_tried(struct cli *cli, const Hv__ControlResponse *response, bool refused);

/* The length of another command, or of a quoted word, that begins here. Its options are not this one's. */
size_t fault_foreign_len(const char *at, bool begins_word);
/* The length of the "--option" that begins here, or 0. */
size_t fault_option_len(const char *at, bool begins_word);

#endif
