/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup_storage.h - storages that hold backups. A VM there would be lost together with its backups,
 * so such a storage is no default, and naming it warns.
 */
#ifndef HV_CLUSTERD_REQUESTS_BACKUP_STORAGE_H
#define HV_CLUSTERD_REQUESTS_BACKUP_STORAGE_H

#include "resource/state/cluster.h"

/* The name of a backup target whose folder is in the storage, or NULL. `s` may be NULL. */
const char *storage_backup_target(const struct cluster *c, const struct storage *s);

#endif
