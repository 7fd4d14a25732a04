/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks that no other process has locked a file that is to be merged into. QEMU finds that out
 * itself only when the snapshot is off the list, and QEMU 7.2 may abort then.
 *
 * The VM's own QEMU locks the same bytes, and the locks name no owner. But a lock never conflicts with
 * its own open file, so the test uses a copy of QEMU's descriptor. NFS then asks its server, too.
 */
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/snapshots.h"
#include "storage/guest_path.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* QEMU's block/file-posix.c: the holder writes; the holder lets no other process write. */
static const off_t lock_bytes[] = {101, 201};

/* Closes `fd`. False also for -1: where nothing is known, QEMU's own check remains. */
static bool meets_lock(int fd)
{
	bool locked = false;

	if (fd < 0)
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(lock_bytes); i++) {
		struct flock lock = {.l_type = F_WRLCK, .l_start = lock_bytes[i], .l_len = 1};

		locked |= fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	}
	close(fd);
	return locked;
}

static int copy_descriptor(pid_t pid, int number)
{
	int process = (int)syscall(SYS_pidfd_open, pid, 0), fd;

	if (process < 0)
		return -1;
	fd = (int)syscall(SYS_pidfd_getfd, process, number, 0);
	close(process);
	return fd;
}

/* `qemu` is 0 for a VM that does not run. */
static bool is_locked(const char *path, pid_t qemu)
{
	_cleanup_free_ char *opened = guest_path_of(path);
	struct stat st;
	int own;

	if (stat(path, &st) != 0)
		return false;
	if (!meets_lock(image_open(path, &st)))
		return false;
	if (!qemu || stat(opened, &st) != 0)
		return true;
	own = qemu_proc_descriptor(qemu, (struct file_identity){st.st_dev, st.st_ino}, NULL);
	return own >= 0 ? meets_lock(copy_descriptor(qemu, own)) : errno == 0;
}

void snapshot_check_locks(const Hv__SnapshotSurvey *s)
{
	pid_t qemu = s->running && s->n_cleanup ? qemu_proc_find(s->uuid) : 0;

	if (s->running && qemu <= 0)
		return;
	for (size_t i = 0; i < s->n_cleanup; i++) {
		const char *base = s->files[s->cleanup[i]->backing]->path;

		if (s->cleanup[i]->merge && is_locked(base, qemu))
			fail(HV_REFUSED,
			     "%s is locked by another process, so nothing can be merged into it: "
			     "end that process, which may be on any host",
			     base);
	}
}
