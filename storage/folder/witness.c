/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disk witness in a folder: a file. */
#include "storage/witness.h"

#include "base/file.h"
#include "proto/file_system.h"

#include <linux/magic.h>
#include <sys/vfs.h>

/* Cluster file systems and SMB hold up the survivor until the dead host's locks have run out. */
static void check_file_system(const char *place)
{
	const struct file_system *type;
	struct statfs fs;

	if (statfs(place, &fs) < 0)
		fail_errno("reach", place);
	type = file_system_find((uint32_t)fs.f_type);
	if (type && !type->local && fs.f_type != NFS_SUPER_MAGIC)
		fail(HV_REFUSED,
		     "%s is on %s, which may wait for a dead host: use NFS, a Ceph pool or a LUN",
		     place, type->name);
}

/*
 * The file is opened for each round, so that the hosts follow a new mount or a replaced file at once.
 * It is never closed in between, or an NFS server could give the peer a delegation, whose recall waits
 * for a dead host.
 */
void witness_on_folder(const struct witness_place *p)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/.hvcluster-%s", p->place, p->name);
	_cleanup_close_ int fd = -1;
	struct witness_io io;

	while (witness_io_next(&io)) {
		/* A file system that has become read-only still gives a lease. */
		int how = io.block ? O_RDWR | O_CREAT | O_DSYNC : O_RDONLY, former = fd;

		check_file_system(p->place);
		fd = open(path, how | O_DIRECT | O_NOFOLLOW | O_CLOEXEC, 0600);
		if (fd >= 0)
			witness_io_do(&io, fd, 0, path);
		else if (errno == EINVAL)
			fail(HV_REFUSED, "the file system of %s has no uncached I/O (O_DIRECT)",
			     p->place);
		else if (io.block || errno != ENOENT)
			fail_errno("open", path);
		closep(&former);
		witness_io_answer(&io);
	}
}
