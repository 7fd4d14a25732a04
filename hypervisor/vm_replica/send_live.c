/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rounds of a running VM, in short jobs of libvirt (hypervisor/vm_backup/source.h). */
#include "hypervisor/vm_replica/send.h"

#include "base/clock.h"
#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/running/activate.h"
#include "hypervisor/vm_replica/send_writes.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FREEZE_EVERY_S 3600
#define ASK_US (30 * HV_US_PER_S) /* less than the keeper waits for a frozen round to begin */
#define BEGIN_AGAIN_US (5 * HV_US_PER_S)
#define SNAPSHOT_US (3600 * HV_US_PER_S)
#define WINDOW_BYTES (256ULL << 20)

struct view {
	bool freeze;	 /* the keeper wants it, and may have it */
	bool same_basis; /* each disk has the basis's bitmap, in the same layer */
	bool has_images; /* Ceph's differences lack a write that was discarded again */
	uint64_t changed_bytes, verify_blocks;
};

/* ---- the freeze. The date of the latest one is a file's, so that no restart forgets it. */

static char *freeze_stamp(const struct sender *s)
{
	return hv_xasprintf("%s/replica/%s.frozen", s->run->run_dir, s->duty->uuid);
}

static bool may_freeze(const struct sender *s)
{
	_cleanup_free_ char *stamp = freeze_stamp(s);
	struct stat st;

	return s->send.freeze_timeout_s != HV_FREEZE_OFF &&
	       (stat(stamp, &st) != 0 ||
		llabs((long long)(wall_ms() / 1000) - st.st_mtime) >= FREEZE_EVERY_S);
}

/* False: not now. An attempt counts, since a slow agent costs the guest as much. */
static bool prepare_freeze(const struct sender *s)
{
	_cleanup_free_ char *stamp = freeze_stamp(s);
	static bool ready;
	int fd;

	ready = ready || freeze_init(s->run->uri, s->run->run_dir);
	if (!ready || freeze_pending(s->duty->uuid))
		return false;
	fd = open(stamp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	return fd >= 0 && close(fd) == 0;
}

/* ---- jobs */

/* QEMU neither lists nor makes bitmaps of inactive disks. Only a job of the cluster may run the guest. */
static void need_active_disks(virDomainPtr domain)
{
	int state;

	if (virDomainGetState(domain, &state, NULL, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
	    activate_is_needed(domain))
		fail(HV_HELD,
		     "the VM has been paused since it was moved, and its disks can be read "
		     "only after it is resumed");
}

static struct view look(struct sender *s, struct live *l)
{
	struct view v = {.freeze = round_begin(s) && may_freeze(s), .same_basis = true};

	need_active_disks(l->domain);
	live_look(l);
	hv_assert(l->count == s->count);
	for (size_t i = 0; i < s->count; i++) {
		struct live_disk *now = &l->disks[i];
		struct send_disk *d = &s->disks[i];

		live_find_bitmap(l, now, d->layer);
		if (!now->tracked && now->image)
			refuse_image(s, d, now->image->trouble);
		if (!now->tracked)
			refuse_without_bitmap(s, d);
		v.has_images |= now->image != NULL;
		disk_fit(s, d, now->bytes, now->incremental);
		if (!d->checked && (s->send.check_source || (d->unsent_count && !d->compare_from)))
			source_check(s, d);
		v.same_basis &= strcmp(d->layer, now->layer) == 0;
		v.changed_bytes += now->incremental ? now->changed_bytes : 0;
	}
	round_announce(s);
	v.verify_blocks = v.freeze ? 0 : verify_due_blocks(s);
	return v;
}

/* QEMU has answered for all disks at one moment, so the keeper has that moment without a job. */
static bool is_idle(const struct sender *s, const struct view *v)
{
	for (size_t i = 0; i < s->count; i++)
		if (!s->disks[i].searched)
			return false;
	return !s->count || (v->same_basis && !v->changed_bytes && !unsent_bytes(s) && !v->freeze &&
			     !v->verify_blocks);
}

/* True: it has had to wait. */
static bool await_turn(struct sender *s, struct live *l)
{
	if (live_try_turn(l))
		return false;
	duty_wait(
	    s, "a backup of the VM has to read a disk in one piece, and the replica waits for it");
	while (!live_try_turn(l))
		line_wait(s, mono_us() + LIVE_TURN_POLL_MS * HV_US_PER_MS);
	duty_wait(s, NULL);
	return true;
}

static void open_disk(struct sender *s, struct send_disk *d, const struct live *l, bool verifies)
{
	const struct live_disk *now = &l->disks[d - s->disks];

	d->window = now->image ? now->image->window : NULL;
	if (now->image)
		disk_take_image(d, now->image->changes);
	else if (now->incremental)
		disk_take_changes(d, l->socket, LIVE_CHANGES);
	message_set(&d->layer, now->layer);
	if (d->searched && !d->unsent_count && !verifies)
		return;
	d->from = hv_xcalloc(1, sizeof(*d->from));
	nbd_open(d->from, l->socket, d->name);
	if (d->from->bytes != d->bytes)
		fail(HV_TRY_AGAIN, "disk %s has changed its size", d->name);
	source_check_blank(s, d);
	disk_search_cut(s, d);
}

/*
 * QEMU's bitmaps tell the changes of Ceph's images. Only the next sender needs a snapshot, and compares all
 * that was written since, so a new one is taken when that has become much.
 */
static void choose_snapshot(struct sender *s, struct live *l, const struct view *v)
{
	s->window_bytes += v->changed_bytes;
	l->keeps_snapshot = v->has_images && l->had_job && s->window_bytes < WINDOW_BYTES &&
			    (!s->window_bytes || mono_us() - s->snapshot_us < SNAPSHOT_US);
	if (l->keeps_snapshot)
		return;
	s->window_bytes = 0;
	s->snapshot_us = mono_us();
}

/* Returns the point if the job has left nothing unsent, unless a frozen one can follow now. */
static Hv__RoundPoint *run_job(struct sender *s, struct live *l, const struct view *v)
{
	bool last = s->passes >= LIVE_PASSES_MAX, whole;
	bool little = unsent_bytes(s) + v->changed_bytes <= LIVE_LITTLE_BYTES;
	bool freeze_later = v->freeze && !last && !little;
	struct live_job job = {.freeze = v->freeze && !freeze_later && prepare_freeze(s),
			       .freeze_timeout_s = s->send.freeze_timeout_s};
	_cleanup_message_ Hv__RoundPoint *point = NULL;

	choose_snapshot(s, l, v);
	live_begin(l, &job);
	s->snapshot = l->snapshot;
	s->open_job = l;
	s->yields = false;
	point = point_make(s);
	point->frozen = job.frozen;
	SEND_EACH (d, s)
		open_disk(s, d, l, v->verify_blocks);
	if (!v->same_basis || v->has_images)
		round_mark_ahead(s, l->bitmap);
	whole = blocks_send(s, last || job.frozen ? 0 : mono_us() + LIVE_JOB_MS * HV_US_PER_MS);
	whole = whole && verify_slice(s, v->verify_blocks);
	SEND_EACH (d, s) {
		if (d->from)
			nbd_end(d->from, false);
		free(steal_ptr(d->from));
	}
	live_end(steal_ptr(s->open_job));
	return whole && !freeze_later ? steal_ptr(point) : NULL;
}

/* True: the round is whole. */
static bool advance(struct sender *s, struct live *l)
{
	struct view v = look(s, l);
	Hv__RoundPoint *point;
	bool whole;

	if (is_idle(s, &v)) {
		round_mark(s, l->bitmap, point_make(s));
		return true;
	}
	/* The wait is not to count as the round's age. A slow keeper must not hold up backups. */
	if (await_turn(s, l) && !round_begin_again(s, mono_us() + BEGIN_AGAIN_US)) {
		pull_turn_end(l->domain, l->turn);
		return false;
	}
	point = run_job(s, l, &v);
	whole = point != NULL;
	if (whole)
		pull_forget_yields(l->folder, PULL_REPLICA);
	round_mark(s, l->bitmap, point);
	live_tidy(l, REPLICA_BITMAP_PREFIX);
	return whole;
}

/* The keeper only answers, so in a long interval it is asked whether it wants a frozen point. */
static void await_round(struct sender *s)
{
	while (!round_await_next(s, s->begun_us + ASK_US))
		if (round_begin(s) && may_freeze(s))
			return;
}

/* The writes during a short round are few, so the guest need not wait long while they are sent. */
static _noreturn_ void migrate(struct sender *s, struct live *l)
{
	for (unsigned i = 0; i < LIVE_PASSES_MAX; i++) {
		while (!advance(s, l))
			continue;
		if (look(s, l).changed_bytes <= WRITES_BYTES)
			break;
	}
	await_turn(s, l);
	migration_follow(s, l);
}

void send_live(struct sender *s, const char *bitmap)
{
	struct live l = {.source = &s->source,
			 .user = PULL_REPLICA,
			 .prefix = s->prefix,
			 .tracks_images = true,
			 .snapshot = s->snapshot ? hv_xstrdup(s->snapshot) : NULL,
			 .bitmap = hv_xstrdup(bitmap)};

	snprintf(l.digits, sizeof(l.digits), "%0*x", RESYNCS_DIGITS,
		 s->send.resyncs % (1U << 4 * RESYNCS_DIGITS));
	live_connect(&l, s->run->uri, s->duty->uuid);
	need_active_disks(l.domain);
	live_look(&l);
	/* Each sender that was killed in a job has left a bitmap, and so has a former replication. */
	live_tidy(&l, REPLICA_BITMAP_PREFIX);
	if (s->migrates)
		migrate(s, &l);
	for (;;)
		if (advance(s, &l))
			await_round(s);
}
