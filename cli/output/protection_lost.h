/* SPDX-License-Identifier: GPL-2.0-or-later */
/* protection_lost.h - warns of the VMs whose protection a command has taken away. */
#ifndef HV_CLI_OUTPUT_PROTECTION_LOST_H
#define HV_CLI_OUTPUT_PROTECTION_LOST_H

#include "cli/cli.h"

/*
 * Asks clusterd about the command that `accepted` answers, and prints the warnings. The caller frees
 * the result. NULL: nothing is known, which is never an error, because the command has succeeded.
 */
Hv__ControlResponse *protection_lost_warn(struct cli *cli, const Hv__ControlResponse *accepted);
/* Adds `unprotected` and `unprotected_total` to the command's JSON, and extends its `warning`. */
void protection_lost_json(const Hv__ControlResponse *lost, struct json_t *object);

#endif
