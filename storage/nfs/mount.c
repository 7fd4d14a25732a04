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

static bool has_option(const char *options, const char *beginning)
{
	_cleanup_free_ char *all = hv_xasprintf(",%s,", options);
	_cleanup_free_ char *wanted = hv_xasprintf(",%s", beginning);

	return strstr(all, wanted) != NULL;
}

/* QEMU's locks are fcntl() locks, which local_lock=flock leaves on the server. */
unsigned nfs_options_faults(const char *options)
{
	unsigned faults = 0;

	if (!*options || has_option(options, "ro,"))
		return 0;
	if (has_option(options, "nolock,") || has_option(options, "local_lock=all,") ||
	    has_option(options, "local_lock=posix,"))
		faults |= NFS_LOCAL_LOCKS;
	else if (has_option(options, "vers=3,") || has_option(options, "vers=2,"))
		faults |= NFS_BELOW_4;
	if (has_option(options, "soft,") || has_option(options, "softerr,"))
		faults |= NFS_SOFT;
	if (!has_option(options, "lookupcache=pos") && !has_option(options, "lookupcache=none,"))
		faults |= NFS_LOOKUP_CACHE;
	return faults;
}

const char *nfs_fault_words(unsigned faults)
{
	return faults & NFS_LOCAL_LOCKS ? "with locks that stay on this host"
	       : faults & NFS_BELOW_4	? "with an NFS version below 4"
	       : faults & NFS_SOFT	? "with 'soft'"
					: "without lookupcache=pos";
}
