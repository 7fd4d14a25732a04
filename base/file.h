/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file.h - reads, writes and replaces files as a whole, and makes them durable. Any thread.
 *
 * After false or NULL, errno has the cause. Each call blocks for as long as the file system does, so a
 * daemon gives it only files of its own host.
 */
#ifndef HV_BASE_FILE_H
#define HV_BASE_FILE_H

#include "base/base.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* The cleanup functions keep errno, and take -1 or NULL. */
void closep(const int *fd);
void fclosep(FILE *const *f);
void closedirp(DIR *const *dir);
#define _cleanup_close_ _cleanup_(closep)
#define _cleanup_fclose_ _cleanup_(fclosep)
#define _cleanup_closedir_ _cleanup_(closedirp)

static inline int steal_fd(int *fd)
{
	const int taken = *fd;

	*fd = -1;
	return taken;
}

bool fd_write_all(int fd, const void *data, size_t len);
/* Fewer than `len` bytes only at the end of the file; -1: errno. */
ssize_t fd_read_all(int fd, void *data, size_t len);
/* The rest, malloc'ed and zero-terminated. EFBIG: more than `max` bytes. `ret_len` may be NULL. */
char *fd_load(int fd, size_t max, size_t *ret_len);
char *file_load(const char *path, size_t max, size_t *ret_len);

/* The first `size` - 1 bytes at most, zero-terminated; "" after an error. Returns their number, or -1. */
ssize_t file_peek(const char *path, char *text, size_t size);
/* A file in memory with these bytes, to be read from its beginning. Returns a descriptor above 2, or -1. */
int file_in_memory(const char *name, const void *data, size_t len);

enum file_flags {
	FILE_VOLATILE = 1 << 0, /* no sync: for /run, and for what a crash may take */
	FILE_NEW = 1 << 1,	/* EEXIST if the name is taken */
	FILE_GROUP = 1 << 2,	/* the file must get `group` */
};

struct file_options {
	unsigned flags;
	mode_t mode; /* 0: 0600. The umask does not count */
	gid_t group;
	/* Gives its owner and a regular file's mode, where that is allowed. */
	const struct stat *like;
};

/*
 * Atomic and durable; `options` may be NULL. The data goes through "PATH.HOST.partial", so the next
 * attempt removes what a crash has left. Further writers at the same time use "PATH.HOST.N.partial",
 * and the last to finish wins. A long name is cut to make room for the suffix.
 */
bool file_replace(const char *path, const void *data, size_t len,
		  const struct file_options *options);
/* Renames a file or a folder, and syncs both parents. The caller has synced the data. */
bool file_rename(const char *from, const char *to, unsigned flags);

/* With those above it, readable by all. A failure shows when the folder is used. */
void folders_make(const char *folder);
/* An exclusive flock(2), held until the result is closed. -1: errno, EWOULDBLOCK if it is taken. */
int folder_lock(const char *path, bool wait);

/* A file or a folder. */
bool sync_path(const char *path);
/* After the file was created or deleted. */
bool sync_folder_of(const char *path);
/*
 * Pages whose flush has failed stay in the cache, and count as written. Work that is repeated on a
 * file must not see them, or it would skip what the storage lacks.
 */
void uncache_path(const char *path);

#endif
