/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/util.h"

#include "base/file.h"
#include "base/progress_mark.h"
#include "base/slow_unlink.h"
#include "base/text.h"
#include "proto/storage_kind.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define RESERVE_BYTES (UINT64_C(512) << 20)

static const char *watched_folder;
static uint64_t reserve;
static size_t part_index, part_count = 1, piece_index, piece_count = 1;

void progress_part(size_t index, size_t count)
{
	part_index = index;
	part_count = count;
}

void progress_halve(void)
{
	progress_part(2 * part_index, 2 * part_count);
}

void progress_next_half(void)
{
	if (part_index + 1 < part_count)
		part_index++;
}

void progress_piece(size_t index, size_t count)
{
	piece_index = index;
	piece_count = count;
}

static uint64_t room_in(const char *folder)
{
	struct statvfs fs;

	return statvfs(folder, &fs) == 0 && fs.f_blocks ? (uint64_t)fs.f_bavail * fs.f_frsize
							: UINT64_MAX;
}

void progress_keep_room(const char *folder)
{
	uint64_t half = room_in(folder) / 2;

	watched_folder = folder;
	reserve = half < RESERVE_BYTES ? half : RESERVE_BYTES;
}

static unsigned shown;

void progress_mute(void)
{
	shown = UINT_MAX;
}

static void mark_unless_muted(void)
{
	if (shown != UINT_MAX)
		progress_mark();
}

void progress(uint64_t done, uint64_t total)
{
	static uint64_t former;
	uint64_t of_part =
	    (piece_index * 100 + (done < total ? done * 100 / total : 100)) / piece_count;
	unsigned percent = (unsigned)((part_index * 100 + of_part) / part_count);

	if (watched_folder && room_in(watched_folder) < reserve)
		fail(HV_IO,
		     "%s has no room for the VM's files on their way to Ceph: name a larger folder "
		     "with --folder",
		     watched_folder);
	if (done != former)
		mark_unless_muted();
	former = done;
	if (percent > shown) {
		shown = percent;
		dprintf(STDOUT_FILENO, "(%u/100%%)\r", percent);
	}
}

void progress_pass_on(struct program *p)
{
	static uint64_t passed_us;
	uint64_t at_us = program_progress_us(p);

	if (at_us != passed_us)
		mark_unless_muted();
	passed_us = at_us;
	progress(program_permille(p), 1000);
}

void await_program(struct program *p)
{
	while (!program_wait(p, 200))
		progress_pass_on(p);
}

void finish_program(struct program *p, const char *path)
{
	await_program(p);
	if (program_error(p))
		fail(HV_IO, "cannot make %s: %s", path, program_error(p));
	program_free(p);
}

char *path_folder(const char *path)
{
	const char *slash = strrchr(path, '/');

	if (*path != '/' && !(slash && storage_kind_at(path) == STORAGE_KIND_RBD))
		fail(HV_BAD_INPUT, "'%s' is not an absolute path", path);
	return hv_xstrndup(path, slash > path ? (size_t)(slash - path) : 1);
}

bool path_has_suffix(const char *path, const char *suffix)
{
	return strlen(path) >= strlen(suffix) &&
	       strcasecmp(path + strlen(path) - strlen(suffix), suffix) == 0;
}

char *random_hex(size_t digits)
{
	char *text = hv_xcalloc(digits + 1, 1);
	ssize_t got = getrandom(text, digits, 0);

	hv_assert(got == (ssize_t)digits);
	for (size_t i = 0; i < digits; i++)
		text[i] = "0123456789abcdef"[text[i] & 15];
	return text;
}

/* RFC 4122, version 4. */
char *random_uuid(void)
{
	_cleanup_free_ char *x = random_hex(30);

	return hv_xasprintf("%.8s-%.4s-4%.3s-a%.3s-%.12s", x, x + 8, x + 12, x + 15, x + 18);
}

/* Locally administered. The 24 bits after QEMU's 52:54:00 would collide among thousands of VMs. */
char *random_mac(void)
{
	_cleanup_free_ char *x = random_hex(10);

	return hv_xasprintf("52:%.2s:%.2s:%.2s:%.2s:%.2s", x, x + 2, x + 4, x + 6, x + 8);
}

char *hash_finish(const struct nettle_hash *hash, void *context)
{
	uint8_t digest[SHA512_DIGEST_SIZE];

	hv_assert(hash->digest_size <= sizeof(digest));
	hash->digest(context, hash->digest_size, digest);
	return hex_of(digest, hash->digest_size);
}

char *sum_finish(struct sha256_ctx *sum)
{
	return hash_finish(&nettle_sha256, sum);
}

char *sum_of_text(const char *text)
{
	struct sha256_ctx sum;

	sha256_init(&sum);
	sha256_update(&sum, strlen(text), (const uint8_t *)text);
	return sum_finish(&sum);
}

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

void folder_clear(const char *folder)
{
	DIR *dir = opendir(folder);

	if (!dir)
		fail_errno("read", folder);
	for (struct dirent *entry; (entry = readdir(dir));)
		unlinkat(dirfd(dir), entry->d_name, 0);
	closedir(dir);
}

void file_copy(const char *from, const char *to)
{
	int in = file_open(from), out = file_create(to);
	char chunk[65536];
	ssize_t n;

	while ((n = read(in, chunk, sizeof(chunk))) > 0)
		file_write(out, to, chunk, (size_t)n);
	if (n < 0)
		fail_errno("read", from);
	close(in);
	file_finish(out, to);
}

void file_delete(const char *path)
{
	if (slow_unlink(path, mark_unless_muted) != 0 && errno != ENOENT)
		fail_errno("delete", path);
}

void path_sync(const char *path)
{
	if (!sync_path(path))
		fail_errno("write", path);
}

Hv__NewFile *files_add(Hv__VmFiles *files, Hv__NewFile__Kind kind, const char *name,
		       const char *source)
{
	Hv__NewFile *file = MESSAGE_NEW(new_file);

	if (files->n_files == FILES_MAX)
		fail(HV_LIMIT, "the VM has more than %d disks", FILES_MAX);
	for (size_t i = 0; i < files->n_files; i++)
		if (strcmp(files->files[i]->name, name) == 0)
			fail(HV_BAD_XML, "two devices of the VM would use the file %s", name);
	file->kind = kind;
	file->name = hv_xstrdup(name);
	file->source = hv_xstrdup(source);
	MESSAGE_APPEND(files, files, file);
	return file;
}

size_t files_count(const Hv__VmFiles *files, Hv__NewFile__Kind kind)
{
	size_t count = 0;

	for (size_t i = 0; i < files->n_files; i++)
		count += files->files[i]->kind == kind;
	return count;
}
