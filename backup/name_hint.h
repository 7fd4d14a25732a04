/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * name_hint.h - the names that a VM has in its points, so that a search by name can skip them.
 *
 * A hint has a digest of the ids of the snapshots that it describes, and counts only while their
 * listing gives that digest. So a lost, damaged or stale hint costs only time. Any thread.
 */
#ifndef HV_BACKUP_NAME_HINT_H
#define HV_BACKUP_NAME_HINT_H

#include "backup/point.h"

/* A write that fails is no error. Without snapshots the hint is removed. */
void name_hint_save(struct repo *r, const struct points *points);
/* Is there a hint without this name? One request; the repository is not opened. */
bool name_hint_lacks(struct store *s, const char *uuid, const char *name, struct id *ret_digest);
/* Writes the hint again, with the present password. */
void name_hint_rekey(struct store *s, const char *uuid);
/* Lists the snapshots, and reads none. */
bool name_hint_is_current(struct store *s, const char *uuid, const struct id *digest);

#endif
