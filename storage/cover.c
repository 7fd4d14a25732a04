/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/cover.h"

#include "base/file.h"
#include "storage/probe.h"

#include <mntent.h>
#include <sched.h>
#include <sys/mount.h>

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

/* The last part is not followed: a mount there may hang, or be stale. */
static char *real_path(const char *place)
{
	const char *name = strrchr(place, '/');
	_cleanup_free_ char *parent = hv_xasprintf("%.*s/", (int)(name - place), place);
	_cleanup_free_ char *real = realpath(parent, NULL);

	return real ? hv_xasprintf("%s%s", real[1] ? real : "", name) : NULL;
}

/* Files in the mount point may be a VM's, and must not be hidden. */
int cover_put(const char *real, const char *name)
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

int cover_look(const char *place, bool makes, char **ret_real, struct mounts *ret)
{
	if (enter_hosts_mounts() != 0)
		return 1;
	if (makes)
		folders_make(place);
	*ret_real = real_path(place);
	if (!*ret_real)
		return makes ? failed("the mount point cannot be made") : 0;
	return read_mounts(*ret_real, ret);
}
