/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Two empty overlays exist during a merge. The *cover* lies on the top, and keeps its bitmaps away from the
 * merge's writes. The *anchor* lies on the heir's base, because qemu-img drops a base before its last flush.
 */
#include "hypervisor/vm_replica/host_merge.h"

#include "base/file.h"
#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/vm_files/carry.h"
#include "hypervisor/vm_files/layers.h"
#include "hypervisor/vm_files/walk.h"
#include "storage/copy.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"

struct heir {
	const Hv__CarriedFile *file; /* NULL: there is none */
	size_t depth;
	blkcnt_t blocks;
};

static struct stat stat_of(const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0)
		fail_errno("read", path);
	return st;
}

/* ---- choosing the heir */

static bool is_same(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* NULL: the migration's drop would not delete this layer. */
static const Hv__CarriedFile *find_sent(const Hv__Carry *record, const struct stat *layer)
{
	for (size_t i = 0; i < record->n_files; i++) {
		const Hv__CarriedFile *file = record->files[i];
		struct stat st;

		if (file->sharing == SHARING(OWN) && lstat(file->path, &st) == 0 &&
		    is_same(&st, layer) && !carried_is_replaced(record, file))
			return file;
	}
	return NULL;
}

static void fail_unreadable(struct walk *w _unused_, const char *path)
{
	fail_errno("read", path);
}

/* A VM's disk may be a linked clone of a snapshot of another disk. */
static size_t count_disks_on(const Hv__Carry *record, const struct stat *layer)
{
	_cleanup_(walk_done) struct walk walk = {.unreadable = fail_unreadable};
	size_t count = 0;

	for (size_t i = 0; i < record->n_files; i++) {
		_cleanup_chain_ struct chain c = {.path = record->files[i]->path};

		for (bool more = *record->files[i]->disk && walk_find(&walk, c.path, &c.st); more;
		     more = chain_next(&walk, &c))
			count += is_same(&c.st, layer);
	}
	return count;
}

/*
 * A merge shrinks nothing, the copy must take bitmaps, and internal snapshots would bar a migration. With lazy
 * refcounts QEMU may write a table before its data, and a repeated fill would skip that data.
 */
static bool suits_a_copy(const char *path, uint64_t bytes)
{
	_cleanup_program_ struct program *p = qemu_img_describe(path, "qcow2");
	json_auto_t *info = NULL;
	const char *compat;
	json_int_t size;
	int lazy;

	await_program(p);
	info = json_loads(program_output(p), 0, NULL);
	return json_unpack(info, "{sI s{s{ss sb}}}", "virtual-size", &size, "format-specific",
			   "data", "compat", &compat, "lazy-refcounts", &lazy) == 0 &&
	       (uint64_t)size <= bytes && strcmp(compat, "1.1") == 0 && !lazy &&
	       !json_object_get(info, "snapshots");
}

static struct heir choose_heir(const Hv__Carry *record, const struct layers *chain)
{
	const uint64_t bytes = volume_bytes((struct volume){chain->at[0].path, "qcow2"});
	const dev_t device = stat_of(chain->at[0].path).st_dev;
	struct heir heir = {0};

	for (size_t i = 0; i < chain->count && strcmp(chain->at[i].format, "qcow2") == 0; i++) {
		const struct stat st = stat_of(chain->at[i].path);
		const Hv__CarriedFile *file = find_sent(record, &st);

		if (!file || st.st_nlink != 1 || count_disks_on(record, &st) != 1)
			break;
		if (st.st_dev == device && st.st_blocks >= heir.blocks &&
		    suits_a_copy(file->path, bytes))
			heir = (struct heir){file, i, st.st_blocks};
	}
	return heir;
}

/* ---- merging */

static void sync_with_name(const char *path)
{
	_cleanup_free_ char *folder = path_folder(path);

	path_sync(path);
	path_sync(folder);
}

static void merge_into(const struct layers *chain, size_t depth, const char *cover,
		       const char *anchor)
{
	const char *top = chain->at[0].path, *heir = chain->at[depth].path;

	volume_clone((struct volume){top, "qcow2"}, cover, 0, false);
	bitmaps_hand_on(top, cover);
	bitmaps_remove_of_image(heir, BITMAP_PREFIX);
	if (depth) /* from the cover, so that a kill leaves the top's bitmaps sound */
		volume_merge(cover, heir);
	if (depth + 1 < chain->count) {
		const struct layer *base = &chain->at[depth + 1];

		volume_clone((struct volume){base->path, base->format}, anchor, 0, false);
		sync_with_name(anchor);
		volume_fill(heir);
	}
	bitmaps_hand_on(cover, heir);
	file_delete(cover, DELETE_SCRATCH);
	file_delete(anchor, DELETE_SCRATCH);
}

void host_merge(const Hv__ReplicaDuty *duty, const struct host_file *f, const char *state_dir)
{
	_cleanup_message_ Hv__Carry *record = carry_record_latest(state_dir, duty->uuid);
	_cleanup_layers_ struct layers chain = layers_read((struct volume){f->own, "qcow2"});
	_cleanup_free_ char *cover = hv_xasprintf("%s.partial", f->copy), *anchor = NULL;
	const struct heir heir = record ? choose_heir(record, &chain) : (struct heir){0};

	if (!heir.file)
		return;
	host_make_folder(cover, duty->uuid);
	file_delete(cover, DELETE_SCRATCH);
	carry_check_need(record);
	anchor = carried_partial(record, heir.file);
	merge_into(&chain, heir.depth, cover, anchor);
	turn_note(heir.file->path, f->own);
	if (chmod(heir.file->path, stat_of(f->own).st_mode & 0666) != 0)
		fail_errno("set the mode of", heir.file->path);
	sync_with_name(heir.file->path);
	host_move(heir.file->path, f->copy, duty->uuid);
}

/* An anchor without a base was never finished, so no fill has begun. */
static void restore_base(const char *heir, const char *anchor)
{
	_cleanup_close_ int fd = file_open(anchor);
	_cleanup_free_ char *why = NULL, *base = image_base(fd, anchor);
	char format[IMAGE_FORMAT_SIZE];

	if (!base && errno)
		fail_errno("read", anchor);
	if (!base)
		return;
	image_base_format(fd, format);
	if (program_run(qemu_img_rebase(heir, base, format, true), QEMU_IMG_QUICK_MS, &why) !=
	    HV_OK)
		fail(HV_IO, "cannot give %s its backing file again: %s", heir, why);
	bitmaps_remove_of_image(heir, BITMAP_PREFIX); /* they may lack the cover's bits */
	path_sync(heir);
}

void host_merge_recover(const Hv__ReplicaDuty *duty, const char *state_dir)
{
	_cleanup_message_ Hv__Carry *record = carry_record_latest(state_dir, duty->uuid);

	for (size_t i = 0; record && i < record->n_files; i++) {
		const Hv__CarriedFile *file = record->files[i];
		_cleanup_free_ char *anchor = carried_partial(record, file);

		if (file->sharing != SHARING(OWN) || !file_exists(anchor))
			continue;
		if (file_exists(file->path) && !carried_is_replaced(record, file))
			restore_base(file->path, anchor);
		file_delete(anchor, DELETE_SCRATCH);
	}
}
