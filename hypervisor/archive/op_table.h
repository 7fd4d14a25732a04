/* SPDX-License-Identifier: GPL-2.0-or-later */
/* op_table.h - the archive's ended operations, by their ids, for a year. */
#ifndef HV_HYPERVISOR_ARCHIVE_OP_TABLE_H
#define HV_HYPERVISOR_ARCHIVE_OP_TABLE_H

#include "hypervisor/archive/db.h"
#include "proto/archive.pb-c.h"

/* Of routine ones, and as many others. Hourly backups of 10,000 VMs end 720,000 a day. */
#define OPS_KEPT_MAX 1000000

/* Within a transaction. An operation that is known already changes nothing. */
void op_table_add(struct archive_db *db, const Hv__ActionLines *lines);
void op_table_read(struct archive_db *db, uint64_t op, Hv__ActionLines *ret);

#endif
