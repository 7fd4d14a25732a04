/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the disks of a running VM, in short jobs of libvirt (source.h).
 *
 * After each job the basis is saved. Once little is unread, the last job begins under a freeze and
 * reads to the end: its beginning is the point's moment. A disk that can have no bitmap is read whole
 * in that job.
 */
#include "hypervisor/vm_backup/vm_backup.h"

#include "base/clock.h"
#include "hypervisor/backup/bitmap.h"

#include <string.h>
#include <unistd.h>

#define THAW_S 30

struct read_disk {
	const struct live_disk *live;
	Hv__BasisDisk *disk;
	bool tracked;
	bool opened;  /* by a job of this program */
	uint8_t *due; /* the chunks that this round has yet to read; NULL: it has not begun */
};

struct reader {
	struct reading *r;
	struct live vm;
	struct read_disk disks[FILES_MAX];
};
#define DISK_EACH(d, l) for (struct read_disk *d = (l)->disks; d < (l)->disks + (l)->vm.count; d++)

static void look_at_disk(struct reader *l, struct read_disk *d, struct live_disk *now)
{
	bool first = !d->disk;
	const Hv__BasisDisk *former = first ? basis_disk(l->r->former, now->name) : d->disk;

	live_find_bitmap(&l->vm, now, former ? former->layer : "");
	if (first)
		d->disk = add_disk(l->r, now->name, now->bytes);
	if (first && now->incremental)
		disk_inherit(l->r->writer.repo, d->disk, former);
	if (!first && (now->tracked || d->tracked) && !(d->tracked && now->incremental))
		fail(HV_TRY_AGAIN, "disk %s has lost its bitmap", now->name);
	d->live = now;
	d->tracked = now->tracked;
	message_set(&d->disk->layer, now->layer);
}

static void look(struct reader *l)
{
	live_look(&l->vm);
	for (size_t i = 0; i < l->vm.count; i++)
		look_at_disk(l, &l->disks[i], &l->vm.disks[i]);
}

/* ---- libvirt's job */

static void await_turn(struct reader *l)
{
	for (; !live_try_turn(&l->vm); activity.beats++) {
		activity.idle_us = mono_us();
		usleep(LIVE_TURN_POLL_MS * HV_US_PER_MS);
	}
}

static void note_not_frozen(struct reading *r, const struct not_frozen *cause)
{
	r->draft->freeze_failed = cause->failed;
	r->codes |= cause->failed ? CODE_WARNS : 0;
	snprintf(r->note, sizeof(r->note), "%sfile systems were not frozen: %.300s",
		 cause->failed ? HV_WARNING : "", cause->why);
}

static void note_untracked(struct reader *l)
{
	LIVE_EACH (d, &l->vm) {
		_cleanup_free_ char *text = d->image && !d->tracked
						? hv_xasprintf("disk %s was read in full: %.200s",
							       d->name, d->image->trouble)
						: NULL;

		if (text)
			add_note(l->r, text, "");
	}
}

static void begin_job(struct reader *l, bool last)
{
	struct live_job job = {
	    .all = last, .freeze = last, .freeze_timeout_s = l->r->run->work->freeze_timeout_s};

	await_turn(l);
	held_turn = -1; /* a slow freeze is no hanging target */
	agent_mark = l->vm.agent_mark;
	scratch_folder = l->vm.folder;
	live_begin(&l->vm, &job);
	activity.beats++;
	held_turn = l->vm.turn;
	l->r->draft->time_s = job.time_s;
	if (job.frozen)
		message_set(&l->r->draft->consistency, "frozen");
	else if (last)
		note_not_frozen(l->r, &job.cause);
}

/* ---- slices */

static uint64_t bytes_left(struct reader *l, bool tracked_only)
{
	uint64_t bytes = 0;

	DISK_EACH (d, l)
		if (d->tracked || !tracked_only)
			bytes += disk_unread_bytes(d->disk) +
				 (d->live->incremental ? d->live->changed_bytes : 0);
	return bytes;
}

/*
 * A *round* reads the chunks that were unread at its beginning. Later changes wait for the next one, or
 * a guest that rewrites one region would keep the round there for ever. True: the round is complete.
 */
static bool read_due(struct reader *l, struct read_disk *d, struct nbd *from, uint64_t deadline_us)
{
	uint8_t *unread = d->disk->unread.data;
	size_t len = d->disk->unread.len;
	_cleanup_free_ uint8_t *later = hv_xcalloc(len + 1, 1);
	bool complete;

	for (size_t i = 0; d->due && i < len; i++) {
		later[i] = unread[i] & ~d->due[i];
		unread[i] &= d->due[i];
	}
	disk_store(&l->r->writer, d->disk, from, deadline_us);
	complete = !disk_unread_bytes(d->disk);
	free(d->due);
	d->due = hv_xmemdup(unread, len + 1);
	for (size_t i = 0; i < len; i++)
		unread[i] |= later[i];
	return complete;
}

static void end_round(struct reader *l)
{
	DISK_EACH (d, l)
		free(steal_ptr(d->due));
}

/* True: a round over all disks is complete. */
static bool read_disks(struct reader *l, const char *socket, bool last)
{
	uint32_t slice_ms = l->r->run->slice_ms ? l->r->run->slice_ms : LIVE_JOB_MS;
	uint64_t deadline_us = last ? 0 : mono_us() + slice_ms * HV_US_PER_MS;
	bool complete = true;

	DISK_EACH (d, l) {
		struct nbd nbd;

		if (!last && !d->tracked)
			continue;
		nbd_open(&nbd, socket, d->disk->name);
		if (nbd.bytes != d->disk->bytes || nbd.bytes != d->live->bytes)
			fail(HV_TRY_AGAIN, "disk %s has changed its size", d->disk->name);
		if (d->live->incremental)
			live_mark_changes(&l->vm, d->live, d->disk->chunk_bytes,
					  d->disk->unread.data);
		if (d->live->incremental && !d->opened && !d->live->image)
			find_cuts(l->r, d->disk, &nbd);
		d->opened = true;
		/* A disk that is left incomplete has used up the job's time. */
		complete = complete && read_due(l, d, &nbd, deadline_us);
		nbd_end(&nbd, false);
	}
	return complete;
}

/* The basis is that of an image's snapshot, which is a little older than the job. */
static Hv__BasisDisk as_stored(const struct read_disk *d)
{
	Hv__BasisDisk disk = *d->disk;

	disk.unread.data = hv_xmemdup(disk.unread.data, disk.unread.len + 1);
	if (d->live->image)
		changes_mark(d->live->image->window, disk.bytes, disk.chunk_bytes,
			     disk.unread.data);
	return disk;
}

static void save_basis(struct reader *l)
{
	Hv__BackupBasis basis = HV__BACKUP_BASIS__INIT;
	Hv__BasisDisk stored[FILES_MAX], *tracked[FILES_MAX];

	basis.bitmap = l->vm.bitmap;
	basis.full_run = l->r->run->work->full_run;
	basis.disks = tracked;
	DISK_EACH (d, l) {
		if (!d->tracked || l->r->bad_original)
			continue;
		stored[basis.n_disks] = as_stored(d);
		tracked[basis.n_disks] = &stored[basis.n_disks];
		basis.n_disks++;
	}
	disk_writer_flush(&l->r->writer);
	basis_save(l->r->writer.repo, &basis);
	for (size_t i = 0; i < basis.n_disks; i++)
		free(stored[i].unread.data);
	/* Only now: until then the former basis needs its bitmap. */
	live_tidy(&l->vm, l->vm.prefix);
}

static bool read_slice(struct reader *l, bool last)
{
	bool complete;

	activity.total = activity.done + bytes_left(l, false);
	disk_writer_expect(&l->r->writer, bytes_left(l, false));
	begin_job(l, last);
	if (last)
		l->r->firmware = firmware_latest(l->r->run->xml, l->r->run->state_dir);
	complete = read_disks(l, l->vm.socket, last);
	agent_mark = NULL; /* the job ends anyway */
	live_end(&l->vm);
	scratch_folder = NULL;
	judge_originals(l->r); /* the basis would outlive the original's repair */
	save_basis(l);
	return complete;
}

static void connect_to_vm(struct reader *l)
{
	const Hv__BackupRun *run = l->r->run;

	l->vm.tracks_images = run->work->n_writers > 0;
	for (size_t i = 0; i < run->work->n_writers; i++)
		if (strcmp(run->work->writers[i], run->work->target->writer) != 0)
			MESSAGE_APPEND(&l->vm, others,
				       hv_xasprintf(BITMAP_PREFIX "%.8s-", run->work->writers[i]));
	live_connect(&l->vm, run->uri, run->uuid);
	await_turn(l);
	pull_turn_end(l->vm.domain, l->vm.turn);
	if (!freeze_init(run->uri, run->run_dir))
		fail_errno("prepare a freeze in", run->run_dir);
	/* A run that was killed under its freeze has left a guard, which keeps the next freeze out. */
	for (unsigned s = 0; s < THAW_S && freeze_pending(run->uuid); s++)
		sleep(1);
}

void read_live(struct reading *r)
{
	struct reader l = {
	    .r = r,
	    .vm = {.source = &r->source,
		   .user = PULL_BACKUP,
		   .prefix = hv_xasprintf(BITMAP_PREFIX "%.8s-", r->run->work->target->writer),
		   .bitmap = hv_xstrdup(r->former->bitmap)}};
	/* Tests shorten the slices, and then want them all. */
	uint64_t little = r->run->slice_ms ? 0 : LIVE_LITTLE_BYTES;

	message_set(&r->draft->consistency, "crash");
	connect_to_vm(&l);
	live_look(&l.vm);
	/* Each run that gave way has left one. */
	live_tidy(&l.vm, l.vm.prefix);
	LIVE_EACH (d, &l.vm)
		judge_disk(r, d->top);
	look(&l);
	for (unsigned rounds = 0; rounds < LIVE_PASSES_MAX && bytes_left(&l, true) > little;
	     look(&l)) {
		if (!read_slice(&l, false))
			continue;
		rounds++;
		end_round(&l);
	}
	end_round(&l);
	if (l.vm.count) {
		read_slice(&l, true);
		pull_forget_yields(l.vm.folder, PULL_BACKUP);
		note_untracked(&l);
	} else {
		r->draft->time_s = wall_ms() / 1000;
		r->firmware = firmware_latest(r->run->xml, r->run->state_dir);
	}
}
