/* SPDX-License-Identifier: GPL-2.0-or-later */
/* what_if.h - asks clusterd's forecast about a command, which is not carried out. */
#ifndef HV_CLI_PLACEMENT_WHAT_IF_H
#define HV_CLI_PLACEMENT_WHAT_IF_H

#include "cli/cli.h"

/* Shows the forecast, as `hvcluster what-if` does. */
enum hv_rc what_if_show_command(struct cli *cli, Hv__Command *command);
/* Only gets it, for a dry run that asks the target hosts itself. A failure is reported unless `quiet`. */
enum hv_rc what_if_ask_command(struct cli *cli, Hv__Command *command, Hv__MoveObstacles *obstacles,
			       bool quiet, Hv__ControlResponse **ret);

#endif
