/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves a copy's disks to the storage that the sender names (doc/internals/replica.md, "Moving a copy").
 *
 * A disk is copied to its *next file* in slices between rounds, and each round is merged into both. The
 * next file counts only from the switch on. Children do all work on it, so its storage cannot end the keeper.
 */
#include "hypervisor/vm_replica/keep.h"

#include "base/child.h"
#include "proto/code_list.h"
#include "proto/storage_kind.h"
#include "storage/copy.h"
#include "storage/innermost.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"

#include <poll.h>
#include <sys/param.h>
#include <unistd.h>

#define SLICE_BYTES (256ULL << 20)
#define RETRY_MS 60000
#define HUNG_RETRY_MS 1800000 /* each attempt on a storage that hangs holds up the rounds */
#define HANG_MS 60000
#define UNFLUSHED_MAX (4ULL << 30)
#define SLOWEST_BYTES_PER_MS 2048

/* ---- in a child */

struct work {
	void (*run)(const struct work *w);
	const struct keeper *k;
	const Hv__KeptDisk *d;
	enum level level; /* of the overlay that is merged */
};

static void delete_next(const struct work *w)
{
	keep_verbs_at(w->d->next_path)->discard(w->k, w->d->next_path);
}

/* HV_CORRUPT: the next file is of no use. */
static void check_next(const struct work *w)
{
	const char *path = w->d->next_path;

	place_prepare(w->k, path);
	disk_forget(path);
	if (!disk_exists(path) ||
	    volume_bytes(volume_for_disk(path)) != level_bytes(w->k, w->d, LEVEL_DISK))
		fail(HV_CORRUPT, "%s is missing or has another size, and is made again", path);
}

static void check_whole(const struct work *w)
{
	const struct keep_verbs *kind = keep_verbs_at(w->d->next_path);

	check_next(w);
	if (kind->check_tables)
		kind->check_tables(w->d->next_path);
}

static void copy_slice(const struct work *w)
{
	const Hv__KeptDisk *d = w->d;
	struct volume from = volume_for_disk(d->path), to = volume_for_disk(d->next_path);

	if (!d->moved_bytes) {
		delete_next(w);
		place_prepare(w->k, to.name);
		room_need(to.name, volume_space(to.name), volume_data(from).bytes, ROOM_ORDINARY);
		volume_create(to, d->bytes);
	}
	check_next(w);
	if (!volume_copy_part(from, to, d->moved_bytes,
			      MIN(SLICE_BYTES, d->bytes - d->moved_bytes)))
		fail(HV_CORRUPT, "%s differs from its original: check both storages", to.name);
}

static void merge_overlay(const struct work *w)
{
	_cleanup_free_ char *path = level_path(w->k, w->d, w->level), *text = NULL, *image = NULL;
	struct volume next = volume_for_disk(w->d->next_path);
	json_auto_t *chain = volume_node((struct volume){path, "qcow2"});
	struct open_volume target;

	check_next(w);
	room_need(next.name, volume_space(next.name), level_allocated(w->k, w->d, w->level),
		  ROOM_ORDINARY);
	target = volume_open(next, true);
	json_object_set_new(chain, "backing", volume_node(next));
	text = json_dumps(chain, JSON_COMPACT);
	image = hv_xasprintf("json:%s", text);
	finish_program(qemu_img_commit(image), next.name);
	volume_close(&target);
}

static int in_child(void *user)
{
	const struct work *w = user;

	replica_last_words = NULL;
	progress_unmute();
	w->run(w);
	return HV_OK;
}

/* ---- in the keeper */

static void note_problem(struct keeper *k, const Hv__KeptDisk *d, const char *why)
{
	free(k->move_problem);
	k->move_codes = 0;
	k->move_problem = hv_xasprintf("disk %s stays on its former storage: %.*s", d->name,
				       (int)strcspn(why, "\n"), why);
}

/* The time allowed without progress. The last flush shows none, so it must fit in. */
static uint32_t stall_limit_ms(const struct work *w)
{
	uint64_t bytes =
	    w->run == merge_overlay ? level_allocated(w->k, w->d, w->level) : SLICE_BYTES;

	return HANG_MS + (uint32_t)(MIN(bytes, UNFLUSHED_MAX) / SLOWEST_BYTES_PER_MS);
}

/* A storage that hangs must not hold up a new duty, which may be a failover's. */
static bool attempt(struct keeper *k, Hv__KeptDisk *d, void (*run)(const struct work *w),
		    enum level level)
{
	struct work w = {run, k, d, level};
	_cleanup_child_ struct child *c =
	    child_start(&(struct child_spec){.function = in_child,

					     .user = &w,
					     .in = CHILD_NOTHING,
					     .out = CHILD_KEEP,
					     .err = CHILD_KEEP,
					     .timeout_ms = stall_limit_ms(&w),
					     .flags = CHILD_TIED | CHILD_STALL});
	const struct child_result *r;

	while (!(r = child_wait(c, KEEP_BEAT_MS)) && !k->duty->keep->close &&
	       poll(&(struct pollfd){STDIN_FILENO, POLLIN, 0}, 1, 0) == 0)
		keep_report(k);
	disk_forget(d->next_path);
	if (r && r->status == HV_OK)
		return true;
	if (r && r->status == HV_CORRUPT)
		d->moved_bytes = 0;
	if (r && r->end == CHILD_TIMED_OUT) {
		note_problem(k, d, "a storage does not answer, and is tried again later");
		k->move_retry_ms = mono_ms() + HUNG_RETRY_MS;
		return false;
	}
	note_problem(k, d,
		     r && *r->errors ? r->errors : "the work was interrupted, and is repeated");
	if (r && r->status == HV_NO_CAPACITY)
		k->move_codes = CODE_NO_ROOM;
	k->move_retry_ms = mono_ms() + RETRY_MS;
	return false;
}

void move_abandon(struct keeper *k, Hv__KeptDisk *d)
{
	if (!*d->next_path)
		return;
	attempt(k, d, delete_next, LEVEL_DISK);
	message_set(&d->next_path, "");
	d->moved_bytes = 0;
	free(steal_ptr(k->move_problem));
}

/* The name of the innermost granted storage that has the path; "": none has. */
static const char *storage_of(const Hv__KeepDuty *grant, const char *path)
{
	const Hv__ReplicaMap *found = INNERMOST_ITEM(path, grant->storages, grant->n_storages, to);

	return found ? found->from : "";
}

static bool is_granted(const Hv__KeepDuty *grant, const char *storage)
{
	for (size_t i = 0; i < grant->n_storages; i++)
		if (strcmp(grant->storages[i]->from, storage) == 0)
			return true;
	return false;
}

/* A file that the VM has run on may have snapshots and clones. */
static void plan_disk(struct keeper *k, Hv__KeptDisk *d, const Hv__RoundDisk *disk)
{
	const Hv__KeepDuty *grant = k->duty->keep;
	const char *now = storage_of(grant, d->path);
	bool moves = disk && *disk->place && d->made && strcmp(now, disk->place) != 0;

	if (!moves || strcmp(storage_of(grant, d->next_path), disk->place) != 0)
		move_abandon(k, d);
	if (!moves || *d->next_path)
		return;
	if (is_granted(grant, disk->place)) {
		_cleanup_free_ char *path = disks_new_path(k, disk);

		message_set(&d->next_path, path);
		free(steal_ptr(k->move_problem));
		k->move_retry_ms = 0;
		copy_store(k);
	} else if (*now) {
		note_problem(k, d,
			     "the replica's site does not grant the new one: see 'hvcluster site "
			     "set' there");
	}
}

/* NULL: no disk lacks a slice. */
static Hv__KeptDisk *unfinished(const Hv__KeptCopy *copy)
{
	KEPT_EACH (d, copy)
		if (*d->next_path && d->moved_bytes < d->bytes)
			return d;
	return NULL;
}

/* Are the disks the latest round, and does the log have its definition? */
static bool may_work(const struct keeper *k)
{
	const Hv__KeptCopy *copy = k->copy;

	return copy->applied && !*copy->applied->xml && !copy->ahead && !*copy->damage &&
	       !copy->latest->last_round && !k->session.is_last && mono_ms() >= k->move_retry_ms;
}

bool move_has_slice(const struct keeper *k)
{
	return may_work(k) && !k->session.changed && unfinished(k->copy);
}

void move_slice(struct keeper *k)
{
	Hv__KeptDisk *d = unfinished(k->copy);

	if (attempt(k, d, copy_slice, LEVEL_DISK)) {
		d->moved_bytes = MIN(d->moved_bytes + SLICE_BYTES, d->bytes);
		free(steal_ptr(k->move_problem));
	}
	copy_need_untouched(k);
	copy_store(k);
}

/* The overlay is deleted next, so a failure is stored at once. */
void move_merge(struct keeper *k, Hv__KeptDisk *d, enum level level)
{
	if (!d->moved_bytes || (!k->duty->keep->close && attempt(k, d, merge_overlay, level)))
		return;
	d->moved_bytes = 0;
	state_store(k);
}

/* ---- the switch */

static bool may_switch(struct keeper *k)
{
	bool any = false;

	if (!may_work(k) || unfinished(k->copy) || k->duty->keep->hold || k->copy->n_leftovers)
		return false;
	KEPT_EACH (d, k->copy) {
		if (*d->next_path && !attempt(k, d, check_whole, LEVEL_DISK))
			return false;
		any |= *d->next_path;
	}
	return any;
}

/* NULL: it is none of the copy's small files. */
static const char *small_file(const struct keeper *k, const struct kept *at)
{
	if (at->seed)
		return at->volume ? at->volume : at->path;
	return at->kind == KEPT_FIRMWARE ||
		       (at->kind == KEPT_NVRAM && storage_lies_in(at->path, k->home))
		   ? at->path
		   : NULL;
}

/* NVRAM, firmware state and seed go with the first disk. */
static void switch_files(struct keeper *k)
{
	const Hv__RoundDisk *first = k->session.disks->disks[0];
	_cleanup_free_ char *home = *copy_disk_named(k->copy, first->name)->next_path
					? place_new_folder(k, first->place)
					: NULL;
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(k->duty->xml, strlen(k->duty->xml), &kept);
	for (size_t i = 0; i < kept.count; i++)
		if (small_file(k, &kept.at[i]))
			MESSAGE_APPEND(k->copy, leftovers, hv_xstrdup(small_file(k, &kept.at[i])));
	MESSAGE_APPEND(k->copy, leftovers, state_path(k, k->home, ""));
	MESSAGE_APPEND(k->copy, leftovers, state_path(k, k->home, REPLICA_TORN));
	KEPT_EACH (d, k->copy) {
		if (!*d->next_path)
			continue;
		MESSAGE_APPEND(k->copy, leftovers, hv_xstrdup(d->path));
		message_set(&d->path, d->next_path);
		message_set(&d->next_path, "");
		d->moved_bytes = 0;
	}
	copy_take_paths(k, home);
}

void move_after_round(struct keeper *k)
{
	if (k->duty->keep->of_host || !k->session.disks)
		return;
	if (mono_ms() >= k->move_retry_ms)
		free(steal_ptr(k->move_problem));
	move_delete_leftovers(k);
	KEPT_EACH (d, k->copy)
		plan_disk(k, d, round_disk(k->session.disks, d->name));
	if (move_has_slice(k))
		move_slice(k);
	if (may_switch(k))
		switch_files(k);
}

static bool is_in_use(const struct keeper *k, const struct kept_list *kept, const char *path)
{
	_cleanup_free_ char *state = state_path(k, k->home, "");

	KEPT_EACH (d, k->copy)
		if (strcmp(d->path, path) == 0)
			return true;
	for (size_t i = 0; i < kept->count; i++)
		if (kept->at[i].volume && volume_is_same(kept->at[i].volume, path))
			return true;
	return kept_find(kept, path) || strncmp(path, state, strlen(state)) == 0;
}

/* A copy that was closed before the log had the new definition may have run on the former files. */
void move_inherit_leftovers(struct keeper *k, const Hv__KeptCopy *former)
{
	_cleanup_kept_ struct kept_list kept = {0};

	if (!former || strcmp(former->link, k->duty->link) != 0 ||
	    (former->closed && (!former->applied || *former->applied->xml)))
		return;
	kept_read(k->duty->xml, strlen(k->duty->xml), &kept);
	for (size_t i = 0; i < former->n_leftovers; i++)
		if (!is_in_use(k, &kept, former->leftovers[i]))
			MESSAGE_APPEND(k->copy, leftovers, hv_xstrdup(former->leftovers[i]));
}

static void delete_leftover(const struct work *w)
{
	keep_verbs_at(w->d->next_path)->discard_leftover(w->k, w->d->next_path);
}

void move_delete_leftovers(struct keeper *k)
{
	_cleanup_kept_ struct kept_list kept = {0};
	Hv__KeptCopy *copy = k->copy;

	if (!copy->n_leftovers || !copy->applied || *copy->applied->xml ||
	    mono_ms() < k->move_retry_ms)
		return;
	kept_read(k->duty->xml, strlen(k->duty->xml), &kept);
	while (copy->n_leftovers) {
		char *path = copy->leftovers[copy->n_leftovers - 1];
		Hv__KeptDisk former = {.name = path, .next_path = path};

		if (!is_in_use(k, &kept, path) && !attempt(k, &former, delete_leftover, LEVEL_DISK))
			break;
		free(copy->leftovers[--copy->n_leftovers]);
	}
	copy_store(k);
}
