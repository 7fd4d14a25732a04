/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs of storage/resume.h for files. */
#include "storage/verbs.h"

#include "base/clock.h"
#include "base/file.h"
#include "storage/folder/files.h"
#include "storage/qemu_img.h"

#define LOCK_POLL_US 100000

/* Only an open() makes NFS ask its server for the length. */
static struct volume_stamp stamp_of(const char *path)
{
	_cleanup_close_ int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct volume_stamp f = {0};
	struct stat st;

	if (fd < 0 && errno == ENOENT)
		return f;
	if (fd < 0 || fstat(fd, &st) != 0)
		fail_errno("read", path);
	snprintf(f.identity, sizeof(f.identity), "%ju", (uintmax_t)st.st_ino);
	f.length = (uint64_t)st.st_size;
	return f;
}

static bool is_locked(const char *path)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	_cleanup_close_ int fd = file_open(path);

	return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

static bool take_over(struct volume v, uint64_t patience_s, void (*beat)(void))
{
	uint64_t end_us = mono_us() + patience_s * HV_US_PER_S;
	_cleanup_free_ char *why = NULL;
	struct disk_image image;

	for (; is_locked(v.name); usleep(LOCK_POLL_US)) {
		if (mono_us() > end_us)
			return false;
		beat();
	}
	uncache_path(v.name);
	return qemu_img_info(v.name, v.format, &image, &why) != HV_IO;
}

static uint64_t used_bytes(const char *path, const struct volume_stamp *stamp)
{
	return stamp->length;
}

static char *note_name(const char *path, const char *word)
{
	return hv_xasprintf("%s.%s", path, word);
}

static void note_begin(const char *note)
{
	file_put(note, "", 0, NULL);
}

static bool note_has_text(const char *note)
{
	return stamp_of(note).length;
}

static void note_delete(const char *note)
{
	if (!file_exists(note))
		return;
	file_delete(note, DELETE_SCRATCH);
	if (!sync_folder_of(note))
		fail_errno("delete", note);
}

const struct resume_verbs folder_resume = {
    .stamp = stamp_of,
    .take_over = take_over,
    .used_bytes = used_bytes,
    .note_name = note_name,
    .note_begin = note_begin,
    .note_has_text = note_has_text,
    .note_outdate = note_delete, /* the next file may get the same inode */
    .note_delete = note_delete,
};
