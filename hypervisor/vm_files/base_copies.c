/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/base_copies.h"

#include "base/file.h"
#include "hypervisor/vm_files/carry.h"
#include "hypervisor/vm_files/walk.h"
#include "proto/base_copies.h"
#include "proto/storage_kind.h"
#include "storage/trash.h"
#include "storage/volume.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <unistd.h>

#define LOCK_MS 5000
#define LOOK_MS 100

/* ---- entries */

static bool lock(const char *state_dir, int how)
{
	static int fd = -1;
	_cleanup_free_ char *path = path_join(state_dir, BASE_COPIES_FOLDER ".lock");

	if (fd < 0)
		fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0 && flock(fd, how) == 0)
		return true;
	if (errno != EWOULDBLOCK)
		fail_errno("lock", path);
	return false;
}

void base_copies_hold(const char *state_dir)
{
	lock(state_dir, LOCK_SH);
}

static Hv__CarriedFile look_at(const char *path)
{
	Hv__CarriedFile file = HV__CARRIED_FILE__INIT;
	struct statx st = carried_identify(path, &file);

	file.written_ns = (uint64_t)st.stx_mtime.tv_sec * 1000000000 + st.stx_mtime.tv_nsec;
	return file;
}

void base_copies_add(const char *state_dir, const char *path, const char *present)
{
	_cleanup_free_ char *entry = base_copies_entry(state_dir, path),
			    *folder = path_folder(entry);
	Hv__CarriedFile file = look_at(present);
	ProtobufCBinaryData packed;

	base_copies_hold(state_dir);
	if (mkdir(folder, 0700) == 0)
		path_sync(state_dir);
	file.path = (char *)path;
	packed = message_pack(&file.base);
	file_put(entry, packed.data, packed.len, NULL);
	free(packed.data);
}

/* NULL: it is missing or damaged. */
static Hv__CarriedFile *read_entry(const char *entry)
{
	ProtobufCBinaryData packed = file_get(entry);
	_cleanup_message_ Hv__CarriedFile *file =
	    packed.len ? message_unpack(&hv__carried_file__descriptor, packed) : NULL;

	free(packed.data);
	return file && *file->path == '/' ? steal_ptr(file) : NULL;
}

bool base_copies_have(const char *state_dir, const char *path)
{
	_cleanup_free_ char *entry = base_copies_entry(state_dir, path);
	_cleanup_message_ Hv__CarriedFile *then = read_entry(entry);
	Hv__CarriedFile now;

	if (!then || !file_exists(path))
		return false;
	now = look_at(path);
	return now.inode == then->inode && now.born_ns == then->born_ns &&
	       now.written_ns == then->written_ns;
}

void base_copies_forget(const char *state_dir, const char *path)
{
	_cleanup_free_ char *entry = base_copies_entry(state_dir, path),
			    *folder = path_folder(entry);

	if (!file_exists(folder))
		return;
	file_delete(entry, DELETE_NO_DATA);
	path_sync(folder);
}

void base_copies_touch(const char *state_dir)
{
	_cleanup_free_ char *folder = path_join(state_dir, BASE_COPIES_FOLDER);

	utimensat(AT_FDCWD, folder, NULL, 0);
}

/* ---- the sweep */

struct search {
	struct walk walk; /* has seen the copies, so one copy does not keep another */
	struct walk needed, owned;
	char **copies;
	size_t n_copies;
};

static void fail_unreadable(struct walk *w, const char *path)
{
	fail_errno("read", path);
}

static void keep_bases(struct walk *w, const char *path, const struct stat *st)
{
	_cleanup_chain_ struct chain c = {.path = path, .st = *st};

	while (chain_next(w, &c))
		walk_is_new(&((struct search *)w)->needed, &c.st);
}

static void keep_file(struct search *s, const Hv__KeptFile *kept)
{
	struct stat st;

	if (!walk_find(&s->walk, kept->path, &st))
		return;
	walk_is_new(&s->needed, &st);
	if (kept->sole)
		walk_is_new(&s->owned, &st);
	if (!kept->raw)
		keep_bases(&s->walk, kept->path, &st);
}

static void keep_bases_of_trash(struct search *s, const char *place)
{
	_cleanup_message_ Hv__TrashParts *all = trash_list(place);
	struct stat st;

	for (size_t i = 0; i < all->n_parts; i++)
		for (size_t k = 0; k < all->parts[i]->n_items; k++) {
			const Hv__TrashItem *item = all->parts[i]->items[k];

			if (!item->wanted && texts_have(s->copies, s->n_copies, item->name) &&
			    walk_find(&s->walk, item->name, &st))
				walk_is_new(&s->needed, &st);
		}
}

static void remove_empty_folder(const char *path)
{
	_cleanup_free_ char *folder = path_folder(path);

	if (storage_is_vm_folder(folder) && rmdir(folder) == 0)
		sync_folder_of(folder);
}

/* A copy that was given to a VM as its disk is an original from then on. */
static void take_entry(struct search *s, const char *state_dir, const char *entry)
{
	_cleanup_message_ Hv__CarriedFile *file = read_entry(entry);
	struct stat st;

	if (!file || !base_copies_have(state_dir, file->path) ||
	    !walk_find(&s->walk, file->path, &st) || walk_has_seen(&s->owned, &st)) {
		if (file)
			remove_empty_folder(file->path);
		file_delete(entry, DELETE_NO_DATA);
	} else if (!walk_has_seen(&s->needed, &st) && walk_is_new(&s->walk, &st)) {
		MESSAGE_APPEND(s, copies, hv_xstrdup(file->path));
	}
}

static void find_unkept(struct search *s, const char *state_dir, const char *folder)
{
	DIR *dir = opendir(folder);

	if (!dir)
		return;
	for (struct dirent *e; (e = readdir(dir));) {
		_cleanup_free_ char *entry = path_join(folder, e->d_name);

		if (*e->d_name != '.')
			take_entry(s, state_dir, entry);
	}
	closedir(dir);
}

static void delete_unneeded(struct search *s, const char *state_dir, const char *path)
{
	struct stat st;

	if (!walk_find(&s->walk, path, &st) || walk_has_seen(&s->needed, &st))
		return;
	volume_remove(path, DELETE_COPIED);
	sync_folder_of(path);
	remove_empty_folder(path);
	base_copies_forget(state_dir, path);
}

/* False: a VM is arriving, which may take hours. */
static bool lock_for_sweep(const char *state_dir)
{
	for (unsigned ms = 0; !lock(state_dir, LOCK_EX | LOCK_NB); ms += LOOK_MS) {
		if (ms >= LOCK_MS)
			return false;
		poll(NULL, 0, LOOK_MS);
	}
	return true;
}

/* A VM that has arrived since the request is not in `kept`, but the walk finds its disks. */
void base_copies_sweep(const Hv__BaseSweep *sweep)
{
	_cleanup_free_ char *folder = path_join(sweep->state_dir, BASE_COPIES_FOLDER);
	struct search s = {.walk.unreadable = fail_unreadable};

	for (size_t i = 0; i < sweep->n_kept; i++) /* before the lock: a shared storage may hang */
		keep_file(&s, sweep->kept[i]);
	if (lock_for_sweep(sweep->state_dir)) {
		find_unkept(&s, sweep->state_dir, folder);
		for (size_t i = 0; s.n_copies && i < sweep->n_places; i++) {
			walk_folder(&s.walk, sweep->places[i], WALK_STORAGE_DEPTH, keep_bases);
			keep_bases_of_trash(&s, sweep->places[i]);
		}
		for (size_t i = 0; i < s.n_copies; i++) {
			delete_unneeded(&s, sweep->state_dir, s.copies[i]);
			free(s.copies[i]);
		}
		rmdir(folder);
	}
	free(s.copies);
	walk_done(&s.walk);
	walk_done(&s.needed);
	walk_done(&s.owned);
}
