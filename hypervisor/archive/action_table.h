/* SPDX-License-Identifier: GPL-2.0-or-later */
/* action_table.h - the archive's actions: a line for each, for a year. */
#ifndef HV_HYPERVISOR_ARCHIVE_ACTION_TABLE_H
#define HV_HYPERVISOR_ARCHIVE_ACTION_TABLE_H

#include "hypervisor/archive/db.h"
#include "proto/archive.pb-c.h"

#define ACTIONS_KEPT_DAYS 366
#define ACTIONS_KEPT_MAX 500000 /* of scheduled backups, and as many others */

/* Within a transaction. A line or an end that is known already changes nothing. */
void action_table_add(struct archive_db *db, const Hv__ActionLines *lines);
void action_table_read(struct archive_db *db, const Hv__ActionQuery *query, Hv__ActionLines *ret);

#endif
