/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fault.h - what an error or an obstacle is about, for a user interface that has a field for each option.
 *
 * A refusal declares its subject and its ways (proto/wording.h). The brain and the hosts know no command
 * line, so a value that they declare is looked up in it here. The result only says where to show a
 * sentence: it always names a word, key or option of this command, and is never acted upon.
 * For a cause that declares nothing, proto/phrases.h says whether it repeats a typed value.
 */
#ifndef HV_CLI_OUTPUT_FAULT_H
#define HV_CLI_OUTPUT_FAULT_H

#include "cli/cli.h"

/*
 * Adds keys for two worded texts. `about` is the option ("--disk"), key ("memory=") or word ("NAME") at
 * fault, and `value` what was typed for it; either may be "". `remedies` has the options that the hint
 * declares, and that were not given. For `parts` see parts.h.
 */
void fault_describe(const struct cli *cli, struct json_t *fault, const char *text,
		    const char *hint);

/* A dry run has found something for which the real command would be refused. The dry run goes on. */
void cli_obstacle(struct cli *cli, const char *hint, const char *fmt, ...) _printf_(3, 4);

/* A copy of a hint, which may have typed words in it: without marks if one of those has some. */
char *fault_trusted(const struct cli *cli, const char *hint);

#endif
