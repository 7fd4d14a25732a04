/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stored.h - the start of `rule set`, `network set`, `alert set` and `storage set`.
 *
 * The log has only commands that replace such an object. So `set` takes the command that would add
 * the object as it is, secrets included, changes what is named, and sends that. Of two changes of
 * one object at the same moment the later one wins as a whole.
 */
#ifndef HV_CLI_STORED_H
#define HV_CLI_STORED_H

#include "cli/cli.h"

/* Refuses a `set` without an option that changes something. Failures are reported, also below. */
enum hv_rc stored_check_options(struct cli *cli);
/* Checks the options, and fetches the command that would add the named object. The caller frees. */
enum hv_rc stored_fetch(struct cli *cli, Hv__Command **ret);
/* Replaces a list on the heap by that of --hosts, if it is given; "all" empties the list. */
enum hv_rc stored_set_hosts(struct cli *cli, char ***hosts, size_t *count);

#endif
