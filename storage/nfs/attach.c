/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kind nfs: a folder that this host mounts.
 *
 * The name of the cover (storage/cover.h) says for which source it was
 * made, because the kernel may list an export under another name than it was mounted by: without
 * the server's links, or as an earlier mount of the same export has named it.
 */
#include "storage/cover.h"
#include "storage/nfs/export.h"
#include "storage/nfs/nfs_source.h"
#include "storage/probe.h"

#include <sys/mount.h>

static bool is_mounted(const struct mounts *m, const char *source, const char *cover)
{
	enum nfs_likeness likeness;

	/* Something else that was mounted on the cover by hand lacks the marker. */
	if (*m->top && strcmp(m->cover, cover) == 0)
		return true;
	likeness = nfs_source_compare(m->top, strcmp(m->type, "nfs") == 0, source);
	/* A name server that is away must not take a storage from its VMs. The marker is still read. */
	return likeness == NFS_SAME || (likeness == NFS_UNKNOWN && !m->covers);
}

int nfs_attach(const char *place, const char *source)
{
	_cleanup_free_ char *real = NULL, *why = NULL, *cover = hv_xasprintf(COVER "(%s)", source);
	struct mounts m = {0};

	if (cover_look(place, true, &real, &m) != 0)
		return 1;
	if (is_mounted(&m, source, cover))
		return 0;
	if (*m.top && (!m.covers || umount2(real, UMOUNT_NOFOLLOW) != 0)) {
		printf("%s is mounted there, not %s: unmount it\n", m.top, source);
		return 1;
	}
	if (strcmp(m.cover, cover) != 0 && cover_put(real, cover) != 0)
		return 1;
	why = nfs_export_mount(source, real, false);
	if (why)
		puts(why);
	return why != NULL;
}

int nfs_detach(const char *place)
{
	_cleanup_free_ char *real = NULL;
	struct mounts m = {0};

	if (cover_look(place, false, &real, &m) != 0)
		return 1;
	for (unsigned left = m.covers ? m.covers + (*m.top != '\0') : 0; left; left--)
		if (umount2(real, UMOUNT_NOFOLLOW) != 0)
			return failed("it stays mounted");
	return 0;
}
