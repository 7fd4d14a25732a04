/* SPDX-License-Identifier: GPL-2.0-or-later */
/* switch.h - shared by the commands that decide at which site VMs run. */
#ifndef HV_CLI_REPLICA_SWITCH_H
#define HV_CLI_REPLICA_SWITCH_H

#include "cli/cli.h"

/* Checks the words, --site and --point. Failures are reported. */
enum hv_rc replica_check_switch(struct cli *cli);

#endif
