/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/file.h"

#include "base/text.h"
#include "base/utf8.h"

#include <limits.h>
#include <sys/file.h>
#include <sys/mman.h>

#define WRITERS_MAX 100 /* of one path on one host, at a time */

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

ssize_t file_peek(const char *path, char *text, size_t size)
{
	_cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	ssize_t n = fd < 0 ? -1 : fd_read_all(fd, text, size - 1);

	text[n > 0 ? n : 0] = '\0';
	return n;
}

int file_in_memory(const char *name, const void *data, size_t len)
{
	_cleanup_close_ int fd = memfd_create(name, MFD_CLOEXEC);

	if (fd < 0 || !fd_write_all(fd, data, len) || lseek(fd, 0, SEEK_SET) < 0)
		return -1;
	return fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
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

static char *partial_name(const char *path, unsigned writer)
{
	const char *name = path_base(path);
	_cleanup_free_ char *suffix = NULL;
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	suffix = writer ? hv_xasprintf(".%s.%u.partial", host, writer)
			: hv_xasprintf(".%s.partial", host);
	return hv_xasprintf(
	    "%.*s%s", (int)(name + utf8_fit(name, NAME_MAX - strlen(suffix)) - path), path, suffix);
}

/* Only the holder of a partial file's lock may rename or delete it. A file system may lack locks. */
static bool lock_partial(int fd, const char *partial)
{
	struct stat held, named;

	return (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
	       fstat(fd, &held) == 0 && lstat(partial, &named) == 0 && held.st_ino == named.st_ino;
}

/* EEXIST: another writer has this name. */
static int open_partial(const char *partial)
{
	int fd = open(partial, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);

	if (fd < 0 && errno == EISDIR)
		return -1;
	if (fd >= 0 && lock_partial(fd, partial))
		unlink(partial);
	closep(&fd);
	fd = open(partial, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0 || lock_partial(fd, partial))
		return fd;
	close(fd);
	errno = EEXIST;
	return -1;
}

/* NFS reports a failed write when any copy of the descriptor is closed. */
static bool flush(int fd, unsigned flags)
{
	int copy;

	if (!(flags & FILE_VOLATILE))
		return fsync(fd) == 0;
	copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	return copy >= 0 && close(copy) == 0;
}

bool file_replace(const char *path, const void *data, size_t len,
		  const struct file_options *options)
{
	const struct file_options o = options ? *options : (struct file_options){0};

	for (unsigned writer = 0; writer < WRITERS_MAX; writer++) {
		_cleanup_free_ char *partial = partial_name(path, writer);
		_cleanup_close_ int fd = open_partial(partial);

		if (fd < 0 && errno == EEXIST)
			continue;
		if (fd < 0)
			return false;
		if (set_rights(fd, &o) && fd_write_all(fd, data, len) && flush(fd, o.flags) &&
		    file_rename(partial, path, o.flags | FILE_VOLATILE))
			return o.flags & FILE_VOLATILE || sync_folder_of(path);
		KEEP_ERRNO(unlink(partial));
		return false;
	}
	errno = EBUSY;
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
	       (sync_folder_of(to) && (strcmp(former, parent) == 0 || sync_folder_of(from)));
}

int folder_lock(const char *path, bool wait)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || flock(fd, wait ? LOCK_EX : LOCK_EX | LOCK_NB) == 0)
		return fd;
	closep(&fd);
	return -1;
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

	/* A folder that we may write but not read cannot be synced, nor one of some FUSE mounts. */
	return sync_path(parent) || errno == EACCES || errno == EOPNOTSUPP || errno == ENOSYS;
}

void uncache_path(const char *path)
{
	_cleanup_close_ int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0)
		posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}

void folders_make(const char *folder)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/", folder);

	for (char *slash = path; (slash = strchr(slash + 1, '/'));) {
		*slash = '\0';
		if (mkdir(path, 0755) == 0)
			chmod(path, 0755);
		*slash = '/';
	}
}
