/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kind nfs: a folder that this host mounts.
 *
 * Below the export lies a *cover*, an empty file system that cannot be written. So nothing reaches
 * the host's own disk while the server is away or after an umount by hand. The cover also tells the
 * cluster's mounts from others, which are never unmounted. Its name says for which source it was
 * made, because the kernel may list an export under another name than it was mounted by: without
 * the server's links, or as an earlier mount of the same export has named it.
 */
#include "base/child.h"
#include "proto/ids.h"
#include "storage/nfs/nfs_source.h"
#include "storage/probe.h"

#include <fcntl.h>
#include <mntent.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define COVER "hvcluster-not-mounted"
/* vers=4: the server's highest. retry=0: mount.nfs gives up at once, and hypervisord repeats the probe. */
#define OPTIONS "hard,vers=4,lookupcache=pos,retry=0"

/* The mounts at a place. */
struct mounts {
	unsigned covers;
	char cover[sizeof(COVER) + HV_PATH_MAX + 2]; /* the name of the last one */
	char top[2 * HV_PATH_MAX]; /* the source of the last mount above them; "": none */
	char type[16];		   /* of that mount */
};

static int read_mounts(const char *real, struct mounts *ret)
{
	FILE *list = setmntent("/proc/self/mounts", "re");

	if (!list)
		return failed("the list of mounts cannot be read");
	for (const struct mntent *m; (m = getmntent(list));) {
		bool cover = strncmp(m->mnt_fsname, COVER, strlen(COVER)) == 0;

		if (strcmp(m->mnt_dir, real) != 0)
			continue;
		ret->covers += cover;
		if (cover)
			snprintf(ret->cover, sizeof(ret->cover), "%s", m->mnt_fsname);
		snprintf(ret->type, sizeof(ret->type), "%s", m->mnt_type);
		snprintf(ret->top, sizeof(ret->top), "%s", cover ? "" : m->mnt_fsname);
	}
	endmntent(list);
	return 0;
}

/* systemd gives clusterd mounts of its own, which libvirt would not see. */
static int enter_hosts_mounts(void)
{
	int fd = open("/proc/1/ns/mnt", O_RDONLY | O_CLOEXEC);
	struct stat first, own;
	int status = 0;

	if (fd < 0 || fstat(fd, &first) != 0 || stat("/proc/self/ns/mnt", &own) != 0 ||
	    (first.st_ino != own.st_ino && setns(fd, CLONE_NEWNS) != 0))
		status = failed("the host's mounts cannot be reached");
	if (fd >= 0)
		close(fd);
	return status;
}

static void make_folders(const char *place)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/", place);

	for (char *slash = path; (slash = strchr(slash + 1, '/'));) {
		*slash = '\0';
		if (mkdir(path, 0755) == 0)
			chmod(path, 0755);
		*slash = '/';
	}
}

/* The last part is not followed: a mount there may hang, or be stale. */
static char *real_path(const char *place)
{
	const char *name = strrchr(place, '/');
	_cleanup_free_ char *parent = hv_xasprintf("%.*s/", (int)(name - place), place);
	_cleanup_free_ char *real = realpath(parent, NULL);

	return real ? hv_xasprintf("%s%s", real[1] ? real : "", name) : NULL;
}

/* Files in the mount point may be a VM's, and must not be hidden. */
static int put_cover(const char *real, const char *name)
{
	int fd = open(real, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	bool empty;

	if (!dir)
		return failed("the mount point must be a folder, and no link");
	empty = folder_is_empty(dir);
	closedir(dir);
	if (!empty) {
		printf("the mount point is not empty: move its files away\n");
		return 1;
	}
	if (mount(name, real, "tmpfs", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC,
		  "size=4k,mode=0555") != 0)
		return failed("the mount point cannot be covered");
	return 0;
}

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

	if (enter_hosts_mounts() != 0)
		return 1;
	make_folders(place);
	real = real_path(place);
	if (!real)
		return failed("the mount point cannot be made");
	if (read_mounts(real, &m) != 0)
		return 1;
	if (is_mounted(&m, source, cover))
		return 0;
	if (*m.top && (!m.covers || umount2(real, UMOUNT_NOFOLLOW) != 0)) {
		printf("%s is mounted there, not %s: unmount it\n", m.top, source);
		return 1;
	}
	if (strcmp(m.cover, cover) != 0 && put_cover(real, cover) != 0)
		return 1;
	return run_mount(real, source);
}

int nfs_detach(const char *place)
{
	_cleanup_free_ char *real = NULL;
	struct mounts m = {0};

	if (enter_hosts_mounts() != 0)
		return 1;
	real = real_path(place);
	if (real && read_mounts(real, &m) != 0)
		return 1;
	for (unsigned left = m.covers ? m.covers + (*m.top != '\0') : 0; left; left--)
		if (umount2(real, UMOUNT_NOFOLLOW) != 0)
			return failed("it stays mounted");
	return 0;
}
