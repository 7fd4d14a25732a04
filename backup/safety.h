/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * safety.h - would a bucket's backups survive a host that uses the target's key to destroy them?
 *
 * S3 has no request that tells a key's rights, so they are probed. No probe can change anything, even
 * where the key may do everything: one deletes a version of a file that never exists, and the others
 * send settings that are no XML and no JSON. Only "AccessDenied" counts as proof.
 */
#ifndef HV_BACKUP_SAFETY_H
#define HV_BACKUP_SAFETY_H

#include "backup/repo/store.h"

/* Fills in `safety` for a bucket that is no view, and with `warns` also `warning`. */
void safety_judge(struct store *s, bool warns, Hv__BackupTargetState *state);
/* Fails for a view of a bucket that is known to have no versions. */
void safety_need_versions(const Hv__BackupTarget *config);
/* False for a folder too. */
bool safety_may_have_versions(struct store *s);

#endif
