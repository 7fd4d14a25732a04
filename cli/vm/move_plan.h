/* SPDX-License-Identifier: GPL-2.0-or-later */
/* move_plan.h - `vm migrate --dry-run` and `node drain --dry-run`. */
#ifndef HV_CLI_VM_MOVE_PLAN_H
#define HV_CLI_VM_MOVE_PLAN_H

#include "cli/cli.h"

/* `node`: the only target to check, or NULL. HV_REFUSED: the VM could not move. */
enum hv_rc migrate_dry_run(struct cli *cli, const char *node);
/* `command`: the drain, which is not sent. */
enum hv_rc drain_dry_run(struct cli *cli, Hv__Command *command);
/* Corrects a drain's migrations with local disks by what the hosts say of the files. */
void move_plan_check_disks(struct cli *cli, Hv__WhatIfResponse *forecast);

#endif
