/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The marker of a folder (resource/state/storage.h): a file of 16 bytes, with a random number and
 * the file's own inode number, both little-endian. By the second a copy on a local disk is known.
 */
#include "storage/probe.h"

#include "proto/file_system.h"
#include "proto/storage_kind.h"

#include <endian.h>
#include <fcntl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define OWN_FILES ".hvcluster-"
#define MARKER STORAGE_MARKER_FILE
#define OPEN_FLAGS (O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
#define TRIES 10 /* to read a marker that another host is just writing */
#define PAUSE_US 100000

struct marker {
	uint64_t number, inode;
};

/* False: errno, which is EBADMSG for a file that is no marker. */
static bool read_marker(int dir, bool remote, uint64_t *ret)
{
	int fd = openat(dir, MARKER, O_RDONLY | OPEN_FLAGS), error;
	struct marker m = {0};
	struct stat st = {0};
	ssize_t n;

	if (fd < 0)
		return false;
	n = fstat(fd, &st) == 0 ? read(fd, &m, sizeof(m)) : -1;
	error = n < 0 ? errno : EBADMSG;
	close(fd);
	errno = error;
	if (n != sizeof(m) || le64toh(m.number) <= STORAGE_NO_MARKER)
		return false;
	*ret = le64toh(m.number);
	/* Not every network file system gives all hosts the same inode numbers. */
	if (!remote && le64toh(m.inode) != st.st_ino)
		*ret = (*ret + st.st_ino + st.st_dev) | 2;
	return true;
}

/* False: errno. */
static bool write_marker(int dir, int how)
{
	int fd = openat(dir, MARKER, O_WRONLY | O_CREAT | how | OPEN_FLAGS, 0644), error;
	struct marker m = {0};
	struct stat st = {0};
	bool done;

	if (fd < 0)
		return false;
	fchmod(fd, 0644); /* a host whose root is squashed must read it too */
	done = fstat(fd, &st) == 0 && getrandom(&m.number, sizeof(m.number), 0) == sizeof(m.number);
	m = (struct marker){htole64(m.number | 2), htole64(st.st_ino)};
	done = done && write(fd, &m, sizeof(m)) == sizeof(m) && fsync(fd) == 0;
	error = errno;
	close(fd);
	if (!done)
		unlinkat(dir, MARKER, 0);
	errno = error;
	return done;
}

static bool cannot_write(int error)
{
	return error == EROFS || error == EACCES || error == EPERM || error == ENOSPC ||
	       error == EDQUOT;
}

static int find_marker(int dir, struct shown *ret)
{
	for (unsigned i = 0; i <= TRIES + 1; i++) {
		if (read_marker(dir, ret->remote, &ret->marker))
			return 0;
		if (errno != ENOENT && errno != EBADMSG)
			break;
		if (errno == EBADMSG && i < TRIES) {
			usleep(PAUSE_US);
			continue;
		}
		if (write_marker(dir, errno == ENOENT ? O_EXCL : O_TRUNC) || errno == EEXIST)
			continue;
		if (!cannot_write(errno))
			break;
		ret->marker = STORAGE_NO_MARKER;
		return ret->empty ? failed("it is empty, and cannot be written") : 0;
	}
	return failed("its file " MARKER " cannot be used");
}

static bool is_content(const char *name)
{
	return strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
	       strcmp(name, "lost+found") != 0 && strncmp(name, OWN_FILES, strlen(OWN_FILES)) != 0;
}

/* readdir() would fetch hundreds of names from the server, at each probe. */
bool folder_is_empty(DIR *dir)
{
	_Alignas(struct dirent64) char names[1024];

	for (ssize_t len; (len = getdents64(dirfd(dir), names, sizeof(names))) > 0;)
		for (ssize_t at = 0; at < len;) {
			const struct dirent64 *e = (const void *)(names + at);

			if (is_content(e->d_name))
				return false;
			at += e->d_reclen;
		}
	return true;
}

/* As df: blocks that are reserved for root count as neither. A read-only file system never fills. */
static unsigned used_percent(const struct statfs *fs)
{
	uint64_t used = fs->f_blocks > fs->f_bfree ? fs->f_blocks - fs->f_bfree : 0;
	uint64_t all = used + fs->f_bavail;

	return !all || (fs->f_flags & ST_RDONLY) ? 0 : (unsigned)((100 * used + all - 1) / all);
}

int folder_show(const char *path, struct shown *ret)
{
	DIR *dir = opendir(path);
	struct statfs fs;
	int status;

	if (!dir)
		return failed("it cannot be opened");
	if (fstatfs(dirfd(dir), &fs) == 0) {
		const struct file_system *type = file_system_find((uint32_t)fs.f_type);

		ret->remote = type && !type->local;
		ret->size_bytes = (uint64_t)fs.f_blocks * (uint64_t)fs.f_frsize;
		ret->free_bytes = (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize;
		ret->used_percent = used_percent(&fs);
		ret->empty = folder_is_empty(dir);
		status = find_marker(dirfd(dir), ret);
	} else {
		status = failed("its file system does not answer");
	}
	closedir(dir);
	return status;
}
