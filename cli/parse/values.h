/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * values.h - checks the sizes, rates and choices among a command's words and options by their types
 * (types.h), before the command runs. A command checks only its own bounds.
 *
 * Numbers and durations are read with the options (options.c), and keys by keys.c.
 */
#ifndef HV_CLI_PARSE_VALUES_H
#define HV_CLI_PARSE_VALUES_H

#include "cli/cli.h"

/* `several`: the words are VMs for bulk.h, and not in the places that the row gives. */
enum hv_rc values_check(struct cli *cli, bool several);
/* The bytes of a size or a rate that has passed the check; 0 for NULL. */
uint64_t value_bytes(const char *text);
/* A date, or a time before now. NULL leaves `ret_ms` as it is. A failure is reported. */
enum hv_rc value_past(struct cli *cli, const char *option, const char *text, const char *hint,
		      uint64_t *ret_ms);
/* Is this choice given? `text` may be NULL. */
bool value_is(const char *text, const char *choice);

#endif
