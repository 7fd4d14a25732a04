/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses between keep_folder.c and keep_pool.c, and has what both need. */
#include "hypervisor/vm_replica/keep.h"

#include "proto/storage_kind.h"

const struct keep_verbs *keep_verbs_at(const char *path)
{
	return storage_at_has(path, NEEDS_OPEN) ? &keep_in_pool : &keep_in_folder;
}

char *level_path(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	if (level == LEVEL_DISK)
		return hv_xstrdup(d->path);
	return keep_verbs_at(d->path)->overlay_path(k, d, level == LEVEL_LAYER ? "layer" : "round");
}

bool level_exists(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	_cleanup_free_ char *path = level_path(k, d, level);

	return keep_verbs_at(path)->exists(path, level);
}

uint64_t level_allocated(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	_cleanup_free_ char *path = level_path(k, d, level);

	return keep_verbs_at(path)->allocated(path, level);
}

bool disk_exists(const char *path)
{
	return keep_verbs_at(path)->exists(path, LEVEL_DISK);
}

void disk_forget(const char *path)
{
	if (keep_verbs_at(path)->forget)
		keep_verbs_at(path)->forget(path);
}

void keep_need_room(const struct keeper *k, const char *path, struct space space, uint64_t bytes,
		    const char *work)
{
	_cleanup_free_ char *folder = path_folder(path);
	_cleanup_free_ char *lack =
	    room_lack(folder, space, bytes, k->session.is_last ? ROOM_URGENT : ROOM_ORDINARY);

	if (lack)
		fail(HV_NO_CAPACITY, "the storage is too full to %s a sync: %s", work, lack);
}

void keep_finish(struct program *p, const char *verb, const Hv__KeptDisk *d)
{
	while (!program_wait(p, KEEP_BEAT_MS))
		continue;
	if (program_error(p))
		fail(HV_IO, "cannot %s disk %s: %s", verb, d->name, program_error(p));
	program_free(p);
}
