/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_outcome.h - what `vm restore` says of the VM afterwards. A question that fails is left out. */
#ifndef HV_CLI_BACKUPS_RESTORE_OUTCOME_H
#define HV_CLI_BACKUPS_RESTORE_OUTCOME_H

#include "cli/query.h"

/* Before the task: adds the keys "starts" and "jobs" to the answer. */
void restore_outcome_add(struct cli *cli, const Hv__VmPlan *plan, struct json_t *answer);
/* When the cluster has taken the task: says those in words, and names the files that are not restored. */
void restore_outcome_tell(struct cli *cli, const Hv__VmPlan *plan, const struct json_t *answer);

#endif
