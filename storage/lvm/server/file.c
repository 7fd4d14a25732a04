/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/server/files.h"

#include "proto/trash_kind.h"

#define HELD_MS 5000 /* the other host returns its hold a moment after the last use */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct file *files; /* by number */

static struct file **place_of(uint64_t number)
{
	struct file **at = &files;

	while (*at && (*at)->number < number)
		at = &(*at)->next;
	return at;
}

struct file *file_ref(uint64_t number)
{
	GUARD(&mutex);
	struct file **at = place_of(number), *f = *at;

	if (!f || f->number != number) {
		f = hv_xcalloc(1, sizeof(*f));
		f->number = number;
		pthread_mutex_init(&f->view, NULL);
		pthread_mutex_init(&f->landing.mutex, NULL);
		pthread_cond_init(&f->landing.changed, NULL);
		pthread_mutex_init(&f->busy, NULL);
		f->next = *at;
		*at = f;
	}
	f->refs++;
	return f;
}

void file_unrefp(struct file *const *file)
{
	struct file *f = *file;
	GUARD(&mutex);

	if (!f || --f->refs || f->asked || f->written_ns != f->stored_ns)
		return;
	*place_of(f->number) = f->next;
	byte_locks_forget(f);
	message_freep(&f->entry);
	free(f->small);
	free(f->pins);
	free(f);
}

bool file_is_known(uint64_t number)
{
	GUARD(&mutex);
	const struct file *f = *place_of(number);

	return f && f->number == number;
}

static struct file *get_next(const struct file *after)
{
	GUARD(&mutex);
	struct file *f = after ? after->next : files;

	if (f)
		f->refs++;
	return f;
}

void files_each(void (*visit)(struct file *f, void *user), void *user)
{
	for (struct file *next = get_next(NULL); next;) {
		_cleanup_file_ struct file *f = next;

		visit(f, user);
		next = get_next(f);
	}
}

bool file_pause(struct file *f, uint64_t until_ms)
{
	bool waits;

	pthread_mutex_unlock(&f->busy);
	waits = mono_ms() < until_ms && request_pause();
	pthread_mutex_lock(&f->busy);
	return waits;
}

/* ---- looking */

void look_done(struct look *l)
{
	catalog_unrefp(&l->catalog);
	message_freep(&l->entry);
	*l = (struct look){0};
}

/* EAGAIN: this host has changed the file since that catalog. */
static bool take_look_at_once(struct file *f, struct catalog *c, struct look *l)
{
	const Hv__LunEntry *e = table_entry(c->t, f->number);
	uint64_t capacity;
	GUARD(&f->view);

	if (c->t->serial < f->serial)
		return refuse_plainly(EAGAIN);
	if (e) {
		message_freep(&f->entry);
		f->entry = message_copy(&e->base);
	}
	f->serial = c->t->serial;
	f->is_deleted = !e;
	e = f->entry;
	capacity = table_capacity(table_volume(c->t, f->number));
	f->capacity = capacity;
	if (!e || (e->on_volume && !capacity))
		return refuse_plainly(ESTALE);
	c->refs++;
	look_done(l);
	l->catalog = c;
	l->entry = message_copy(&e->base);
	l->volume = e->on_volume ? table_volume(c->t, f->number) : NULL;
	l->length =
	    f->is_dirty ? f->length : (struct length){e->bytes, e->valid_bytes, e->fills_volume};
	if (l->length.fills_volume)
		l->length = (struct length){MAX(l->length.bytes, capacity), capacity, true};
	return true;
}

static bool take_look(struct file *f, struct catalog *c, struct look *l)
{
	landing_await(&f->landing);
	return take_look_at_once(f, c, l);
}

bool file_look(struct file *f, struct look *l)
{
	for (uint64_t former = 0;;) {
		_cleanup_catalog_ struct catalog *c = catalog_get();

		if (c && take_look(f, c, l))
			return true;
		if (!c || request.error != EAGAIN)
			return false;
		if (c->t->serial == former)
			return refuse(EIO, "the catalog of storage %s has lost a change",
				      server.name);
		former = c->t->serial;
	}
}

bool file_recall_at_once(struct file *f, struct look *l)
{
	_cleanup_catalog_ struct catalog *c = catalog_latest();

	return c && take_look_at_once(f, c, l) && l->volume;
}

bool file_recall(struct file *f, struct look *l)
{
	landing_await(&f->landing);
	return file_recall_at_once(f, l);
}

bool file_look_in(struct file *f, struct catalog *c, struct look *l)
{
	return take_look(f, c, l) || (request.error == EAGAIN && file_look(f, l));
}

/* The trash's own figures are from before its volumes shrank (storage/room.c). */
static uint64_t allocated_bytes(const struct look *l)
{
	if (S_ISDIR(l->entry->mode) && strcmp(l->entry->name, TRASH_FOLDER) == 0)
		return table_bytes_in(l->catalog->t, l->entry->number);
	return l->volume ? table_capacity(l->volume) : l->length.bytes;
}

bool file_stat(struct catalog *c, uint64_t number, struct stat *ret)
{
	_cleanup_file_ struct file *f = file_ref(number);
	_cleanup_look_ struct look l = {0};
	uint64_t ns;

	if (!file_look_in(f, c, &l) || !date_read(f, &l, &ns))
		return false;
	*ret = (struct stat){
	    .st_ino = number,
	    .st_mode = l.entry->mode,
	    .st_nlink = table_entry(l.catalog->t, number) != NULL,
	    .st_uid = l.entry->uid,
	    .st_gid = l.entry->gid,
	    .st_size = (off_t)l.length.bytes,
	    .st_blksize = HV_MIB,
	    .st_blocks = (blkcnt_t)howmany(allocated_bytes(&l), S_BLKSIZE),
	    .st_mtim = {(time_t)(ns / HV_NS_PER_S), (long)(ns % HV_NS_PER_S)},
	};
	ret->st_atim = ret->st_ctim = ret->st_mtim;
	return true;
}

/* ---- holds */

/* Looks, so that waiting writes nothing into the log. */
static bool await_others(const struct file *f, Hv__LunMode mode, uint64_t until_ms)
{
	while (mono_ms() < until_ms && request_pause()) {
		_cleanup_message_ Hv__LunAnswer *a =
		    log_try(LOG_REQUEST(LOOK, .volume = f->number));

		if (a && (a->others == MODE(NONE) || MAX(a->others, mode) == MODE(READ)))
			return true;
	}
	return false;
}

static bool refuse_hold(const struct look *l, const Hv__LunAnswer *a)
{
	if (a->result == RESULT(HELD))
		return refuse(EBUSY, "%s is in use on host %s", l->entry->name, a->other_host);
	if (a->result == RESULT(SHORT))
		return refuse(EUCLEAN,
			      "the volume of %s has %s on the LUN, but had %s: " REPAIR_ADVICE,
			      l->entry->name, HV_SIZE_TEXT(table_capacity(l->volume)),
			      HV_SIZE_TEXT(a->bytes));
	return refuse(EDQUOT, "the cluster has as many volumes on LUNs as it can keep");
}

/* Only a sole holder shrinks a volume, so a size counts if it was read beside a hold that no writer shared. */
bool file_hold(struct file *f, struct look *l, Hv__LunMode mode, const char *arriving_vm,
	       uint64_t *ret_bytes)
{
	const uint64_t until_ms = mono_ms() + HELD_MS;

	mode = MAX(mode, f->held);
	f->asked = MAX(mode, f->asked);
	for (bool is_settled = false;;) {
		const uint64_t capacity = table_capacity(l->volume);
		const bool may_be_old = !is_settled;
		_cleanup_message_ Hv__LunAnswer *a = log_ask(
		    LOG_REQUEST(HOLD, .volume = f->number, .mode = mode, .bytes = capacity,
				.may_be_old = may_be_old, .arriving_vm = (char *)arriving_vm));

		if (!a || !file_look(f, l))
			return false;
		/* Without its name the volume may be on its way out already. */
		if (!f->held && !table_entry(l->catalog->t, f->number))
			return refuse_plainly(ESTALE);
		is_settled |= a->result == RESULT(GRANTED) && a->others != MODE(WRITE);
		if (table_capacity(l->volume) != capacity ||
		    (ret_bytes && may_be_old && is_settled && a->bytes < capacity))
			continue;
		if (a->result == RESULT(GRANTED)) {
			f->held = mode;
			if (ret_bytes)
				*ret_bytes = a->bytes;
			return true;
		}
		if (a->result != RESULT(HELD) || !await_others(f, mode, until_ms))
			return refuse_hold(l, a);
	}
}

static bool is_deleted(struct file *f)
{
	GUARD(&f->view);

	return f->is_deleted;
}

void file_release(struct file *f)
{
	const Hv__LunMode needed = f->writers ? f->held : f->mapped;
	_cleanup_message_ Hv__LunAnswer *answer = NULL, *forgotten = NULL;

	if (f->asked <= needed)
		return;
	f->held = MIN(needed, f->held);
	answer = log_try(LOG_REQUEST(HOLD, .volume = f->number, .mode = needed,
				     .bytes = f->capacity, .may_be_old = true));
	if (answer)
		f->asked = needed;
	/* A hold that came after the volume's removal has made a new record. */
	if (answer && !needed && is_deleted(f))
		forgotten = log_try(LOG_REQUEST(FORGET, .volume = f->number));
}
