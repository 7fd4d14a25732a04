/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The trash of a folder. TRASH_FOLDER has a folder ID for each part, and beside it an empty file
 * "ID.STATE.BYTES.SINCE". Only one host can rename that mark, and a full file system allows it.
 */
#include "storage/verbs.h"

#include "base/file.h"
#include "base/text.h"
#include "proto/message.h"
#include "storage/folder/files.h"
#include "storage/innermost.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

/* storage/room.c reads "kept", too. */
static const char *const states[] = {"", "prepared", "kept", "held", "gone"};

static char *file_of(const char *place, const char *id, const char *name)
{
	return hv_xasprintf("%s/" TRASH_FOLDER "/%s%s%s", place, id, *name ? "/" : "", name);
}

static char *mark_of(const Hv__TrashPart *part)
{
	return hv_xasprintf("%s/" TRASH_FOLDER "/%s.%s.%" PRIu64 ".%" PRIu64, part->place,
			    part->entry->id, states[part->state], part->bytes, part->since_ms);
}

static char *record_name(const Hv__TrashPart *part)
{
	return file_of(part->place, part->entry->id, "record");
}

static char *item_name(const char *id, const Hv__TrashItem *item, size_t number)
{
	_cleanup_free_ char *name = hv_xasprintf("%zu-%.200s", number, path_base(item->name));

	return file_of(item->place, id, name);
}

/* A rename crosses neither a bind mount nor a subvolume. */
static bool share_mount(const char *a, const char *b)
{
	struct statx x, y;

	return statx(AT_FDCWD, a, 0, STATX_MNT_ID, &x) == 0 &&
	       statx(AT_FDCWD, b, 0, STATX_MNT_ID, &y) == 0 && x.stx_mnt_id == y.stx_mnt_id &&
	       x.stx_dev_major == y.stx_dev_major && x.stx_dev_minor == y.stx_dev_minor;
}

static char *place_for(const char *path, char *const *places, size_t count)
{
	_cleanup_free_ char *folder = path_parent(path), *above = path_parent(folder);
	bool goes_up =
	    storage_is_vm_folder(folder) && (share_mount(folder, above) || !file_exists(folder));
	const char *home = goes_up ? above : folder;
	const char *storage = innermost_place(home, places, count, NULL);

	return hv_xstrdup(
	    storage && share_mount(storage, home) && access(storage, W_OK) == 0 ? storage : home);
}

static bool describe(Hv__TrashItem *item)
{
	struct stat st, own;

	if (!file_exists(item->name) || stat(item->name, &st) != 0 || lstat(item->name, &own) != 0)
		return false;
	item->file_bytes = item->disk_bytes = (uint64_t)st.st_size;
	item->used_bytes = (uint64_t)own.st_blocks * 512;
	if (S_ISREG(st.st_mode)) /* a device's date is that of the host's boot */
		item->written_ns =
		    (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec;
	return true;
}

/* NULL: the file is no mark. */
static Hv__TrashPart *read_part(const char *place, const char *mark)
{
	_cleanup_free_ char *words = hv_xstrdup(mark), *path = NULL;
	char *rest = words;
	const char *id = strsep(&rest, "."), *word = strsep(&rest, "."),
		   *bytes = strsep(&rest, ".");
	size_t state = ARRAY_SIZE(states) - 1;
	Hv__TrashPart *part;

	if (!rest || !trash_id_valid(id) || rest[strspn(rest, "0123456789")])
		return NULL;
	while (state && strcmp(states[state], word) != 0)
		state--;
	if (!state)
		return NULL;
	path = file_of(place, id, "part");
	part =
	    state == TRASH_STATE(GONE) ? NULL : trash_file_read(path, &hv__trash_part__descriptor);
	if (!part)
		part = MESSAGE_NEW(trash_part);
	if (!part->entry)
		part->entry = MESSAGE_NEW(trash_entry);
	message_set(&part->entry->id, id);
	part->state = (Hv__TrashPart__State)state;
	part->bytes = strtoull(bytes, NULL, 10);
	part->since_ms = strtoull(rest, NULL, 10);
	return part;
}

static Hv__TrashParts *list(const char *place, const char *id)
{
	_cleanup_free_ char *folder = path_join(place, TRASH_FOLDER);
	_cleanup_closedir_ DIR *dir = opendir(folder);
	Hv__TrashParts *all;

	if (!dir && errno != ENOENT && errno != ENOTDIR)
		fail_errno("read", folder);
	all = MESSAGE_NEW(trash_parts);
	for (const struct dirent *e; errno = 0, dir && (e = readdir(dir));) {
		Hv__TrashPart *part =
		    !id || text_starts(e->d_name, id) ? read_part(place, e->d_name) : NULL;

		if (part)
			MESSAGE_APPEND(all, parts, part);
	}
	if (errno)
		fail_errno("read", folder);
	return all;
}

/* BYTES is no part of the state: on a LUN the caller has a size that was measured anew. */
static char *present_mark_of(const Hv__TrashPart *part)
{
	_cleanup_free_ char *path = mark_of(part);
	_cleanup_message_ Hv__TrashParts *all =
	    file_exists(path) ? NULL : list(part->place, part->entry->id);
	Hv__TrashPart noted = *part;

	for (size_t i = 0; all && i < all->n_parts; i++)
		if (all->parts[i]->state == part->state &&
		    all->parts[i]->since_ms == part->since_ms)
			noted.bytes = all->parts[i]->bytes;
	return mark_of(&noted);
}

static bool mark(const Hv__TrashPart *before, const Hv__TrashPart *after)
{
	_cleanup_free_ char *from = present_mark_of(before), *to = mark_of(after);

	if (file_rename(from, to, 0))
		return true;
	if (errno != ENOENT)
		fail_errno("rename", from);
	return false;
}

static void make_folder(const char *path, mode_t mode)
{
	if ((mkdir(path, mode) != 0 && errno != EEXIST) || !sync_folder_of(path))
		fail_errno("create", path);
}

/* The mark comes first, so that what a failure leaves expires. */
static void add(const Hv__TrashPart *part, const Hv__TrashRecord *record)
{
	_cleanup_message_ Hv__TrashPart *former = trash_find(part->place, part->entry->id);
	_cleanup_free_ char *top = path_join(part->place, TRASH_FOLDER), *path = mark_of(part);
	_cleanup_free_ char *folder = file_of(part->place, part->entry->id, "");
	_cleanup_free_ char *own = path_join(folder, "part"), *rest = record_name(part);

	make_folder(top, 0755);
	if (!former || !mark(former, part))
		file_finish(file_create(path), path);
	make_folder(folder, 0700);
	trash_file_write(rest, &record->base, 0);
	trash_file_write(own, &part->base, 0);
}

/* FILE_NEW would make a hard link on NFS, and a crash would leave the file in two places. */
static void rename_file(const char *from, const char *to, bool small)
{
	if (!file_exists(from))
		return;
	if (file_exists(to))
		fail(HV_EXISTS, "%s exists already", to);
	if (!file_rename(from, to, 0))
		fail_errno("move", from);
}

/* A link in the folder's place would lead the deletion out of the trash. */
static void clear(const Hv__TrashPart *part)
{
	_cleanup_free_ char *folder = file_of(part->place, part->entry->id, "");
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	_cleanup_closedir_ DIR *dir = fd < 0 ? NULL : fdopendir(fd);

	if (!dir && errno != ENOENT)
		fail_errno("read", folder);
	for (const struct dirent *e; dir && (e = readdir(dir));) {
		_cleanup_free_ char *path = path_join(folder, e->d_name);

		if (*e->d_name != '.')
			file_delete(path, DELETE_TRASH);
	}
	if (rmdir(folder) != 0 && errno != ENOENT)
		fail_errno("delete", folder);
}

static void forget(const Hv__TrashPart *part)
{
	_cleanup_free_ char *path = mark_of(part);

	file_delete(path, DELETE_TRASH);
}

static bool base_is_unchanged(const Hv__TrashItem *base)
{
	Hv__TrashItem now = *base;

	return describe(&now) && now.file_bytes == base->file_bytes &&
	       now.written_ns == base->written_ns;
}

const struct trash_verbs folder_trash = {
    .traits = {.pause_min_ms = 100, .may_hide = true},
    .place_for = place_for,
    .describe = describe,
    .exists = file_exists,
    .base_is_unchanged = base_is_unchanged,
    .needs_base = trash_has,
    .list = list,
    .add = add,
    .mark = mark,
    .record_name = record_name,
    .item_name = item_name,
    .move = rename_file,
    .clear = clear,
    .forget = forget,
};
