/* SPDX-License-Identifier: GPL-2.0-or-later */
/* points.h - parts of the commands that work on points. */
#ifndef HV_CLI_BACKUPS_POINTS_H
#define HV_CLI_BACKUPS_POINTS_H

#include "cli/backups/lookup.h"

/* Names the point's VM as the cluster knows it, or else by its UUID. */
void points_name_vm(Hv__BackupUpkeep *body, const struct lookup *l, const Hv__BackupPoint *point);
/* Gives one of the points of the VM that was typed. Fails if there is none, or the name is ambiguous. */
enum hv_rc points_need_one_vm(struct cli *cli, const struct lookup *l,
			      const struct found_point **ret);

#endif
