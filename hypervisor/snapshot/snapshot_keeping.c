/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/snapshot/snapshot_keeping.h"

#include "base/text.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/snapshot/snapshot_volumes.h"
#include "hypervisor/storage/file_call.h"
#include "storage/memory_name.h"

#include <errno.h>

/* ---- in a folder */

static enum job_step sync_memory(struct step *s, Hv__SnapshotTask *d, const char *why_not_frozen)
{
	/* libvirt marks the file as complete without a sync. */
	if (d->memory && !file_call(FILE_SYNC, d->memory_file, NULL))
		return job_finish(s->job, HV_IO, "cannot write %s: %s", d->memory_file,
				  strerror(errno));
	step_set_data(s, &d->base);
	if (d->memory || d->frozen)
		return step_done(s);
	return job_finish(
	    s->job, HV_OK,
	    "the snapshot is crash-consistent, because the file systems were not frozen: %s",
	    why_not_frozen);
}

static bool delete_file(struct job *j, const char *path, enum deletion reason)
{
	return file_call_delete(path, j, reason) || errno == ENOENT;
}

/* A definition has its firmware state beside it. */
static bool remove_file(struct job *j, const char *path, enum deletion reason)
{
	_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, path);

	if ((!text_ends(path, ".xml") || delete_file(j, firmware, reason)) &&
	    delete_file(j, path, reason))
		return true;
	job_finish(j, HV_IO, "cannot remove %s: %s", path, strerror(errno));
	return false;
}

static const struct snapshot_keeping as_files = {
    .memory_path = hv_xstrdup,
    .finish_take = sync_memory,
    .remove = remove_file,
};

/* ---- as volumes */

static enum job_step store_memory(struct step *s, Hv__SnapshotTask *d, const char *why_not_frozen)
{
	return snapshot_volumes_store_memory(s);
}

static struct program *start_remove(struct job *j, const char *name, bool firmware)
{
	_cleanup_free_ char *object = hv_xasprintf("%s%s", name, firmware ? FIRMWARE_SUFFIX : "");

	if (strchr(name, '@'))
		return firmware ? NULL : volume_call_start(j, VOLUME_UNSNAPSHOT, name, -1);
	if (memory_name_matches(name))
		return firmware ? NULL : staging_delete(j, name);
	return volume_call_start(j, VOLUME_REMOVE_SMALL_FILE, object, -1);
}

static const struct snapshot_keeping as_volumes = {
    .memory_path = staging_file,
    .finish_take = store_memory,
    .book_memory = staging_fits,
    .release_memory = staging_end,
    .start_remove = start_remove,
};

const struct snapshot_keeping *snapshot_keeping_at(const char *name)
{
	return storage_at_has(name, NEEDS_OPEN) ? &as_volumes : &as_files;
}
