/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * folder.c - a target that is a folder, on a local disk or on a share.
 *
 * The first call opens the location, and all calls work below that descriptor. So the empty mount
 * point of a share that is unmounted later is never taken for it. The location is never made here.
 * Functions that return an int give a negative errno for a failure.
 */
#include <dirent.h>

#include "base/file.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/target/target.h"
#include "base/text.h"
#include "storage/room.h"

/* No valid name has a '_'. */
#define TEMPORARY "put_"
/* A repository has three levels. The limit ends a circle of symbolic links. */
#define DEPTH_MAX 16
#define DIRECT_MIN (1U << 20)
#define HUGE_PAGE (2U << 20)

struct folder {
	struct target target;
	char *location;
	atomic_int root; /* the location; -1: not opened yet */
};

static const char *location_of(const struct target *t)
{
	return ((const struct folder *)t)->location;
}

static const char *next_step(int error)
{
	switch (error) {
	case ENOSPC:
		return "; free some space there, or keep fewer backups";
	case EDQUOT:
		return "; raise the quota, or keep fewer backups";
	case EROFS:
		return "; mount or export it for writing";
	case ESTALE:
		return "; mount the share again on this host";
	case EACCES:
	case EPERM:
		return "; check the folder's owner and mode, and whether the share squashes root";
	case ENOLINK:
		return "; a symbolic link there leads nowhere";
	case EIO:
		return "; check the disk or the share, and the kernel's log";
	default:
		return "";
	}
}

static enum hv_rc failed(const struct target *t, const char *verb, const char *name, int r,
			 char **ret_why)
{
	*ret_why = hv_xasprintf("cannot %s %s/%s: %s%s", verb, location_of(t), name, strerror(-r),
				next_step(-r));
	if (r == -ENOSPC || r == -EDQUOT)
		return HV_NO_CAPACITY;
	return r == -EIO ? HV_IO : HV_FAILED;
}

/* Lends the location's descriptor. `name` may be NULL. */
static enum hv_rc begin(struct target *t, const char *name, int *ret_root, char **ret_why)
{
	struct folder *f = (struct folder *)t;

	if (name && !target_name_valid(name)) {
		*ret_why = hv_xasprintf("'%s' is not a valid name in a backup target", name);
		return HV_BAD_INPUT;
	}
	if (f->root < 0) {
		int fd = open(f->location, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		int error = errno, none = -1;

		if (fd < 0) {
			*ret_why = hv_xasprintf(
			    "cannot open the folder %s: %s%s", f->location, strerror(error),
			    error == ENOENT ? "; mount its disk or share on this host"
					    : next_step(error));
			return HV_FAILED;
		}
		if (!atomic_compare_exchange_strong(&f->root, &none, fd))
			close(fd);
	}
	*ret_root = f->root;
	return HV_OK;
}

/* A missing file proves nothing if the location was removed or unmounted. */
static enum hv_rc still_there(const struct target *t, int root, char **ret_why)
{
	struct stat opened, now;

	if (fstat(root, &opened) == 0 && stat(location_of(t), &now) == 0 &&
	    opened.st_dev == now.st_dev && opened.st_ino == now.st_ino)
		return HV_OK;
	*ret_why = hv_xasprintf("the folder %s has gone; mount its disk or share on this host",
				location_of(t));
	return HV_FAILED;
}

/* Follows links. One that leads nowhere gives -ENOLINK, since its disk may only be unmounted. */
static int look_at(int dir, const char *entry, struct stat *ret)
{
	if (fstatat(dir, entry, ret, 0) == 0)
		return 0;
	if (errno != ENOENT)
		return -errno;
	bool is_link = fstatat(dir, entry, ret, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(ret->st_mode);
	return is_link ? -ENOLINK : -ENOENT;
}

static int open_entry(int dir, const char *entry)
{
	struct stat st;
	int fd = openat(dir, entry, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0 || errno != ENOENT)
		return fd >= 0 ? fd : -errno;
	return look_at(dir, entry, &st) == -ENOLINK ? -ENOLINK : -ENOENT;
}

/* SMB and some FUSE file systems cannot sync a folder. */
static int sync_folder(int dir)
{
	return fsync(dir) == 0 || errno == EINVAL || errno == ENOTSUP ? 0 : -errno;
}

/* Syncs the parent also of a folder that exists: its maker may not have synced it yet. */
static int make_entry(int dir, const char *entry)
{
	int fd = open_entry(dir, entry);

	if (fd == -ENOENT)
		fd = mkdirat(dir, entry, 0700) == 0 || errno == EEXIST ? open_entry(dir, entry)
								       : -errno;
	int r = fd < 0 ? fd : sync_folder(dir);
	if (r < 0)
		closep(&fd);
	return r < 0 ? r : fd;
}

/*
 * Opens the folder that the first `len` characters of `path` name. Opening each folder on the way
 * makes an NFS client ask its server, and so see what another host has just written.
 */
static int open_below(int root, const char *path, size_t len, int (*step)(int, const char *))
{
	_cleanup_free_ char *copy = hv_xstrndup(path, len);
	char *rest = NULL;
	int dir = open_entry(root, ".");

	for (char *entry = strtok_r(copy, "/", &rest); entry && dir >= 0;
	     entry = strtok_r(NULL, "/", &rest)) {
		int next = step(dir, entry);
		close(dir);
		dir = next;
	}
	return dir;
}

static int open_parent(int root, const char *name, int (*step)(int, const char *))
{
	return open_below(root, name, (size_t)(path_base(name) - name), step);
}

void *bytes_for_direct_io(size_t len)
{
	bool huge = len % HUGE_PAGE == 0;
	void *memory = NULL;
	int error = posix_memalign(&memory, huge ? HUGE_PAGE : DIRECT_ALIGNMENT, len);

	hv_assert(error == 0);
	if (huge)
		(void)madvise(memory, len, MADV_HUGEPAGE);
	return memory;
}

/*
 * Writes the aligned part of a large file past the page cache, which halves the kernel's work.
 * Returns its length. After an error the ordinary write takes all, and finds the cause.
 */
static size_t write_direct(int fd, struct bytes data)
{
	if (data.len < DIRECT_MIN || (uintptr_t)data.data % DIRECT_ALIGNMENT ||
	    fcntl(fd, F_SETFL, O_DIRECT) < 0)
		return 0;
	ssize_t n = pwrite(fd, data.data, data.len - data.len % DIRECT_ALIGNMENT, 0);

	(void)fcntl(fd, F_SETFL, 0);
	return n > 0 ? (size_t)n : 0;
}

static int write_file(int dir, const char *entry, struct bytes data)
{
	int fd = openat(dir, entry, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int r = 0;

	if (fd < 0)
		return -errno;
	for (size_t done = write_direct(fd, data); r == 0 && done < data.len;) {
		ssize_t n = pwrite(fd, data.data + done, data.len - done, (off_t)done);
		if (n > 0)
			done += (size_t)n;
		else if (n == 0 || errno != EINTR)
			r = n == 0 ? -EIO : -errno;
	}
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	/* A backup must not push other files out of the page cache. */
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	if (close(fd) < 0 && r == 0)
		r = -errno;
	return r;
}

/* The temporary file is in tmp/ of the repository, where restic does not look. */
static int put_below(int root, const char *name, struct bytes data)
{
	_cleanup_free_ char *place = hv_xasprintf("%.*s/tmp", (int)strcspn(name, "/"), name);
	_cleanup_close_ int to = open_parent(root, name, make_entry);
	char temporary[32];
	uint64_t number;

	if (to < 0)
		return to;
	_cleanup_close_ int from =
	    open_below(root, place, strchr(name, '/') ? strlen(place) : 0, make_entry);
	if (from < 0)
		return from;
	if (getrandom(&number, sizeof(number), 0) < 0)
		return -errno;
	snprintf(temporary, sizeof(temporary), TEMPORARY "%016" PRIx64, number);
	int r = write_file(from, temporary, data);
	if (r == 0 && renameat(from, temporary, to, path_base(name)) < 0)
		r = -errno;
	if (r == 0)
		return sync_folder(to);
	(void)unlinkat(from, temporary, 0);
	return r;
}

static enum hv_rc folder_put(struct target *t, const char *name, struct bytes data, char **ret_why)
{
	int root = -1;
	enum hv_rc rc = begin(t, name, &root, ret_why);

	if (rc != HV_OK)
		return rc;
	int r = put_below(root, name, data);
	/* A sweep may have taken the temporary file. */
	if (r == -ENOENT || r == -ESTALE)
		r = put_below(root, name, data);
	rc = still_there(t, root, ret_why);
	return rc == HV_OK && r < 0 ? failed(t, "write", name, r, ret_why) : rc;
}

static int read_range(int fd, uint64_t offset, size_t len, struct bytes *ret)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return -errno;
	uint64_t rest = (uint64_t)st.st_size > offset ? (uint64_t)st.st_size - offset : 0;
	if (len > rest)
		len = (size_t)rest;
	_cleanup_free_ uint8_t *data = hv_xrealloc(NULL, len + 1, 1);
	for (size_t done = 0; done < len;) {
		ssize_t n = pread(fd, data + done, len - done, (off_t)(offset + done));
		if (n > 0)
			done += (size_t)n;
		else if (n == 0 || errno != EINTR)
			return n == 0 ? -EIO : -errno;
	}
	/* The next verification must read the disk, not the page cache. */
	if (len > 0)
		(void)posix_fadvise(fd, (off_t)offset, (off_t)len, POSIX_FADV_DONTNEED);
	ret->len = len;
	ret->data = steal_ptr(data);
	return 0;
}

static enum hv_rc folder_get(struct target *t, const char *name, uint64_t offset, size_t len,
			     struct bytes *ret, char **ret_why)
{
	int root = -1;
	enum hv_rc rc = begin(t, name, &root, ret_why);
	struct stat st = {0};

	if (rc != HV_OK)
		return rc;
	_cleanup_close_ int dir = open_parent(root, name, open_entry);
	int r = dir < 0 ? dir : look_at(dir, path_base(name), &st);
	if (r == 0 && !S_ISREG(st.st_mode)) {
		*ret_why =
		    hv_xasprintf("%s/%s is not a regular file; remove it", location_of(t), name);
		return HV_IO;
	}
	if (r == 0) {
		_cleanup_close_ int fd =
		    openat(dir, path_base(name), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
		r = fd < 0 ? -errno : read_range(fd, offset, len, ret);
	}
	if (r != -ENOENT)
		return r < 0 ? failed(t, "read", name, r, ret_why) : HV_OK;
	rc = still_there(t, root, ret_why);
	if (rc != HV_OK)
		return rc;
	*ret_why = hv_xasprintf("%s/%s does not exist", location_of(t), name);
	return HV_NOT_FOUND;
}

struct walk {
	enum { WALK_FILES, WALK_TOP, WALK_SWEEP, WALK_LEFTOVERS } purpose;
	target_found *found;
	void *user;
};

static int walk_folder(const struct walk *w, int parent, const char *entry, const char *path,
		       unsigned depth);

static int walk_entry(const struct walk *w, int dir, const char *entry, const char *prefix,
		      unsigned depth)
{
	struct stat st;

	if (strncmp(entry, TEMPORARY, strlen(TEMPORARY)) == 0) {
		if (w->purpose == WALK_SWEEP)
			(void)unlinkat(dir, entry, 0);
		else if (w->purpose == WALK_LEFTOVERS && look_at(dir, entry, &st) == 0)
			w->found(entry, (uint64_t)st.st_size, w->user);
		return 0;
	}
	if (w->purpose >= WALK_SWEEP || strcmp(entry, ".") == 0 || strcmp(entry, "..") == 0)
		return 0;
	int r = look_at(dir, entry, &st);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	_cleanup_free_ char *path = hv_xasprintf("%s%s%s", prefix, *prefix ? "/" : "", entry);
	if (w->purpose == WALK_TOP && S_ISDIR(st.st_mode))
		w->found(path, 0, w->user);
	else if (w->purpose == WALK_FILES && S_ISREG(st.st_mode))
		w->found(path, (uint64_t)st.st_size, w->user);
	else if (S_ISDIR(st.st_mode))
		return depth < DEPTH_MAX ? walk_folder(w, dir, entry, path, depth + 1) : -ELOOP;
	return 0;
}

static int walk_folder(const struct walk *w, int parent, const char *entry, const char *path,
		       unsigned depth)
{
	int fd = open_entry(parent, entry);
	int r = 0;

	if (fd < 0)
		return fd;
	DIR *dir = fdopendir(fd);
	if (!dir) {
		r = -errno;
		close(fd);
		return r;
	}
	while (r == 0) {
		errno = 0;
		const struct dirent *next = readdir(dir);
		if (!next) {
			r = -errno;
			break;
		}
		r = walk_entry(w, fd, next->d_name, path, depth);
	}
	closedir(dir);
	return r;
}

static enum hv_rc walk(struct target *t, const char *folder, const struct walk *w, char **ret_why)
{
	int root = -1;
	enum hv_rc rc = begin(t, *folder ? folder : NULL, &root, ret_why);

	if (rc != HV_OK)
		return rc;
	_cleanup_close_ int dir = open_below(root, folder, strlen(folder), open_entry);
	int r = dir >= 0 ? walk_folder(w, dir, ".", "", 0) : dir == -ENOENT ? 0 : dir;
	return r < 0 ? failed(t, "list", folder, r, ret_why) : still_there(t, root, ret_why);
}

static enum hv_rc folder_list(struct target *t, const char *folder, target_found *found, void *user,
			      char **ret_why)
{
	return walk(t, folder, &(struct walk){WALK_FILES, found, user}, ret_why);
}

static enum hv_rc folder_list_top(struct target *t, target_found *found, void *user, char **ret_why)
{
	return walk(t, "", &(struct walk){WALK_TOP, found, user}, ret_why);
}

static void walk_temporaries(struct target *t, const char *folder, const struct walk *w)
{
	_cleanup_free_ char *place = hv_xasprintf("%.*s/tmp", (int)strcspn(folder, "/"), folder);
	_cleanup_free_ char *why = NULL;

	(void)walk(t, *folder ? place : "", w, &why);
}

static void folder_sweep(struct target *t, const char *folder)
{
	walk_temporaries(t, folder, &(struct walk){.purpose = WALK_SWEEP});
}

static void add_size(const char *name, uint64_t size, void *user)
{
	*(uint64_t *)user += size;
}

static uint64_t folder_leftover_bytes(struct target *t, const char *folder)
{
	uint64_t bytes = 0;

	walk_temporaries(t, folder, &(struct walk){WALK_LEFTOVERS, add_size, &bytes});
	return bytes;
}

static enum hv_rc folder_remove(struct target *t, const char *name, char **ret_why)
{
	int root = -1;
	enum hv_rc rc = begin(t, name, &root, ret_why);

	if (rc != HV_OK)
		return rc;
	_cleanup_close_ int dir = open_parent(root, name, open_entry);
	int r = dir;
	/* A file that is missing may have been removed by a call that did not get to its sync. */
	if (dir >= 0)
		r = unlinkat(dir, path_base(name), 0) == 0 || errno == ENOENT ? sync_folder(dir)
									      : -errno;
	if (r < 0 && r != -ENOENT)
		return failed(t, "remove", name, r, ret_why);
	return still_there(t, root, ret_why);
}

static uint64_t folder_free_bytes(struct target *t)
{
	struct space space;

	path_space(location_of(t), &space);
	return space.free_bytes;
}

static uint64_t folder_size_bytes(struct target *t)
{
	struct space space;

	path_space(location_of(t), &space);
	return space.bytes;
}

/* Guests of any host may have their disks on this file system, and no host can tell. */
static char *folder_lacks_room(struct target *t, uint64_t bytes)
{
	_cleanup_free_ char *lack = path_lacks_room(location_of(t), bytes, ROOM_SCRATCH);

	return lack ? hv_xasprintf("%s, or keep fewer backups", lack) : NULL;
}

static void folder_close(struct target *t)
{
	struct folder *f = (struct folder *)t;

	if (f->root >= 0)
		close(f->root);
	free(f->location);
	free(f);
}

static const struct target_kind folder_kind = {
    .lanes = 4, /* more would only make a disk seek */
    .put = folder_put,
    .get = folder_get,
    .list = folder_list,
    .list_top = folder_list_top,
    .remove = folder_remove,
    .free_bytes = folder_free_bytes,
    .size_bytes = folder_size_bytes,
    .lacks_room = folder_lacks_room,
    .sweep = folder_sweep,
    .leftover_bytes = folder_leftover_bytes,
    .close = folder_close,
};

enum hv_rc target_open_folder(const Hv__BackupTarget *config, struct target **ret, char **ret_why)
{
	size_t len = strlen(config->location);

	while (len > 0 && config->location[len - 1] == '/')
		len--;
	if (len == 0 || config->location[0] != '/') {
		*ret_why = hv_xasprintf("'%s' is no folder for backups; give an absolute path, "
					"such as /srv/backup",
					config->location);
		return HV_BAD_INPUT;
	}
	struct folder *f = hv_xcalloc(1, sizeof(*f));
	*f = (struct folder){{.kind = &folder_kind}, hv_xstrndup(config->location, len), -1};
	*ret = &f->target;
	return HV_OK;
}
