/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The evidence that a copy is whole (doc/internals/replica.md, "Damage"). A file's *stamp* is its inode,
 * length and date. Where no stamp holds, as after a crash in a merge, qemu-img checks the image's tables.
 * A date alone proves nothing, since `cp -r` changes it too. Such a copy is *in doubt*: it is not whole,
 * but keeps its rounds, and can be closed.
 */
#include "hypervisor/vm_replica/keep.h"

#include "hypervisor/backup/bitmap.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/soundness.h"
#include "proto/storage_kind.h"
#include "storage/progress.h"

#include <inttypes.h>
#include <unistd.h>

static const char changed[] = "was changed or replaced by another program";
static const char redated[] = "has another date, so another program may have changed it";
static const char differs[] = "has other data than the VM's disk";

/* ---- stamps */

/* A device has none. */
static char *file_stamp(const char *path, bool only_inode)
{
	struct stat st;

	if (stat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return hv_xstrdup("");
	if (only_inode)
		return hv_xasprintf("%ju", (uintmax_t)st.st_ino);
	return hv_xasprintf("%ju %jd %jd.%09ld", (uintmax_t)st.st_ino, (intmax_t)st.st_size,
			    (intmax_t)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
}

/* A file has a size, a date and tables to judge it by. A raw image of a pool has only its stamp. */
struct damage_verbs {
	char *(*stamp)(const char *path, bool direct);
	const char *(*find)(const struct keeper *k, const Hv__KeptDisk *d);
	const char *(*find_in_tables)(struct keeper *k, const char *path); /* NULL: it has none */
};
static const struct damage_verbs *verbs_for(const Hv__KeptDisk *d);

static char *pooled_stamp(const char *path, bool direct)
{
	const struct volume_facts *image = pooled_look(path, LEVEL_DISK);

	return image ? hv_xasprintf("%s %" PRIu64, image->identity, direct ? 0 : image->written_s)
		     : file_stamp(path, direct);
}

/* Only the identity for a disk that blocks are written to directly. */
static char *disk_stamp(const struct keeper *k, const Hv__KeptDisk *d)
{
	return verbs_for(d)->stamp(d->path, level_for_blocks(k, d) == LEVEL_DISK);
}

static bool has_other_stamp(const struct keeper *k, const Hv__KeptDisk *d)
{
	_cleanup_free_ char *stamp = disk_stamp(k, d);

	return strcmp(stamp, d->stamp) != 0;
}

/* The inode does not count: `cp -a` changes it, and so does a mount of some file systems. */
static const char *stamp_damage(const char *path, const char *stamp)
{
	_cleanup_free_ char *now = file_stamp(path, false);
	const char *is = strchrnul(now, ' '), *was = strchrnul(stamp, ' ');

	if (!*stamp || strcmp(is, was) == 0)
		return NULL;
	return strtoumax(is, NULL, 10) == strtoumax(was, NULL, 10) ? redated : changed;
}

static bool has_same_inode(const char *path, const char *stamp)
{
	struct stat st;

	return stat(path, &st) == 0 && st.st_ino == strtoumax(stamp, NULL, 10);
}

static uint64_t length_of(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	_cleanup_free_ char *path = level_path(k, d, level);
	struct stat st;

	return stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

static bool has_shrunk(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	return level < d->n_lengths && length_of(k, d, level) < d->lengths[level];
}

void damage_note_disks(const struct keeper *k)
{
	KEPT_EACH (d, k->copy) {
		_cleanup_free_ char *stamp = disk_stamp(k, d);

		message_set(&d->stamp, stamp);
		d->has_round = level_exists(k, d, LEVEL_ROUND);
		d->has_layer = level_exists(k, d, LEVEL_LAYER);
		d->n_lengths = LEVEL_ROUND + 1;
		d->lengths = hv_xrealloc(d->lengths, d->n_lengths, sizeof(*d->lengths));
		for (enum level level = LEVEL_DISK; level <= LEVEL_ROUND; level++)
			d->lengths[level] = length_of(k, d, level);
	}
}

/* ---- one file */

struct checking {
	struct keeper *k;
	uint64_t reported_ms;
};

static void report_if_due(void *user)
{
	struct checking *c = user;

	if (mono_ms() - c->reported_ms < KEEP_BEAT_MS)
		return;
	c->reported_ms = mono_ms();
	keep_report(c->k);
}

static const char *table_damage(struct keeper *k, const char *path)
{
	struct checking c = {k, mono_ms()};
	const char *what;

	progress_on_beat(report_if_due, &c);
	what = soundness_of_image(path, false);
	progress_on_beat(NULL, NULL);
	return what;
}

static bool names_other_file(const char *path)
{
	int fd = file_open(path);
	_cleanup_free_ char *base = image_base(fd, path), *data = image_data_file(fd, path);

	close(fd);
	return base || data;
}

static const char *image_damage(const Hv__KeptCopy *copy, const Hv__KeptDisk *d, const char *path)
{
	const char *what = soundness_of_header(path, copy->ahead ? 0 : d->bytes);

	if (what)
		return what;
	what = stamp_damage(path, d->stamp);
	if (what && copy->lowering) /* a merge changes length and date */
		what = has_same_inode(path, d->stamp) ? NULL : redated;
	return what == redated && d->made && names_other_file(path) ? changed : what;
}

bool damage_is_only_date(const char *what)
{
	return what == redated;
}

static const char *small_damage(const char *path, const char *stamp)
{
	if (!file_exists(path))
		return verdict_missing;
	if (*stamp)
		return stamp_damage(path, stamp);
	return firmware_state_is_sound(path) ? NULL : "has a wrong checksum";
}

void damage_note_small_files(const struct keeper *k, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	while (k->copy->n_small_files)
		message_freep(&k->copy->small_files[--k->copy->n_small_files]);
	kept_read(xml, strlen(xml), &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *at = &kept.at[i];
		bool stamped = at->seed || (at->kind == KEPT_NVRAM && !at->local);
		_cleanup_free_ char *stamp = NULL;
		Hv__KeptSmallFile *f;

		/* Outside the copy's folder each host may have a file of its own. */
		if ((!stamped && at->kind != KEPT_FIRMWARE) || *at->path != '/' ||
		    (!k->duty->keep->of_host && !storage_lies_in(at->path, k->home)))
			continue;
		stamp = stamped ? file_stamp(at->path, false) : hv_xstrdup("");
		if (small_damage(at->path, stamp))
			continue;
		f = MESSAGE_NEW(kept_small_file);
		message_set(&f->path, at->path);
		message_set(&f->stamp, stamp);
		MESSAGE_APPEND(k->copy, small_files, f);
	}
}

const char *damage_of_file(const Hv__KeptCopy *copy, const char *path, const char *now,
			   bool is_disk)
{
	if (copy && !copy->latest)
		return "has no complete sync";
	for (size_t i = 0; copy && i < copy->n_disks; i++)
		if (copy->disks[i]->bytes && strcmp(copy->disks[i]->path, path) == 0)
			return image_damage(copy, copy->disks[i], now);
	for (size_t i = 0; copy && i < copy->n_small_files; i++)
		if (strcmp(copy->small_files[i]->path, path) == 0)
			return small_damage(now, copy->small_files[i]->stamp);
	return is_disk && file_exists(now) ? soundness_of_header(now, 0) : NULL;
}

/* ---- the copy */

static bool is_merging(const Hv__KeptCopy *copy)
{
	return copy->sealed || copy->lowering;
}

/* Returns `what`. The first damage is reported, or else the first doubt. */
static const char *found(const struct keeper *k, const char *path, const char *what)
{
	_cleanup_free_ char *text = what ? hv_xasprintf("%s %s", basename(path), what) : NULL;

	if (text && (!*k->copy->damage || (k->copy->in_doubt && what != redated))) {
		message_set(&k->copy->damage, text);
		k->copy->in_doubt = what == redated || what == differs;
	}
	if (what == verdict_unreadable)
		fail(HV_IO, "%s %s: repair its storage", path, what);
	if (what == verdict_missing)
		place_prepare(k, path); /* fails if the storage is only not mounted */
	return what;
}

static bool is_in_whole_round(const struct keeper *k, const Hv__KeptDisk *d)
{
	return k->copy->latest && d->bytes;
}

/* The rounds are kept: the repair may take hours, and the fault may lie with the VM's own storage. */
void damage_take_difference(const struct keeper *k, Hv__KeptDisk *d)
{
	d->moved_bytes = 0;
	if (is_in_whole_round(k, d))
		found(k, d->path, differs);
}

static const char *find_in_file(const struct keeper *k, const Hv__KeptDisk *d)
{
	return image_damage(k->copy, d, d->path);
}

static const char *find_in_image(const struct keeper *k, const Hv__KeptDisk *d)
{
	if (!disk_exists(d->path))
		return verdict_missing;
	if (!*d->stamp || k->copy->lowering || !has_other_stamp(k, d))
		return NULL;
	return k->copy->ahead || level_bytes(k, d, LEVEL_DISK) == d->bytes ? redated : changed;
}

static const struct damage_verbs *verbs_for(const Hv__KeptDisk *d)
{
	static const struct damage_verbs file = {file_stamp, find_in_file, table_damage};
	static const struct damage_verbs image = {pooled_stamp, find_in_image, NULL};

	return storage_at_has(d->path, NEEDS_OPEN) ? &image : &file;
}

static const char *find_in_disk(const struct keeper *k, const Hv__KeptDisk *d)
{
	return is_in_whole_round(k, d) ? found(k, d->path, verbs_for(d)->find(k, d)) : NULL;
}

/* The copy then falls back to the round in its disks, also after a crash. */
static void give_up_layer(struct keeper *k, Hv__KeptDisk *d)
{
	d->has_layer = true;
	state_store(k);
	level_delete(k, d, LEVEL_LAYER, DELETE_COPIED);
}

/* Of an interrupted merge. Before the lowering the disks are still a whole round. */
static bool find_in_overlays(struct keeper *k, Hv__KeptDisk *d)
{
	for (enum level level = LEVEL_LAYER; level <= LEVEL_ROUND; level++) {
		_cleanup_free_ char *path = level_path(k, d, level);
		const char *what = file_exists(path) ? table_damage(k, path) : NULL;

		if (what && (k->copy->lowering || what == verdict_unreadable))
			return found(k, path, what);
		if (what)
			give_up_layer(k, d);
	}
	/* A held copy's round can only have gone into its layer. */
	d->has_layer |= !k->copy->lowering && damage_took_overlay(k, d, LEVEL_ROUND);
	return false;
}

static bool find_in_tables(struct keeper *k, Hv__KeptDisk *d, bool in_doubt)
{
	const struct damage_verbs *kind = verbs_for(d);

	if (!is_in_whole_round(k, d) || !kind->find_in_tables)
		return false;
	if (is_merging(k->copy) && find_in_overlays(k, d))
		return true;
	/* A merge that has not shrunk the file is only repeated, so that a failover need not wait. */
	if (*d->stamp && !in_doubt && !has_shrunk(k, d, LEVEL_DISK))
		return false;
	return found(k, d->path, kind->find_in_tables(k, d->path));
}

/* Takes a new date into the stamp, since `in_doubt` is stored with it. */
static const char *find_in_small_files(const struct keeper *k)
{
	const Hv__KeptCopy *copy = k->copy;
	const char *doubt = NULL;

	for (size_t i = 0; copy->applied && !copy->lowering && i < copy->n_small_files; i++) {
		Hv__KeptSmallFile *f = copy->small_files[i];
		const char *what = found(k, f->path, small_damage(f->path, f->stamp));

		if (what == redated) {
			_cleanup_free_ char *stamp = file_stamp(f->path, false);

			message_set(&f->stamp, stamp);
			doubt = what;
		} else if (what) {
			return what;
		}
	}
	return doubt;
}

bool damage_took_overlay(const struct keeper *k, const Hv__KeptDisk *d, enum level level)
{
	return (level == LEVEL_LAYER ? d->has_layer : d->has_round) &&
	       (!level_exists(k, d, level) || (!is_merging(k->copy) && has_shrunk(k, d, level)));
}

static bool was_touched(const struct keeper *k, const Hv__KeptDisk *d)
{
	return has_other_stamp(k, d) || has_shrunk(k, d, LEVEL_DISK) ||
	       damage_took_overlay(k, d, LEVEL_LAYER) || damage_took_overlay(k, d, LEVEL_ROUND);
}

void copy_need_untouched(const struct keeper *k)
{
	KEPT_EACH (d, k->copy)
		disk_forget(d->path);
	KEPT_EACH (d, k->copy)
		if (find_in_disk(k, d) || was_touched(k, d))
			fail(HV_TRY_AGAIN,
			     "another program has changed the replica's disk %s, so it is compared "
			     "anew",
			     d->name);
	if (find_in_small_files(k))
		fail(HV_TRY_AGAIN, "the replica's %s, so it is sent again", k->copy->damage);
}

/* The copy goes on as a first copy. Disks that are sound keep their basis. */
static void withdraw_rounds(struct keeper *k)
{
	Hv__KeptCopy *copy = k->copy;

	state_mark_torn(k, true);
	KEPT_EACH (d, copy)
		if (is_merging(copy) || d->has_layer || d->has_round)
			copy_drop_basis(copy, d->name);
	message_freep(&copy->latest);
	message_freep(&copy->applied);
	copy->latest = copy->applied = NULL;
	copy->sealed = copy->ahead = copy->lowering = copy->held = false;
	copy_store(k);
}

void damage_examine(struct keeper *k)
{
	const char *of_small = find_in_small_files(k);
	bool any = of_small && of_small != redated;

	KEPT_EACH (d, k->copy) {
		const char *what = find_in_disk(k, d);
		bool damaged = (what && what != redated) || find_in_tables(k, d, what == redated);

		any |= damaged;
		if (!what && !damaged && (is_merging(k->copy) || !was_touched(k, d)))
			continue;
		d->moved_bytes = 0;
		d->suspect |= damaged || level_for_blocks(k, d) == LEVEL_DISK;
		copy_drop_basis(k->copy, d->name);
		if (!is_merging(k->copy) && damage_took_overlay(k, d, LEVEL_ROUND))
			level_delete(k, d, LEVEL_ROUND, DELETE_SCRATCH);
	}
	if (any)
		withdraw_rounds(k);
	KEPT_EACH (d, k->copy)
		for (enum level level = LEVEL_LAYER; !k->copy->latest && level <= LEVEL_ROUND;
		     level++)
			level_delete(k, d, level, DELETE_COPIED);
}

/* ---- repair */

/* A file that the keeper has made is no link, and names no other file. */
static bool leads_elsewhere(const char *path)
{
	struct stat st;

	return names_other_file(path) || (lstat(path, &st) == 0 && S_ISLNK(st.st_mode));
}

void damage_clear(struct keeper *k, Hv__KeptDisk *d)
{
	const struct damage_verbs *kind = verbs_for(d);
	bool own = d->made || k->duty->keep->of_host;
	const char *what;

	if (!d->suspect || !kind->find_in_tables)
		return;
	what = kind->find_in_tables(k, d->path);
	if (what == verdict_unreadable)
		fail(HV_IO, "%s %s: repair its storage, or move it away", d->path, what);
	if (what && what != verdict_missing && !own)
		fail(HV_CORRUPT, "%s %s: move it away, and it is copied again", d->path, what);
	if (what || (own && leads_elsewhere(d->path))) {
		level_delete(k, d, LEVEL_DISK, DELETE_COPIED);
		d->made = true;
	}
	d->suspect = false;
}
