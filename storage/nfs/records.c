/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets vm-records read an NFS export that is no storage yet, for the plan of `recover`. The export is mounted
 * read-only, below a root of this program's own, so the host gets neither a mount nor a folder.
 */
#include "storage/records/program.h"

#include "base/file.h"
#include "storage/nfs/export.h"

#include <sched.h>
#include <sys/mount.h>

#define OWN_ROOT "/tmp"

bool nfs_records_enter(const Hv__RecordJob *job)
{
	_cleanup_free_ char *folder = hv_xasprintf(OWN_ROOT "%s", job->place), *why = NULL;

	if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0 ||
	    mount("none", OWN_ROOT, "tmpfs", MS_NOSUID | MS_NODEV, "mode=700") != 0)
		return false;
	folders_make(folder);
	why = nfs_export_mount(job->storage->source, folder, true);
	if (why)
		fail(HV_IO, "%s", why);
	return chroot(OWN_ROOT) == 0 && chdir("/") == 0;
}

void nfs_records_leave(const Hv__RecordJob *job)
{
	umount2(job->place, MNT_DETACH | UMOUNT_NOFOLLOW);
}
