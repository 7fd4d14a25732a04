/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/replaced_disk.h"

#include "base/file.h"
#include "base/text.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/running/qemu_proc.h"
#include "storage/guest_path.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* Asks no storage, so it cannot hang. */
static bool is_open_by_name(DIR *fds, const char *path)
{
	char name[PATH_MAX];

	rewinddir(fds);
	for (const struct dirent *e; (e = readdir(fds));) {
		const ssize_t len = readlinkat(dirfd(fds), e->d_name, name, sizeof(name));

		if (len == (ssize_t)strlen(path) && memcmp(name, path, (size_t)len) == 0)
			return true;
	}
	return false;
}

/* A storage that was mounted anew has another device number. Its files are the same, and a migration is the cure. */
static bool is_replaced(DIR *fds, const char *path)
{
	bool shares_device = false;
	struct stat named;

	if (is_open_by_name(fds, path) || stat(path, &named) != 0 || !S_ISREG(named.st_mode))
		return false;
	rewinddir(fds);
	for (const struct dirent *e; (e = readdir(fds));) {
		struct statx held;

		if (statx(dirfd(fds), e->d_name, AT_STATX_DONT_SYNC, STATX_INO, &held) != 0)
			continue;
		if (makedev(held.stx_dev_major, held.stx_dev_minor) != named.st_dev)
			continue;
		if (held.stx_ino == named.st_ino)
			return false;
		shares_device = true;
	}
	return shares_device;
}

char *replaced_disk_obstacle(const char *uuid, const char *xml)
{
	_cleanup_free_ char *folder = hv_xasprintf("/proc/%d/fd", (int)qemu_proc_find(uuid));
	_cleanup_closedir_ DIR *fds = opendir(folder);
	_cleanup_kept_ struct kept_list kept = {0};

	if (fds && xml)
		kept_read(xml, strlen(xml), &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *disk = &kept.at[i];
		_cleanup_free_ char *opened = guest_path_of(disk->path);

		if (disk->kind == KEPT_DISK && disk->use == KEPT_OWN && *opened == '/' &&
		    is_replaced(fds, opened))
			return hv_xasprintf(
			    "%s was replaced while the VM ran, and lacks what the guest has "
			    "written since; 'hvcluster disk move' saves the guest's data of %s",
			    disk->path, disk->target);
	}
	return NULL;
}
