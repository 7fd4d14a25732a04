/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/file.h"

#include "base/text.h"

#include <limits.h>

#define KEEP_ERRNO(call)                                                                           \
	do {                                                                                       \
		int cause = errno;                                                                 \
		call;                                                                              \
		errno = cause;                                                                     \
	} while (0)

void closep(const int *fd)
{
	if (*fd >= 0)
		KEEP_ERRNO(close(*fd));
}

void fclosep(FILE *const *f)
{
	if (*f)
		KEEP_ERRNO(fclose(*f));
}

void closedirp(DIR *const *dir)
{
	if (*dir)
		KEEP_ERRNO(closedir(*dir));
}

bool fd_write_all(int fd, const void *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = TEMP_FAILURE_RETRY(write(fd, (const char *)data + done, len - done));

		if (n == 0)
			errno = ENOSPC;
		if (n <= 0)
			return false;
		done += (size_t)n;
	}
	return true;
}

ssize_t fd_read_all(int fd, void *data, size_t len)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = TEMP_FAILURE_RETRY(read(fd, (char *)data + done, len - done));

		if (n < 0)
			return -1;
		if (n == 0)
			break;
		done += (size_t)n;
	}
	return (ssize_t)done;
}

/* Pipes and the files of /proc do not tell their size. */
char *fd_load(int fd, size_t max, size_t *ret_len)
{
	_cleanup_buffer_ struct buffer all = {0};
	char chunk[16384];
	ssize_t n;

	do {
		n = fd_read_all(fd, chunk, sizeof(chunk));
		if (n < 0)
			return NULL;
		if ((size_t)n > max - all.len) {
			errno = EFBIG;
			return NULL;
		}
		buffer_add(&all, chunk, (size_t)n);
	} while ((size_t)n == sizeof(chunk));
	if (ret_len)
		*ret_len = all.len;
	return buffer_take(&all);
}

char *file_load(const char *path, size_t max, size_t *ret_len)
{
	_cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);

	return fd < 0 ? NULL : fd_load(fd, max, ret_len);
}

static bool set_rights(int fd, const struct file_options *o)
{
	if (o->flags & FILE_GROUP && fchown(fd, (uid_t)-1, o->group) != 0)
		return false;
	/* An NFS server may squash root. */
	if (o->like && fchown(fd, o->like->st_uid, o->like->st_gid) == 0 &&
	    S_ISREG(o->like->st_mode))
		fchmod(fd, o->like->st_mode & 0666);
	return !o->mode || fchmod(fd, o->mode) == 0;
}

static bool write_new(const char *path, const void *data, size_t len, const struct file_options *o)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd >= 0 && set_rights(fd, o) && fd_write_all(fd, data, len) &&
	    (o->flags & FILE_VOLATILE || fsync(fd) == 0))
		return close(fd) == 0;
	closep(&fd);
	return false;
}

bool file_replace(const char *path, const void *data, size_t len,
		  const struct file_options *options)
{
	const struct file_options o = options ? *options : (struct file_options){0};
	_cleanup_free_ char *partial = NULL;
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	partial = hv_xasprintf("%s.%s.partial", path, host);
	unlink(partial);
	if (write_new(partial, data, len, &o) && file_rename(partial, path, o.flags))
		return true;
	KEEP_ERRNO(unlink(partial));
	return false;
}

static bool rename_to_new(const char *from, const char *to)
{
	if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
		return true;
	/* NFS lacks the flag. */
	return errno == EINVAL && link(from, to) == 0 && unlink(from) == 0;
}

bool file_rename(const char *from, const char *to, unsigned flags)
{
	_cleanup_free_ char *former = path_parent(from), *parent = path_parent(to);

	if (flags & FILE_NEW ? !rename_to_new(from, to) : rename(from, to) != 0)
		return false;
	return flags & FILE_VOLATILE ||
	       (sync_path(parent) && (strcmp(former, parent) == 0 || sync_path(former)));
}

bool sync_path(const char *path)
{
	_cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);

	/* Some file systems cannot sync folders, and need not. */
	return fd >= 0 && (fsync(fd) == 0 || errno == EINVAL);
}

bool sync_folder_of(const char *path)
{
	_cleanup_free_ char *parent = path_parent(path);

	return sync_path(parent);
}

void uncache_path(const char *path)
{
	_cleanup_close_ int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0)
		posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}
