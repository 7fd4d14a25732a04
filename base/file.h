/* SPDX-License-Identifier: GPL-2.0-or-later */
/* file.h - makes files and their names durable. False: errno has the cause. */
#ifndef HV_BASE_FILE_H
#define HV_BASE_FILE_H

#include "base/base.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <unistd.h>

/* A file or a folder. Some file systems cannot sync folders (EINVAL), and need not. */
static inline bool sync_path(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool ok = fd >= 0 && (fsync(fd) == 0 || errno == EINVAL);
	int cause = errno;

	if (fd >= 0)
		close(fd);
	errno = cause;
	return ok;
}

/*
 * Pages whose flush has failed stay in the cache, and count as written. Work that is repeated on a
 * file must not see them, or it would skip what the storage lacks.
 */
static inline void uncache_path(const char *path)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return;
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	close(fd);
}

/* After the file was created, renamed or deleted. */
static inline bool sync_folder_of(const char *path)
{
	_cleanup_free_ char *copy = hv_xstrdup(path);

	return sync_path(dirname(copy));
}

#endif
