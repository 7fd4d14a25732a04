/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * load_table.h - the archive's load: for each range a ring of slots, as in a round-robin database.
 *
 * A *step* is a date divided by its range's step, and has the slot `step % steps`. A slot is emptied
 * when another step takes it, and never by age: so a wrong date costs only the slots that it fills.
 * Samples go into the hour's ring. Each ring has one *open* step, which is added to the next ring
 * when another one opens; a reader adds the open steps of the finer rings itself. The points of a
 * slot lie together, so a minute writes few pages.
 */
#ifndef HV_HYPERVISOR_ARCHIVE_LOAD_TABLE_H
#define HV_HYPERVISOR_ARCHIVE_LOAD_TABLE_H

#include "hypervisor/archive/db.h"
#include "proto/archive.pb-c.h"

/* Within a transaction. Samples of one subject and minute, as from two hosts, give their mean. */
void load_table_add(struct archive_db *db, const Hv__LoadMinute *minute);
/* The range must be valid. */
void load_table_read(struct archive_db *db, const Hv__LoadQuery *query, Hv__LoadPoints *ret);

#endif
