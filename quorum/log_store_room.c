/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/log_store_room.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"
#include "base/size.h"
#include "storage/room.h"

#include <sqlite3.h>
#include <sys/param.h>

/* A small disk gives only a part of itself, to each file's reserve and to the warning. */
#define SMALL_PART 16
#define RESERVE_MAX (32 * HV_MIB)
#define LOW_MAX HV_GIB
#define LEAST_BYTES (HV_MIB / 16) /* with less, a disk is full */
/* Of the free room each reserve takes one part, and one is left. */
#define FREE_PARTS 3

static const char *const suffixes[] = {"", "-wal"};

struct store_room {
	sqlite3_vfs vfs; /* first: SQLite gives its address to open_file() */
	sqlite3_vfs *real;
	char name[40];
	const struct store_files *files;
	bool (*rest)(void *user);
	void *user;
	int fds[ARRAY_SIZE(suffixes)];
	uint64_t look_us;
	bool is_short;
};

/* ---- SQLite's files */

/* Lies behind the real VFS's part of an open file. */
struct patient_file {
	sqlite3_io_methods methods; /* first: the file points here */
	const sqlite3_io_methods *real;
	struct store_room *room;
};

bool store_room_wait(struct store_room *r)
{
	condition_set(CONDITION_LOG_DISK_FULL, "", r->files->dir);
	return r->rest(r->user);
}

static int write_file(sqlite3_file *file, const void *data, int len, sqlite3_int64 at)
{
	const struct patient_file *f = (const struct patient_file *)file->pMethods;
	int rc;

	do
		rc = f->real->xWrite(file, data, len, at);
	while (rc == SQLITE_FULL && store_room_wait(f->room));
	return rc;
}

/* Each checkpoint cuts the database to the size that it has, which would free the reserve. */
static int truncate_file(sqlite3_file *file, sqlite3_int64 size)
{
	const struct patient_file *f = (const struct patient_file *)file->pMethods;
	sqlite3_int64 has = -1;

	if (f->real->xFileSize(file, &has) == SQLITE_OK && has == size)
		return SQLITE_OK;
	return f->real->xTruncate(file, size);
}

static int open_file(sqlite3_vfs *vfs, const char *name, sqlite3_file *file, int flags,
		     int *ret_flags)
{
	struct store_room *r = (struct store_room *)vfs;
	struct patient_file *f = (struct patient_file *)((char *)file + r->real->szOsFile);
	int rc = r->real->xOpen(r->real, name, file, flags, ret_flags);

	if (rc != SQLITE_OK)
		return rc;
	*f = (struct patient_file){.methods = *file->pMethods, .real = file->pMethods, .room = r};
	f->methods.xWrite = write_file;
	f->methods.xTruncate = truncate_file;
	file->pMethods = &f->methods;
	return SQLITE_OK;
}

const char *store_room_vfs(const struct store_room *r)
{
	return r->name;
}

/* ---- the reserve */

/* Takes `bytes` when half of them are used. They must be free: ext4 keeps what a failed call got. */
static void reserve(struct store_room *r, size_t file, off_t bytes)
{
	_cleanup_free_ char *path = hv_xasprintf("%s%s", r->files->db_path, suffixes[file]);
	struct stat st;

	if (r->fds[file] < 0)
		r->fds[file] = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
	if (r->fds[file] < 0 || fstat(r->fds[file], &st) < 0)
		return;
	if (bytes >= (off_t)LEAST_BYTES && st.st_blocks * S_BLKSIZE < st.st_size + bytes / 2)
		(void)fallocate(r->fds[file], FALLOC_FL_KEEP_SIZE, st.st_size, bytes);
}

static bool release(const struct store_files *files, const char *suffix)
{
	_cleanup_free_ char *path = hv_xasprintf("%s%s", files->db_path, suffix);
	struct stat st;

	return lstat(path, &st) == 0 && S_ISREG(st.st_mode) && truncate(path, st.st_size) == 0;
}

static bool is_full(struct space s)
{
	return s.bytes && s.free_bytes < LEAST_BYTES;
}

bool store_room_look(struct store_room *r)
{
	const char *dir = r->files->dir;
	struct space s;
	uint64_t low, part;

	if (mono_us() < r->look_us)
		return r->is_short;
	r->look_us = mono_us() + STORE_ROOM_LOOK_US;
	(void)path_space(dir, &s);
	low = MIN(s.bytes / SMALL_PART, LOW_MAX);
	/* On a full disk a released reserve is among the blocks that only root gets. */
	part = path_usable_bytes(dir) / FREE_PARTS;
	part = MIN(part, RESERVE_MAX);
	for (size_t i = 0; i < ARRAY_SIZE(r->fds); i++)
		reserve(r, i, (off_t)MIN(low, part));
	r->is_short = s.free_bytes < low;
	condition_set(CONDITION_LOG_DISK_FULL, "", is_full(s) ? dir : NULL);
	condition_set(CONDITION_LOG_DISK_LOW, "", r->is_short && !is_full(s) ? dir : NULL);
	return r->is_short;
}

/* A start makes new files. On a full disk they get the reserve of the process before. */
static bool release_for_start(const struct store_files *files)
{
	struct space s;

	return path_space(files->dir, &s) && is_full(s) && release(files, "");
}

/* ---- life cycle */

struct store_room *store_room_new(const struct store_files *files, bool (*rest)(void *user),
				  void *user)
{
	struct store_room *r = hv_xcalloc(1, sizeof(*r));

	*r = (struct store_room){.real = sqlite3_vfs_find(NULL),
				 .files = files,
				 .rest = rest,
				 .user = user,
				 .fds = {-1, -1}};
	hv_assert(r->real && (size_t)r->real->szOsFile % _Alignof(struct patient_file) == 0);
	snprintf(r->name, sizeof(r->name), "log-%d", files->dir_fd);
	r->vfs = *r->real;
	r->vfs.zName = r->name;
	r->vfs.szOsFile += (int)sizeof(struct patient_file);
	r->vfs.xOpen = open_file;
	sqlite3_vfs_register(&r->vfs, 0);
	/* A released reserve is renewed at once. A store that is only read needs no reserve. */
	r->look_us = release_for_start(files) ? 0 : mono_us() + STORE_ROOM_LOOK_US;
	return r;
}

static void close_files(struct store_room *r)
{
	for (size_t i = 0; i < ARRAY_SIZE(r->fds); i++) {
		closep(&r->fds[i]);
		r->fds[i] = -1;
	}
}

void store_room_release(struct store_room *r)
{
	close_files(r);
	for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++)
		(void)release(r->files, suffixes[i]);
}

void store_room_free(struct store_room *r)
{
	if (!r)
		return;
	close_files(r);
	sqlite3_vfs_unregister(&r->vfs);
	free(r);
}
