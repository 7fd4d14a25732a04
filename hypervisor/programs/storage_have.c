/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage-probe --faults: can a VM's start use a path, and the files that its image names? */
#include "hypervisor/programs/storage_probe.h"

#include "base/file.h"
#include "base/text.h"
#include "hypervisor/definition/original_stamp.h"
#include "hypervisor/storage/file_use.h"
#include "hypervisor/storage/image.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "storage/guest_path.h"
#include "storage/lvm/call.h"
#include "storage/lvm/luns.h"

#include <fcntl.h>
#include <unistd.h>

#define CHAIN_MAX 200 /* libvirt's own limit */
#define SEEN_TWICE UINT64_C(1)
#define NO_HEADER "is no qcow2 image: its header is gone, or it has another format"

struct use {
	const struct qemu_user *user; /* NULL: QEMU does not open the path */
	bool writes, image, chain, qcow2;
	uint32_t *codes;
};

/* A path that root may not look at (NFS with root_squash) may still be open to QEMU's `user`. */
static int path_error(const struct qemu_user *user, const char *path)
{
	int error = path_access_error(path, F_OK);

	if (error == EACCES && qemu_user_become(user)) {
		error = path_access_error(path, F_OK);
		qemu_user_leave();
	}
	return error == EACCES ? 0 : error;
}

static char *error_words(int error)
{
	return error == ENOENT ? hv_xstrdup(PHRASE_MISSING)
			       : hv_xasprintf("cannot be used: %s", strerror(error));
}

char *path_missing(const char *path)
{
	int error = path_error(NULL, path);

	return error ? error_words(error) : NULL;
}

static char *lack_file(const struct use *use, const char *path, bool writes)
{
	const struct qemu_user *user = use->user;
	int error = path_error(user, path);
	char *obstacle;

	if (error == ENOENT)
		*use->codes |= CODE_MISSING | (user && use->writes ? CODE_NO_DISK : 0);
	obstacle = error ? error_words(error) : lun_guest_obstacle(path);
	if (!obstacle && writes && lun_is_write_protected(path))
		obstacle = hv_xstrdup("is on a LUN that is write-protected for this host");
	return obstacle || !(user || writes) ? obstacle : file_rights_lack(user, path, writes);
}

static int open_image(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && (S_ISREG(st.st_mode) || S_ISBLK(st.st_mode))
		   ? image_open(path, &st)
		   : -1;
}

static struct image_links links_of(const struct qemu_user *user, const char *path)
{
	_cleanup_close_ int fd = open_image(path);

	if (fd < 0 && qemu_user_become(user)) {
		fd = open_image(path);
		qemu_user_leave();
	}
	if (fd < 0)
		return (struct image_links){0};
	return image_links_of(fd, path);
}

static char *lack_linked(const struct use *use, const char *relation, const char *path, bool writes)
{
	_cleanup_free_ char *how = path ? lack_file(use, path, writes) : NULL;

	return how ? hv_xasprintf("%s %.200s, which %s", relation, path, how) : NULL;
}

/* QEMU reads an image that it has marked as corrupt, but does not write to it. */
static char *lack_soundness(const struct use *use, const struct image_links *links,
			    const char *path, unsigned depth)
{
	if (links->no_header && depth)
		return hv_xasprintf("lies on %.200s, which " NO_HEADER, path);
	if (links->no_header)
		return hv_xstrdup(NO_HEADER);
	return links->corrupt && use->writes && !depth
		   ? hv_xstrdup("is marked as corrupt ('qemu-img check -r all' may repair it)")
		   : NULL;
}

/* The bytes of a raw base are a guest's, even if they look like a header. */
static char *lack_in_chain(const struct use *use, const char *top, bool *ret_alone)
{
	_cleanup_free_ char *path = hv_xstrdup(top);
	bool format_known = true, qcow2 = use->qcow2;

	for (unsigned depth = 0; depth <= CHAIN_MAX; depth++) {
		_cleanup_(image_links_done) struct image_links links = links_of(use->user, path);
		char *obstacle;

		*ret_alone =
		    !depth && links.was_read && !links.data_file && !(use->chain && links.base);
		if (!format_known && !links.base)
			return NULL;
		if (!format_known)
			return hv_xasprintf(
			    "lies on %.200s, whose format its overlay does not name "
			    "('qemu-img rebase -u -F' adds it)",
			    path);
		obstacle = qcow2 ? lack_soundness(use, &links, path, depth) : NULL;
		if (!obstacle)
			obstacle =
			    lack_linked(use, "has data in", links.data_file, use->writes && !depth);
		if (!obstacle && use->chain)
			obstacle = lack_linked(use, "lies on", links.base, false);
		if (obstacle || !use->chain || !links.base || strcmp(links.base_format, "raw") == 0)
			return obstacle;
		format_known = *links.base_format;
		qcow2 = strcmp(links.base_format, "qcow2") == 0;
		free(path);
		path = steal_ptr(links.base);
	}
	return hv_xstrdup("has a chain of bases that is a loop, or too long");
}

/*
 * A file's state is an even number that changes with its data and its rights. 0: there is none, as where dates lag behind writes.
 * `flags` are for statx().
 */
static uint64_t state_of(const char *path, int flags, struct statx *ret)
{
	const unsigned wanted = STATX_TYPE | STATX_MODE | STATX_UID | STATX_GID | STATX_INO |
				STATX_SIZE | STATX_MTIME | STATX_CTIME;
	uint64_t state = 0;

	if (guest_date_lag_s(path) ||
	    statx(AT_FDCWD, path, flags, wanted | STATX_MNT_ID, ret) != 0 ||
	    (ret->stx_mask & wanted) != wanted || !S_ISREG(ret->stx_mode))
		return 0;
	const uint64_t facts[] = {ret->stx_dev_major,
				  ret->stx_dev_minor,
				  ret->stx_ino,
				  ret->stx_size,
				  (uint64_t)ret->stx_mtime.tv_sec,
				  ret->stx_mtime.tv_nsec,
				  (uint64_t)ret->stx_ctime.tv_sec,
				  ret->stx_ctime.tv_nsec};

	for (size_t i = 0; i < ARRAY_SIZE(facts); i++)
		state = (state ^ state >> 32 ^ facts[i]) * UINT64_C(0x9e3779b97f4a7c15);
	return state & ~SEEN_TWICE;
}

/*
 * A sound header that names no other file is read once more in the same state, since a second write may have kept the
 * file's time. From then on the storage is only asked, past its client's cache, whether the state has changed.
 */
static char *lack_in_image(const struct use *use, const char *path, uint64_t before,
			   uint64_t *ret_seen, struct statx *ret_st)
{
	const uint64_t state =
	    state_of(path, before & SEEN_TWICE ? AT_STATX_FORCE_SYNC : 0, ret_st);
	const bool unchanged = state && state == (before & ~SEEN_TWICE);
	bool alone = true;
	char *obstacle = unchanged && before & SEEN_TWICE ? NULL : lack_in_chain(use, path, &alone);

	*ret_seen = obstacle || !alone ? 0 : state | (unchanged ? SEEN_TWICE : 0);
	return obstacle;
}

/* `stamp` is as after USE_STAMP. */
static bool has_changed(const char *path, const char *stamp)
{
	char *rest;
	uint64_t bytes = strtoull(stamp, &rest, 10);
	uint64_t written_ns = *rest == ':' ? strtoull(rest + 1, NULL, 10) : 0;
	int fd = open_image(path);
	struct stat st;
	bool changed =
	    fd >= 0 && fstat(fd, &st) == 0 && !original_has_stamp(&st, bytes, written_ns);

	if (fd >= 0)
		close(fd);
	return changed;
}

/* A second name is that of a migration's link to the replica, whose keeper has it open. */
static char *lack_vacancy(const char *path)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	_cleanup_close_ int fd = open_image(path);
	struct stat st;

	return fd >= 0 && fstat(fd, &st) == 0 && st.st_nlink == 1 &&
		       fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK
		   ? hv_xstrdup(
			 "is in the replica's way, and in use: stop its guest, and move it away")
		   : NULL;
}

static bool has_letter(const char *use, const char *letter)
{
	return memchr(use, *letter, strcspn(use, USE_AS));
}

static void leave_user(struct path_user *known)
{
	if (known->is_user)
		qemu_user_leave();
	known->is_user = false;
}

void path_user_done(struct path_user *known)
{
	leave_user(known);
	while (known->n_passed)
		free(known->passed[--known->n_passed]);
	free(known->passed);
}

static struct qemu_user user_of(struct path_user *known, const char *letters)
{
	const char *as = strstr(letters, USE_AS), *label = as ? as + 1 : "";

	if (!known->label || strcmp(known->label, label) != 0) {
		leave_user(known);
		qemu_user_read(known->root, label, &known->user);
	}
	known->label = label;
	return known->user;
}

/* The key of a file's rights: its use, mount, owner and mode. Its folders are not part of it. */
static char *rights_of(const char *letters, const struct statx *st)
{
	return hv_xasprintf("%s %u:%u %llu %u:%u %o", letters, st->stx_dev_major, st->stx_dev_minor,
			    (unsigned long long)st->stx_mnt_id, st->stx_uid, st->stx_gid,
			    st->stx_mode);
}

/*
 * A sound image costs one request to its storage, if QEMU's user finds it unchanged, and one with the same rights on its mount has
 * passed the whole check in this process.
 */
static bool is_still_sound(struct path_user *known, const char *letters, const char *path,
			   uint64_t before)
{
	_cleanup_free_ char *rights = NULL;
	struct statx st;

	if (!(before & SEEN_TWICE) || !known->n_passed)
		return false;
	known->is_user = known->is_user || qemu_user_become(&known->user);
	if (state_of(path, AT_STATX_FORCE_SYNC, &st) != (before & ~SEEN_TWICE))
		return false;
	rights = rights_of(letters, &st);
	return texts_have(known->passed, known->n_passed, rights);
}

char *path_lack(struct path_user *known, const char *letters, const char *path, uint64_t *seen,
		uint32_t *ret_codes)
{
	struct qemu_user user = {0};
	const struct use use = {.user = has_letter(letters, USE_QEMU) ? &user : NULL,
				.writes = has_letter(letters, USE_WRITE),
				.image = has_letter(letters, USE_IMAGE),
				.chain = has_letter(letters, USE_CHAIN),
				.qcow2 = has_letter(letters, USE_QCOW2),
				.codes = ret_codes};
	_cleanup_free_ char *obstacle = NULL;
	const bool remembers = use.user && use.image && !has_letter(letters, USE_STAMP);
	const uint64_t before = *seen;
	struct statx st = {0};

	*ret_codes = 0;
	if (has_letter(letters, USE_VACANT)) {
		leave_user(known);
		return lack_vacancy(path);
	}
	if (use.user) {
		user = user_of(known, letters);
		user.gets_files &= !has_letter(letters, USE_OWNER);
	}
	if (remembers && is_still_sound(known, letters, path, before))
		return NULL;
	leave_user(known);
	*seen = 0;
	obstacle = lack_file(&use, path, use.writes);
	if (!obstacle && has_letter(letters, USE_STAMP) &&
	    has_changed(path, strstr(letters, USE_STAMP) + 1))
		*ret_codes |= CODE_CHANGED;
	if (!obstacle && use.image)
		obstacle = lack_in_image(&use, path, before, seen, &st);
	if (remembers && *seen & SEEN_TWICE)
		MESSAGE_APPEND(known, passed, rights_of(letters, &st));
	if (obstacle)
		*ret_codes |= CODE_UNUSABLE;
	if (!(*ret_codes & CODE_CHANGED))
		return steal_ptr(obstacle);
	return hv_xasprintf(PHRASE_CHANGED "%s%s", obstacle ? ", and " : "",
			    obstacle ? obstacle : "");
}
