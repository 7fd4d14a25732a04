/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/backup_storage.h"

const char *storage_backup_target(const struct cluster *c, const struct storage *s)
{
	for (size_t i = 0; s && i < cluster_backup_target_count(c); i++) {
		const struct backup_target *t = cluster_backup_target_at(c, i);

		if (*t->location == '/' && cluster_storage_of(c, t->location) == s)
			return t->name;
	}
	return NULL;
}
