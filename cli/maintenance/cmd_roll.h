/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cmd_roll.h - shared by the commands roll, drill and upgrade. */
#ifndef HV_CLI_MAINTENANCE_CMD_ROLL_H
#define HV_CLI_MAINTENANCE_CMD_ROLL_H

#include "cli/cli.h"

/* Follows the roll until its hosts are checked, or with --wait to its end, and shows it. */
enum hv_rc roll_send_and_follow(struct cli *cli, Hv__Command *command);
/* cmd_upgrade.c: asks a person whether to finish an upgrade that every host has. */
enum hv_rc upgrade_offer_finish(struct cli *cli);

#endif
