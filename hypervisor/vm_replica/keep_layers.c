/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A disk's files. No overlay names its base in its header: QEMU is told the chain each time. A layer
 * thus needs no rebase, and the check for a disk's users does not mistake it for a linked clone.
 */
#include "hypervisor/vm_replica/keep.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/size.h"
#include "hypervisor/backup/bitmap.h"
#include "proto/storage_kind.h"
#include "storage/copy.h"
#include "storage/qemu_img.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

void level_delete(const struct keeper *k, const Hv__KeptDisk *d, enum level level,
		  enum deletion reason)
{
	_cleanup_free_ char *path = level_path(k, d, level);

	keep_verbs_at(path)->remove(path, reason);
}

void level_sync(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	_cleanup_free_ char *path = level_path(k, d, level), *folder = path_folder(path);

	if (!file_exists(path))
		return;
	path_sync(path);
	path_sync(folder);
}

enum level level_for_blocks(const struct keeper *k, const Hv__KeptDisk *d)
{
	return !k->copy->latest || d->fresh ? LEVEL_DISK : LEVEL_ROUND;
}

uint64_t level_bytes(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	_cleanup_free_ char *path = level_path(k, d, level);
	const struct keep_verbs *kind = keep_verbs_at(path);

	if (kind->exists(path, level))
		return kind->bytes(path, level);
	return level == LEVEL_DISK ? 0 : level_bytes(k, d, level - 1);
}

static json_t *chain_of(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	_cleanup_free_ char *path = level_path(k, d, level);
	json_t *chain = volume_node(level == LEVEL_DISK ? volume_for_disk(path)
							: (struct volume){path, "qcow2"});
	bool on_layer = level == LEVEL_ROUND && level_exists(k, d, LEVEL_LAYER);

	if (!chain)
		fail(HV_BAD_INPUT, "the path %s is not UTF-8", path);
	if (level != LEVEL_DISK)
		json_object_set_new(chain, "backing",
				    chain_of(k, d, on_layer ? LEVEL_LAYER : LEVEL_DISK));
	return chain;
}

char *level_image(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	json_auto_t *chain = chain_of(k, d, level);
	_cleanup_free_ char *text = json_dumps(chain, JSON_COMPACT);

	return hv_xasprintf("json:%s", text);
}

/* With its chain, so that what is added reads as zeros also above a longer base. */
static void resize(const struct keeper *k, const Hv__KeptDisk *d, enum level level, uint64_t bytes)
{
	_cleanup_free_ char *image = level_image(k, d, level);

	/* QEMU resizes no image with a bitmap that a crash has left open, and notes a cut in none. */
	if (level == LEVEL_DISK && !storage_at_has(d->path, CAN_TRACK))
		bitmaps_remove_of_image(d->path, BITMAP_PREFIX);
	keep_finish(qemu_img_set_size(image, bytes), "resize", d);
}

void level_make(const struct keeper *k, const Hv__KeptDisk *d, enum level level, uint64_t bytes)
{
	_cleanup_free_ char *path = level_path(k, d, level);

	if (!level_exists(k, d, level)) {
		keep_verbs_at(path)->make(k, d, level, bytes);
	} else if (level_bytes(k, d, level) != bytes) {
		resize(k, d, level, bytes);
		disk_forget(path);
	}
}

void level_merge(struct keeper *k, Hv__KeptDisk *d, enum level level)
{
	_cleanup_free_ char *path = level_path(k, d, level), *below = level_path(k, d, level - 1);
	_cleanup_free_ char *image = NULL;
	const struct keep_verbs *kind = keep_verbs_at(path);
	bool first = level == LEVEL_ROUND && !level_exists(k, d, LEVEL_LAYER);
	enum level into = level - 1;
	struct program *p;

	if (!level_exists(k, d, level)) {
		/* A merge may have been killed in its last step. */
		if (kind->remove_remains)
			kind->remove_remains(path, DELETE_MERGED);
		return;
	}
	if (first && kind->move) {
		kind->move(path, below);
		return;
	}
	/* An image cannot be renamed safely, so only a held copy gets a layer. */
	if (first && k->copy->lowering) {
		state_mark_torn(k, true);
		into = LEVEL_DISK;
	}
	if (into == LEVEL_DISK && !disk_exists(d->path))
		fail(HV_NOT_FOUND, "%s is missing: mount its storage", d->path);
	if (keep_verbs_at(below)->before_merge)
		keep_verbs_at(below)->before_merge(below);
	level_make(k, d, into, level_bytes(k, d, level));
	image = level_image(k, d, level);
	arrival_free_disk(k, d);
	p = qemu_img_commit(image);
	/* A silent keeper is killed, and the next one would begin a slow merge again, for ever. */
	while (!program_wait(p, KEEP_BEAT_MS)) {
		keep_report(k);
		if (program_progress_us(p) + KEEP_BEAT_MS * HV_US_PER_MS > mono_us())
			session_tell_merging(k);
	}
	keep_finish(p, "merge a sync into", d);
	level_sync(k, d, into); /* QEMU does not sync the file's date, which is in the stamp */
	disk_forget(d->path);
	if (into == LEVEL_DISK)
		move_merge(k, d, level);
	level_delete(k, d, level, DELETE_MERGED);
}

/* ---- room */

/* A disk that has grown at the other site may no longer fit into its volume here. */
static void check_device(const struct keeper *k, const Hv__KeptDisk *d)
{
	int fd;
	off_t bytes;

	if (storage_kind_at(d->path) != STORAGE_KIND_DEVICE ||
	    d->bytes <= level_bytes(k, d, LEVEL_DISK))
		return;
	fd = file_open(d->path);
	bytes = lseek(fd, 0, SEEK_END);
	close(fd);
	if (bytes >= 0 && (uint64_t)bytes < d->bytes + KEEP_TABLES_BYTES)
		fail(HV_NO_CAPACITY, "disk %s has grown to %s: extend %s beyond that", d->name,
		     HV_SIZE_TEXT(d->bytes), d->path);
}

uint64_t level_take_room(const struct keeper *k, const Hv__KeptDisk *d, uint64_t bytes)
{
	_cleanup_free_ char *path = level_path(k, d, level_for_blocks(k, d));
	struct space space = {0};

	/* Nothing is held back from the round of a failover. */
	if (!k->session.is_last)
		space = keep_verbs_at(path)->space(path, false);
	keep_need_room(k, path, space, bytes, "take");
	return room_credit(space, bytes);
}

void levels_check_room(const struct keeper *k)
{
	uint64_t sum = 0;

	KEPT_EACH (d, k->copy) {
		check_device(k, d);
		keep_verbs_at(d->path)->check_room(k, d, &sum);
	}
}
