/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls of hypervisor/storage/file_call.h. */
#include "hypervisor/programs/storage_probe.h"

#include "base/file.h"
#include "base/progress_mark.h"
#include "base/slow_unlink.h"
#include "hypervisor/definition/original_stamp.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/image.h"
#include "storage/room.h"

#include <inttypes.h>
#include <sys/stat.h>

/* Every QEMU locks some bytes of its images, also of backing files. */
int path_locked(const char *path, int flags)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
	int locked =
	    fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 ? lock.l_type != F_UNLCK : -errno;

	if (fd >= 0)
		close(fd);
	return locked;
}

static bool read_header(enum file_call call, const char *path, uint64_t *ret)
{
	struct stat st;
	int fd;

	if (stat(path, &st) != 0)
		return false;
	if (!S_ISREG(st.st_mode))
		return true;
	fd = image_open(path, &st);
	if (fd < 0)
		return false;
	if (call == FILE_SUBCLUSTERS)
		*ret = image_has_subclusters(fd);
	else
		image_size(fd, ret);
	close(fd);
	return true;
}

/* NFS before 4.2 tells of no holes, so QEMU copies them as data. */
static bool hides_holes(const char *path, const struct stat *st)
{
	_cleanup_close_ int fd =
	    S_ISREG(st->st_mode) ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;

	return fd >= 0 && lseek(fd, 0, SEEK_HOLE) == st->st_size;
}

/* Opening makes an NFS client ask the server. */
static bool use_date(enum file_call call, const char *path, uint64_t *ret)
{
	static const struct timespec none[2] = {{.tv_nsec = UTIME_OMIT}, {0}};
	_cleanup_close_ int fd = -1;
	struct stat st;

	if (stat(path, &st) != 0)
		return false;
	if (!S_ISREG(st.st_mode))
		return true;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0 || fstat(fd, &st) != 0)
		return false;
	*ret = original_written_ns(&st);
	return call == FILE_DATE || (futimens(fd, none) == 0 && fsync(fd) == 0);
}

/* False: errno. */
static bool make_call(enum file_call call, const char *path, uint64_t *ret)
{
	struct space space;
	struct stat st;

	switch (call) {
	case FILE_LINK_MODE:
	case FILE_MODE:
		if ((call == FILE_MODE ? stat(path, &st) : lstat(path, &st)) != 0)
			return false;
		*ret = st.st_mode;
		return true;
	case FILE_DEVICE:
		if (stat(path, &st) != 0)
			return false;
		*ret = st.st_dev;
		return true;
	case FILE_DATE:
	case FILE_UNDATE:
		return use_date(call, path, ret);
	case FILE_LOCKED:
		*ret = path_locked(path, O_NONBLOCK) > 0;
		return true;
	case FILE_FREE_BYTES:
		if (!path_space(path, &space))
			return false;
		*ret = space.free_bytes + space.trash_bytes;
		return true;
	case FILE_USED_BYTES:
	case FILE_COPIED_BYTES:
		if (stat(path, &st) != 0)
			return false;
		*ret = call == FILE_COPIED_BYTES && hides_holes(path, &st)
			   ? (uint64_t)st.st_size
			   : (uint64_t)st.st_blocks * 512;
		return true;
	case FILE_DISK_BYTES:
	case FILE_SUBCLUSTERS:
		return read_header(call, path, ret);
	case FILE_UNCACHE:
		uncache_path(path);
		return true;
	case FILE_DELETE:
		return (slow_unlink(path, progress_mark) == 0 || errno == ENOENT) &&
		       sync_folder_of(path);
	case FILE_SYNC:
		return sync_path(path) && sync_folder_of(path);
	}
	return false;
}

int call_on_file(const char *word, const char *path)
{
#define X(NAME, word, seconds) word,
	static const char *const words[] = {FILE_CALLS(X)};
#undef X

	for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
		uint64_t value = 0;
		int error;

		if (strcmp(words[i], word) != 0)
			continue;
		error = make_call((enum file_call)i, path, &value) ? 0 : errno;
		printf("%d %" PRIu64 "\n", error, value);
		return 0;
	}
	return 2;
}
