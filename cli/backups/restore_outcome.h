/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_outcome.h - what `vm restore` says of the VM afterwards. A question that fails is left out. */
#ifndef HV_CLI_BACKUPS_RESTORE_OUTCOME_H
#define HV_CLI_BACKUPS_RESTORE_OUTCOME_H

#include "cli/query.h"

/* Before the task: the command's further keys of --json. */
struct json_t *restore_outcome_keys(struct cli *cli, const Hv__BackupPlan *answer);
/* Names the place of each disk, the files that are taken as they are, and the warnings. */
void restore_outcome_tell_plan(struct cli *cli, const Hv__BackupPlan *answer);
/* When the cluster has taken the task: says whether the VM runs, and which jobs cover it. */
void restore_outcome_tell(struct cli *cli, const Hv__VmPlan *plan, const struct json_t *answer);
/* For a VM from the trash: warns if the cluster has backup jobs, and none will cover it. */
void restore_outcome_warn_of_jobs(struct cli *cli, const Hv__VmPlan *plan);

#endif
