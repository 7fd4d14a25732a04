/* SPDX-License-Identifier: GPL-2.0-or-later */
/* move_plan.h - `vm migrate --dry-run` and `host drain --dry-run`. */
#ifndef HV_CLI_VM_MOVE_PLAN_H
#define HV_CLI_VM_MOVE_PLAN_H

#include "cli/cli.h"

/* `node`: the only target to check, or NULL. HV_REFUSED: the VM could not move. */
enum hv_rc migrate_dry_run(struct cli *cli, Hv__Command *command);
/* `command`: the drain, which is not sent. */
enum hv_rc drain_dry_run(struct cli *cli, Hv__Command *command);
/* Asks the hosts about those migrations with local disks that `plans` lacks, until `end_ms` of mono_ms(). */
void move_plan_survey(struct cli *cli, const Hv__WhatIfResponse *forecast, uint64_t end_ms,
		      Hv__DrainPlan *plans, Hv__MoveObstacles *obstacles);
/* Adds the time for copying those disks, and the obstacles that the forecast was not told. */
void move_plan_count_disks(const Hv__DrainPlan *plans, Hv__WhatIfResponse *forecast);

#endif
