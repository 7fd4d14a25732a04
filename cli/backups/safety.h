/* SPDX-License-Identifier: GPL-2.0-or-later */
/* safety.h - tells whether a target's backups survive a host that was broken into (backup/safety.h). */
#ifndef HV_CLI_BACKUPS_SAFETY_H
#define HV_CLI_BACKUPS_SAFETY_H

#include "cli/cli.h"

/* For 'target add': asks this host, prints its warning, and fills in cli->json_extra. NULL: it is a view. */
Hv__CheckBackupTarget *safety_of_new_target(struct cli *cli, Hv__BackupTarget *target);
void safety_show_new_target(struct cli *cli, const Hv__BackupTarget *target,
			    const Hv__CheckBackupTarget *safety);
/* For 'check': adds each target that is written. A failure to ask is "unknown". */
void safety_check_targets(struct cli *cli, Hv__CheckReport *report);

/* The caller frees. */
char *safety_sentence(const Hv__CheckBackupTarget *safety);
void safety_show(const struct out *o, const Hv__CheckBackupTarget *safety);
/* A line for each view, and for each open change of a password. */
void safety_show_states(const struct out *o, const Hv__BackupTargetsResponse *list);

#endif
