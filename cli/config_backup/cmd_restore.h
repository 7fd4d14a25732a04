/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cmd_restore.h - the parts of `config restore` that `recover` uses, too. */
#ifndef HV_CLI_CONFIG_BACKUP_CMD_RESTORE_H
#define HV_CLI_CONFIG_BACKUP_CMD_RESTORE_H

#include "cli/cli.h"
#include "cli/config_backup/restore_plan.h"

/*
 * A failure goes to the error stream only, so that --json prints one document. Once the check of a
 * start has run out of time (*late), the other VMs start without one.
 */
enum hv_rc restore_send_step(struct cli *cli, const struct restore_step *step, bool *late);
/* Would the further steps fail as this one has? */
bool restore_was_interrupted(enum hv_rc rc);
struct json_t *restore_steps_json(const struct restore_plan *plan);
/* Could the step end the caller's own login? `config restore` sends such a one after all others. */
bool restore_may_end_login(const struct cli *cli, const struct restore_step *step);

#endif
