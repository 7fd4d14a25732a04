/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives back the end of a volume that nothing can write to (doc/internals/lun.md#shrinking). Its sole holder does that,
 * or the storage's caretaker if it has none.
 */
#include "storage/lvm/server/files.h"

#include "base/deadline.h"
#include "storage/qemu_img.h"

#include <jansson.h>

#define ROUND_S 1
#define IDLE_MS 10000	   /* a restart, or a task's next step, comes sooner */
#define CUT_OFF_MS 3600000 /* a failover must not need the lock (S6) */
#define RETRY_MS 60000
#define CHECK_STALL_MS 300000
#define MARGIN_BYTES HV_MIB    /* for what QEMU writes when it opens an image */
#define GAIN_MIN (20 * HV_MIB) /* more than a small file's step */

/* A volume without a writer, by its slot. */
static struct idle {
	uint64_t number, write_holds, capacity;
	uint64_t due_ms; /* 0: there is nothing to gain */
} idle[LUN_MAX_VOLUMES];

/* ---- how much is needed */

static uint64_t worth_cutting_at(const struct look *l, uint64_t end)
{
	const uint64_t bytes = roundup(MAX(end, 1), LUN_EXTENT_BYTES);

	return bytes + GAIN_MIN <= table_capacity(l->volume) ? bytes : 0;
}

/* Without its base, and without locks, by which others would take the file to be in use. */
static uint64_t checked_end(uint64_t number)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/" BY_NUMBER "%" PRIu64, server.place, number);
	json_auto_t *image = json_pack("{ss sn s{ss ss ss}}", "driver", "qcow2", "backing", "file",
				       "driver", "file", "locking", "off", "filename", path);
	_cleanup_free_ char *text = json_dumps(image, JSON_COMPACT);
	_cleanup_free_ char *name = hv_xasprintf("json:%s", text);
	_cleanup_program_ struct program *p = qemu_img_check_json(name);

	while (!program_wait(p, ROUND_S * 1000))
		if (mono_us() > program_progress_us(p) + CHECK_STALL_MS * HV_US_PER_MS)
			return 0;
	return qemu_img_checked_end(p);
}

/* By the file's length, or by an image's refcounts, which only tell that a check is worth its time. 0: it stays. */
static bool estimate(const struct look *l, uint64_t *ret_bytes)
{
	struct image_use use = {0};

	*ret_bytes = 0;
	if (!l->length.fills_volume)
		*ret_bytes = worth_cutting_at(l, l->length.bytes);
	else if (!l->entry->is_guessed && !content_measure(l, &use))
		return false;
	if (use.cluster_bytes)
		*ret_bytes = worth_cutting_at(l, use.used_bytes + MARGIN_BYTES);
	return true;
}

static bool find_needed(const struct look *l, uint64_t *ret_bytes)
{
	uint64_t end;

	if (!estimate(l, ret_bytes))
		return false;
	if (!*ret_bytes || !l->length.fills_volume)
		return true;
	end = checked_end(l->entry->number);
	if (!end)
		return refuse(EUCLEAN, "%s keeps its spare room, because qemu-img check has failed",
			      l->entry->name);
	*ret_bytes = worth_cutting_at(l, MAX(end + MARGIN_BYTES, *ret_bytes));
	return true;
}

/* ---- the steps */

/* False also if somebody has had the volume for writing since `was`. */
static bool hold_alone(struct file *f, const struct idle *was)
{
	_cleanup_message_ Hv__LunAnswer *a = NULL;

	if (f->asked == MODE(WRITE) || f->writers || f->is_doubtful)
		return refuse_plainly(EBUSY);
	f->asked = MODE(WRITE);
	a = log_try(LOG_REQUEST(HOLD, .volume = f->number, .mode = MODE(WRITE),
				.bytes = was->capacity, .may_be_old = true));
	return a && ((a->result == RESULT(GRANTED) && a->write_holds == was->write_holds + 1) ||
		     refuse_plainly(EBUSY));
}

/* With `busy`. The estimate is repeated, since a repair makes the log count anew. */
static bool hold_unchanged(struct file *f, struct look *l, const struct idle *was, uint64_t bytes)
{
	uint64_t least;

	if (!hold_alone(f, was) || !file_look(f, l) || !estimate(l, &least))
		return false;
	return (table_entry(l->catalog->t, f->number) &&
		table_capacity(l->volume) == was->capacity && least && least <= bytes) ||
	       refuse_plainly(EBUSY);
}

static void let_go(struct file *f)
{
	const struct request outcome = request;

	file_release(f);
	pthread_mutex_unlock(&f->busy);
	request = outcome;
}

/* Each slice has a hold of its own, so a start gets in between, and ends the work. */
static bool unmap_end(struct file *f, struct idle *was, uint64_t bytes)
{
	for (uint64_t at = bytes; at < was->capacity; was->write_holds++) {
		_cleanup_look_ struct look l = {0};
		bool holds;

		if (at > bytes)
			unmap_rest();
		if (pthread_mutex_trylock(&f->busy) != 0)
			return refuse_plainly(EBUSY);
		holds = hold_unchanged(f, &l, was, bytes);
		if (holds && !unmap_slice(l.catalog->t, l.volume, &at)) {
			request_log();
			at = was->capacity;
		}
		let_go(f);
		if (!holds)
			return false;
	}
	return true;
}

static bool cut(struct file *f, struct change *c, const struct idle *was, uint64_t bytes)
{
	_cleanup_message_ Hv__LunAnswer *a = NULL;
	_cleanup_look_ struct look l = {0};

	if (!hold_unchanged(f, &l, was, bytes))
		return false;
	if (f->mapped && f->device_bytes > bytes && !device_map(f, &l, MODE(READ), bytes))
		return false;
	a = log_try(LOG_REQUEST(SHRINK, .volume = f->number, .bytes = bytes));
	if (!a || a->result != RESULT(GRANTED))
		return a && refuse_plainly(EBUSY);
	table_cut_file(c->t, f->number, bytes);
	return change_commit(c) && file_look(f, &l);
}

/* A start waits for neither the check nor the lock nor LVM: the volume is held only in between. */
static bool shrink(struct idle *was)
{
	_cleanup_file_ struct file *f = file_ref(was->number);
	_cleanup_change_ struct change c = {0};
	_cleanup_look_ struct look l = {0};
	uint64_t bytes;
	bool is_cut;

	if (!file_look(f, &l) || !l.volume || !find_needed(&l, &bytes))
		return false;
	if (!bytes)
		return true;
	if ((log_facts().unmaps && !unmap_end(f, was, bytes)) || !change_begin(&c, FOR_WORK))
		return false;
	if (pthread_mutex_trylock(&f->busy) != 0)
		return refuse_plainly(EBUSY);
	is_cut = cut(f, &c, was, bytes);
	let_go(f);
	return is_cut && lvm_reduce(&c, f->number);
}

/* ---- finding work */

/* Returns when to look at it again; 0: after a change. */
static uint64_t look_at(const Hv__LunVolume *v)
{
	_cleanup_message_ Hv__LunAnswer *a = log_try(LOG_REQUEST(LOOK, .volume = v->number));
	struct idle *own = &idle[v->slot];

	if (!a)
		return mono_ms() + IDLE_MS;
	if (a->others || a->own == MODE(WRITE) || !(a->own || a->is_caretaker))
		return 0;
	if (own->number != v->number || own->write_holds != a->write_holds ||
	    own->capacity != table_capacity(v))
		*own = (struct idle){v->number, a->write_holds, table_capacity(v),
				     mono_ms() + (a->is_cut_off ? CUT_OFF_MS : IDLE_MS)};
	if (!own->due_ms || mono_ms() < own->due_ms)
		return own->due_ms;
	if (shrink(own))
		return own->due_ms = 0;
	request_log();
	return own->due_ms = mono_ms() + (request.error == EBUSY     ? IDLE_MS
					  : request.error == EUCLEAN ? CUT_OFF_MS
								     : RETRY_MS);
}

static uint64_t look_at_all(const Hv__LunCatalog *t)
{
	uint64_t due_ms = 0;

	for (size_t i = 0; i < t->n_volumes && !log_facts().full_size; i++) {
		const Hv__LunVolume *v = t->volumes[i];
		const Hv__LunEntry *e = table_entry(t, v->number);

		if (!table_is_unused(t, v) &&
		    table_capacity(v) >= GAIN_MIN + (e->fills_volume ? 0 : e->bytes))
			due_ms = deadline_sooner(due_ms, look_at(v));
	}
	return due_ms;
}

void *shrink_keeper(void *unused)
{
	for (uint64_t seen = 0, due_ms = 0;; sleep(ROUND_S)) {
		_cleanup_message_ Hv__LunAnswer *a = log_try(LOG_REQUEST(LOOK));
		_cleanup_free_ char *damage = lvm_damage();
		_cleanup_catalog_ struct catalog *c = NULL;
		uint64_t mark;

		if (!a || !a->may_shrink || a->result != RESULT(GRANTED) || damage)
			continue;
		mark = a->holds_mark + 4 * a->serial + 2ULL * a->full_size + a->is_caretaker;
		if (mark == seen && (!due_ms || mono_ms() < due_ms))
			continue;
		c = catalog_get();
		seen = c ? mark : 0;
		due_ms = c ? look_at_all(c->t) : 0;
	}
	return NULL;
}
