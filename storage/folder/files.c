/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/folder/files.h"

#include "base/file.h"
#include "base/slow_unlink.h"
#include "storage/progress.h"

#define FILE_MAX (80 << 20) /* the NVRAM of an ARM guest has 64 MiB */

int file_open(const char *path)
{
	struct stat st;
	int fd;

	if (stat(path, &st) == 0 && !S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode))
		fail(HV_BAD_INPUT, "%s is not a regular file", path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		fail_errno("read", path);
	return fd;
}

bool file_exists(const char *path)
{
	struct stat st;

	if (lstat(path, &st) == 0)
		return true;
	if (errno != ENOENT && errno != ENOTDIR)
		fail_errno("look for", path);
	return false;
}

int file_create(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		fail_errno("create", path);
	return fd;
}

void file_write(int fd, const char *path, const void *data, size_t len)
{
	if (!fd_write_all(fd, data, len))
		fail_errno("write", path);
}

void file_finish(int fd, const char *path)
{
	if (fsync(fd) != 0 || close(fd) != 0)
		fail_errno("write", path);
}

void file_put(const char *path, const void *data, size_t len, const struct stat *like)
{
	if (*path != '/')
		fail(HV_BAD_INPUT, "'%s' is not an absolute path", path);
	if (!file_replace(path, data, len, &(struct file_options){.like = like}))
		fail_errno("write", path);
}

void folder_clear(const char *folder, enum deletion reason)
{
	DIR *dir = opendir(folder);

	if (!dir)
		fail_errno("read", folder);
	for (struct dirent *entry; (entry = readdir(dir));)
		unlinkat(dirfd(dir), entry->d_name, 0);
	closedir(dir);
}

void file_unlink(const char *path)
{
	if (slow_unlink(path, progress_advance) != 0 && errno != ENOENT)
		fail_errno("delete", path);
}

void file_delete(const char *path, enum deletion reason)
{
	file_unlink(path);
}

void path_sync(const char *path)
{
	if (!sync_path(path))
		fail_errno("write", path);
}

ProtobufCBinaryData file_get(const char *path)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	ProtobufCBinaryData bytes = {0};
	struct stat st;

	if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
		return bytes;
	if (fd < 0 || fstat(fd, &st) != 0)
		fail_errno("read", path);
	if (!S_ISREG(st.st_mode) || st.st_size > FILE_MAX)
		fail(HV_BAD_INPUT, "%s is no regular file, or is too large", path);
	bytes.data = hv_xcalloc((size_t)st.st_size + 1, 1);
	for (ssize_t n = 1; n && bytes.len < (size_t)st.st_size; bytes.len += (size_t)n)
		if ((n = read(fd, bytes.data + bytes.len, (size_t)st.st_size - bytes.len)) < 0)
			fail_errno("read", path);
	close(fd);
	return bytes;
}

void file_read_into(const char *from, int fd, const char *to)
{
	_cleanup_close_ int in = file_open(from);
	char chunk[65536];
	ssize_t n;

	while ((n = fd_read_all(in, chunk, sizeof(chunk))) > 0)
		file_write(fd, to, chunk, (size_t)n);
	if (n < 0)
		fail_errno("read", from);
}

void file_copy(const char *from, const char *to)
{
	int fd = file_create(to);

	file_read_into(from, fd, to);
	file_finish(fd, to);
}
