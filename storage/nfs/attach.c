/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kind nfs: a folder that this host mounts.
 *
 * The name of the cover (storage/cover.h) says for which source it was
 * made, because the kernel may list an export under another name than it was mounted by: without
 * the server's links, or as an earlier mount of the same export has named it.
 */
#include "base/child.h"
#include "storage/cover.h"
#include "storage/nfs/nfs_source.h"
#include "storage/probe.h"

#include <sys/mman.h>
#include <sys/mount.h>
#include <unistd.h>

/* vers=4: the server's highest. retry=0: mount.nfs gives up at once, and hypervisord repeats the probe. */
#define OPTIONS "hard,vers=4,lookupcache=pos,retry=0"

static int run_mount(const char *real, const char *source)
{
	const char *const argv[] = {"mount", "-t", "nfs", "-o", OPTIONS, source, real, NULL};
	int said = memfd_create("mount", MFD_CLOEXEC), status;
	char text[HV_TEXT_MAX / 2] = "";

	if (said < 0)
		return failed("mount cannot be run");
	status = child_run(
	    &(struct child_spec){.argv = argv, .in = CHILD_NOTHING, .out = said, .err = said});
	if (status < 0 || pread(said, text, sizeof(text) - 1, 0) <= 0)
		snprintf(text, sizeof(text), "%s",
			 status < 0 ? strerror(-status) : "mount has failed");
	close(said);
	if (status != 0)
		printf("%s cannot be mounted: %s\n", source, text);
	return status != 0;
}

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
	_cleanup_free_ char *real = NULL, *cover = hv_xasprintf(COVER "(%s)", source);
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
	return run_mount(real, source);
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
