/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/nfs/mount.h"

#include "base/text.h"
#include "proto/storage_kind.h"

#include <mntent.h>

struct nfs_mount nfs_mount_find(const char *list, const char *real)
{
	FILE *mounts = setmntent(list, "re");
	struct nfs_mount found = {0};

	if (!mounts)
		return found;
	/* Of the mounts that contain the path, the last one hides the others. */
	for (const struct mntent *m; (m = getmntent(mounts));) {
		if (strncmp(m->mnt_type, "nfs", strlen("nfs")) != 0 ||
		    !storage_lies_in(real, m->mnt_dir))
			continue;
		text_set(&found.source, m->mnt_fsname);
		text_set(&found.options, m->mnt_opts);
	}
	endmntent(mounts);
	return found;
}

char *nfs_mount_option(const struct nfs_mount *m, const char *key)
{
	const char *at = hasmntopt(&(struct mntent){.mnt_opts = m->options}, key);

	if (!at || at[strlen(key)] != '=')
		return NULL;
	at += strlen(key) + 1;
	return hv_xstrndup(at, strcspn(at, ","));
}

void nfs_mount_done(struct nfs_mount *m)
{
	free(m->source);
	free(m->options);
}
