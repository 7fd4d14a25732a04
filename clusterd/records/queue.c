/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The queues of each storage, the programs that work them off, and the conditions that follow. */
#include "clusterd/records/keeper_priv.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/deadline.h"
#include "base/text.h"
#include "clusterd/process/logging.h"
#include "proto/message.h"
#include "resource/controller/vm/vm_record.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"
#include "resource/state/cluster_id.h"

#include <sys/param.h>

#define HANGS_MS 60000 /* without output */
#define RETRY_US HV_US_PER_S
#define RETRY_MAX_US (10 * HV_US_PER_S)
#define BEHIND_US (15 * HV_US_PER_S) /* then it is a condition */
#define ORDER_US (50 * HV_US_PER_MS) /* between two looks whether a VM's new record is written */
#define WORKING_MAX 8		     /* programs at a time; those that hang do not count */
/* Records are checked twice a minute, or as often as these costs allow. */
#define CHECK_MIN_US (30 * HV_US_PER_S)
#define CHECK_VM_US (100 * HV_US_PER_MS)
#define CHECK_PLACE_US HV_US_PER_S
#define FIRST_SURVEY_US (10 * HV_US_PER_S)
#define CHECKS_A_SURVEY 10
#define SURVEY_LINES_A_TURN 512
#define SURVEY_BYTES (16 << 20)

/* ---- places and queues */

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct place *)a)->name, ((const struct place *)b)->name);
}

static int by_due(const void *left, const void *right)
{
	const struct entry *a = left, *b = right;

	if (a->due_us != b->due_us)
		return a->due_us < b->due_us ? -1 : 1;
	return (a->serial > b->serial) - (a->serial < b->serial);
}

void places_init(struct record_keeper *k)
{
	set_init(&k->places, by_name);
}

struct place *place_get(struct record_keeper *k, const char *name, uint64_t now_us)
{
	struct place *p = set_find(&k->places, &(struct place){.name = (char *)name});

	if (p)
		return p;
	p = hv_xcalloc(1, sizeof(*p));
	p->name = hv_xstrdup(name);
	p->keeper = k;
	p->survey_us = now_us + FIRST_SURVEY_US + k->places.count * CHECK_PLACE_US;
	for (enum rank rank = 0; rank < RANK_COUNT; rank++)
		set_init(&p->queues[rank], by_due);
	set_add(&k->places, p);
	k->serve_us = deadline_sooner(k->serve_us, p->survey_us);
	return p;
}

static void raise_behind(struct place *p, const char *subject, const char *cause)
{
	if (p->raised && (!subject || strcmp(p->raised, subject) != 0))
		condition_set(CONDITION_RECORD_BEHIND, p->raised, NULL);
	free(p->raised);
	p->raised = subject ? hv_xstrdup(subject) : NULL;
	if (subject)
		condition_set(CONDITION_RECORD_BEHIND, subject, cause);
}

void place_free(struct place *p)
{
	child_watch_stop(&p->writer);
	child_watch_stop(&p->surveyor);
	raise_behind(p, NULL, NULL);
	for (enum rank rank = 0; rank < RANK_COUNT; rank++)
		set_done(&p->queues[rank]);
	free(p->survey);
	free(p->error);
	free(p->name);
	free(p);
}

bool place_answers(const struct place *p, uint64_t now_us)
{
	return !p->is_unusable && (!p->writer.child || now_us < p->sent_us + RECORD_WAIT_US);
}

void entry_set_foreign(struct entry *e, const char *vm, const char *cause)
{
	if (e->foreign && (!vm || strcmp(e->foreign, vm) != 0))
		condition_set(CONDITION_RECORD_FOREIGN, e->foreign, NULL);
	free(e->foreign);
	e->foreign = vm ? hv_xstrdup(vm) : NULL;
	if (vm)
		condition_set(CONDITION_RECORD_FOREIGN, vm, cause);
}

void entry_queue(struct entry *e, enum rank rank, uint64_t due_us)
{
	struct record_keeper *k = e->place->keeper;

	if (e->rank != RANK_NONE)
		set_remove(&e->place->queues[e->rank], e);
	e->rank = rank;
	e->due_us = due_us;
	e->serial = ++k->serial;
	if (rank != RANK_NONE) {
		set_add(&e->place->queues[rank], e);
		k->serve_us = deadline_sooner(k->serve_us, due_us);
		return;
	}
	entry_set_foreign(e, NULL, NULL);
	e->behind_us = e->failures = e->misses = 0;
	e->unconfirmed = e->awaited = false;
}

static uint64_t check_period_us(const struct record_keeper *k)
{
	uint64_t cost_us = k->vms.count * CHECK_VM_US + k->places.count * CHECK_PLACE_US;

	return (cost_us / CHECK_MIN_US + 1) * CHECK_MIN_US;
}

/* Checks that fall due together share a program. */
uint64_t next_check_us(const struct record_keeper *k, uint64_t now_us)
{
	uint64_t at_us = now_us + check_period_us(k);

	return at_us - at_us % (CHECK_MIN_US / 3);
}

/* ---- outcomes */

static void try_again(struct entry *e, uint64_t now_us)
{
	e->failures++;
	if (e->behind_us)
		entry_queue(e, RANK_BULK, now_us + MIN(e->failures * RETRY_US, RETRY_MAX_US));
	else
		entry_queue(e, RANK_CHECK, next_check_us(e->place->keeper, now_us));
}

/* Disks that are missing now may come with a task's next step, or with their mount. */
static uint64_t due_after(struct entry *e, enum record_outcome outcome, uint64_t now_us)
{
	uint64_t check_us = next_check_us(e->place->keeper, now_us);

	e->misses = outcome == RECORD_NO_DISK ? e->misses + 1 : 0;
	return e->misses && e->misses < 4 ? now_us + (RETRY_US << 2 * (e->misses - 1)) : check_us;
}

static void take_outcome(struct entry *e, const char *vm, const char *line, uint64_t now_us)
{
	enum record_outcome outcome = (enum record_outcome) * line;

	if (outcome == RECORD_TAKEN)
		log_notice("VM %s: its record in %s was that of %s, and is replaced", vm, e->site,
			   line + 1);
	if (e->renewed || e->rank == RANK_NONE)
		return;
	e->awaited = false;
	/* If this host is still current later, that record is of a history that the log has given up. */
	e->overrules = outcome == RECORD_AHEAD;
	if (outcome == RECORD_AHEAD) {
		entry_queue(e, RANK_CHECK, now_us + RETRY_MAX_US);
		return;
	}
	if (e->leaves) {
		keeper_has_left(e->place->keeper, e);
		return;
	}
	e->behind_us = e->failures = 0;
	e->unconfirmed &= outcome == RECORD_NO_DISK || outcome == RECORD_FOREIGN;
	entry_set_foreign(e, outcome == RECORD_FOREIGN ? vm : NULL, line + 1);
	entry_queue(e, RANK_CHECK, due_after(e, outcome, now_us));
}

static void note_error(struct place *p, const struct child_result *r)
{
	hv_text_flatten(r->errors);
	if (r->end == CHILD_NOT_STARTED)
		text_set(&p->error, "the program " RECORD_PROGRAM " cannot be started");
	else
		text_set_optional(&p->error, r->end == CHILD_EXITED ? r->errors : "");
}

static void on_written(const struct child_result *r, void *user)
{
	struct place *p = user;
	const uint64_t now_us = mono_us();
	size_t done = 0;

	for (char *rest = r->output, *line; done < p->n_sent && (line = strsep(&rest, "\n"));) {
		const char *said = text_after(line, RECORD_LINE);
		struct entry *e = p->sent[done];

		if (!said || !*said)
			continue;
		if (e && *said == RECORD_DIFFERS && !e->behind_us && e->rank != RANK_NONE)
			e->behind_us = now_us;
		if (*said == RECORD_DIFFERS)
			continue;
		p->sent[done] = NULL;
		if (e) {
			e->sent = false;
			take_outcome(e, p->sent_vms[done], said, now_us);
		}
		done++;
	}
	if (r->status != 0)
		note_error(p, r);
	for (size_t i = done; i < p->n_sent; i++) {
		struct entry *e = p->sent[i];

		if (e)
			e->sent = false;
		if (e && e->rank != RANK_NONE && r->status != 0 && i == done) {
			e->awaited = false;
			try_again(e, now_us);
		}
	}
	p->n_sent = 0;
	p->rest_us = r->status != 0 && !done ? now_us + RETRY_US / 4 : 0;
	p->keeper->serve_us = now_us;
	p->keeper->wake(p->keeper->user);
}

static void on_surveyed(const struct child_result *r, void *user)
{
	struct place *p = user;

	p->survey_us =
	    mono_us() + (r->status == 0 ? CHECKS_A_SURVEY : 1) * check_period_us(p->keeper);
	text_set(&p->survey, r->status == 0 && !r->output_cut ? r->output : "");
	p->keeper->serve_us = mono_us();
	p->keeper->wake(p->keeper->user);
}

/* Takes some lines off its end. */
static void read_survey(struct place *p, const struct record_moment *m)
{
	size_t len = strlen(p->survey);

	for (size_t n = 0; len && n < SURVEY_LINES_A_TURN; n++) {
		const char *before = memrchr(p->survey, '\n', len);
		char *site = (char *)text_after(before ? before + 1 : p->survey, RECORD_LINE);
		const char *uuid = strsep(&site, " ");

		if (site && hv_uuid_valid(uuid) &&
		    storage_of_site(m->c, site) == cluster_storage_by_place(m->c, p->name))
			keeper_review(p->keeper, m, p, uuid, site);
		len = before ? (size_t)(before - p->survey) : 0;
		p->survey[len] = '\0';
	}
	if (!len)
		free(steal_ptr(p->survey));
}

/* ---- programs */

static Hv__RecordJob *job_new(const struct place *p, const struct record_moment *m)
{
	const struct storage *s = cluster_storage_by_place(m->c, p->name);
	Hv__RecordJob *job = MESSAGE_NEW(record_job);

	message_set(&job->place, p->name);
	if (s && s->key)
		job->storage = storage_add_of(s);
	job->cluster_id = cluster_id_text(m->c);
	job->index = cluster_index(m->c);
	job->wall_ms = cluster_wall_ms(m->c);
	return job;
}

static void start(struct place *p, struct child_watch *w, const char *verb,
		  const Hv__RecordJob *job, child_ended *ended)
{
	ProtobufCBinaryData input = message_pack(&job->base);

	child_watch_start(
	    w, p->keeper->loop, QB_LOOP_MED,
	    &(struct child_spec){.argv = (const char *const[]){p->keeper->program, verb, NULL},
				 .input = input.data,
				 .input_len = input.len,
				 .out = CHILD_KEEP,
				 .err = CHILD_KEEP,
				 .output_max = SURVEY_BYTES,
				 .timeout_ms = HANGS_MS,
				 .grace_ms = CHILD_FOREVER,
				 .flags = CHILD_STALL},
	    ended, p);
	free(input.data);
}

/* NULL: the VM has changed since the latest look, and the next one decides. */
static Hv__RecordOrder *order_of(const struct record_moment *m, const Hv__RecordJob *job,
				 const struct entry *e, const struct vm *vm)
{
	_cleanup_message_ Hv__RecordOrder *o = MESSAGE_NEW(record_order);
	_cleanup_record_sites_ struct record_sites sites = {0};
	const struct record_site *site;

	if (vm)
		sites = record_sites_of(m->c, vm, kept_cache_read(m->kept, m->c, vm), m->self);
	site = record_site_find(&sites, e->site);
	if (e->leaves == (vm && site && site->is_ours))
		return NULL;
	message_set(&o->uuid, e->vm->uuid);
	message_set(&o->site, e->site);
	o->overrules = e->overrules;
	if (e->leaves) {
		o->left_as = vm ? RECORD_ROLE(SUPERSEDED) : RECORD_ROLE(REMOVED);
		message_set(&o->holder,
			    site && local_host_name(m->c, vm) ? local_host_name(m->c, vm) : "");
		return site && !*o->holder ? NULL : steal_ptr(o);
	}
	o->is_prefix = site->is_prefix;
	o->record = record_for_site(m->c, vm, site);
	o->takes_over = vm_claims_record(vm) || site->is_prefix;
	message_set(&o->record->cluster_id, job->cluster_id);
	message_set(&o->record->cluster, m->cluster_name);
	o->record->index = job->index;
	o->record->wall_ms = job->wall_ms;
	return steal_ptr(o);
}

/* Until the VM's new sites have its record, the old one is the only one that leads to its data. */
static bool leaves_too_soon(const struct entry *e, uint64_t now_us)
{
	for (size_t i = 0; e->leaves && i < e->vm->n_entries; i++) {
		const struct entry *other = e->vm->entries[i];

		if (!other->leaves && other->rank == RANK_CHANGE &&
		    place_answers(other->place, now_us))
			return true;
	}
	return false;
}

static struct entry *due_at(const struct set *queue, size_t i, uint64_t now_us)
{
	struct entry *e = i < queue->count ? queue->items[i] : NULL;

	return e && e->due_us <= now_us ? e : NULL;
}

/* A job that waits for its record shares the program with nothing else. */
static void send_orders(struct place *p, const struct record_moment *m, const struct set *queue)
{
	_cleanup_message_ Hv__RecordJob *job = job_new(p, m);
	const bool awaited = due_at(queue, 0, m->now_us)->awaited;
	const size_t most = queue == &p->queues[RANK_CHECK] ? ORDERS_MAX : WRITES_MAX;
	struct entry *e;

	for (size_t n = 0; n < most && (e = due_at(queue, p->n_sent, m->now_us)); n++) {
		const struct vm *vm = cluster_vm(m->c, e->vm->uuid);
		Hv__RecordOrder *o;

		if ((awaited && !e->awaited) ||
		    (n >= WRITES_MAX && m->kept->must_pause && m->kept->must_pause()))
			break;
		o = leaves_too_soon(e, m->now_us) ? NULL : order_of(m, job, e, vm);
		if (!o) {
			e->awaited = false;
			entry_queue(e, e->rank, m->now_us + ORDER_US);
			continue;
		}
		MESSAGE_APPEND(job, orders, o);
		e->sent = true;
		e->renewed = false;
		snprintf(p->sent_vms[p->n_sent], sizeof(*p->sent_vms), "%s", vm ? vm->name : "");
		p->sent[p->n_sent++] = e;
	}
	p->sent_us = m->now_us;
	if (p->n_sent)
		start(p, &p->writer, "write", job, on_written);
}

/* Returns when to look again. */
static uint64_t judge(struct place *p, const struct record_moment *m, const struct storage *s)
{
	uint64_t since_us = 0;

	for (enum rank rank = 0; rank < RANK_CHECK; rank++)
		for (size_t i = 0; i < p->queues[rank].count; i++)
			since_us = deadline_sooner(
			    since_us, ((const struct entry *)p->queues[rank].items[i])->behind_us);
	if (!since_us)
		free(steal_ptr(p->error));
	if (!since_us || m->now_us < since_us + BEHIND_US)
		raise_behind(p, NULL, NULL);
	else if (p->is_unusable)
		raise_behind(p, s->name, "the host cannot use the storage");
	else
		raise_behind(p, s ? s->name : p->name,
			     p->error ? p->error : "it does not answer in time");
	return since_us ? m->now_us + RETRY_US : 0;
}

static uint64_t serve_survey(struct place *p, const struct record_moment *m,
			     const struct storage *s)
{
	_cleanup_message_ Hv__RecordJob *job = NULL;

	if (p->survey && p->keeper->passes)
		return m->now_us + RETRY_US;
	if (p->survey)
		read_survey(p, m);
	if (p->survey)
		return m->now_us + 1;
	if (!s || p->surveyor.child)
		return 0;
	if (m->now_us < p->survey_us)
		return p->survey_us;
	if (p->is_unusable || (storage_shares_records(s) && storage_caretaker(m->c, s) != m->self))
		return p->survey_us = m->now_us + check_period_us(p->keeper);
	job = job_new(p, m);
	start(p, &p->surveyor, "survey", job, on_surveyed);
	return 0;
}

/* Without its storage a pool cannot be reached. */
static void give_up_all(struct place *p)
{
	for (enum rank rank = 0; rank < RANK_COUNT; rank++)
		for (size_t i = p->queues[rank].count; i-- > 0;)
			if (((struct entry *)p->queues[rank].items[i])->leaves)
				keeper_has_left(p->keeper, p->queues[rank].items[i]);
}

static uint64_t serve(struct place *p, const struct record_moment *m, size_t *working)
{
	const struct storage *s = cluster_storage_by_place(m->c, p->name);
	const struct node *self = cluster_node(m->c, m->self);
	uint64_t at_us;

	p->is_unusable = s && !(self && storage_standing_usable(storage_standing(s, self)));
	if (!s && *p->name != '/')
		give_up_all(p);
	at_us = deadline_sooner(serve_survey(p, m, s), judge(p, m, s));
	for (enum rank rank = 0; rank < RANK_COUNT && !p->writer.child; rank++) {
		const struct set *queue = &p->queues[rank];
		bool may = !p->is_unusable && m->now_us >= p->rest_us && *working < WORKING_MAX;

		if (may && due_at(queue, 0, m->now_us))
			send_orders(p, m, queue);
		*working += p->writer.child != NULL;
		if (queue->count && !p->writer.child)
			at_us =
			    deadline_sooner(at_us, MAX(((struct entry *)queue->items[0])->due_us,
						       may ? 0 : m->now_us + RETRY_US / 4));
	}
	return at_us;
}

uint64_t places_serve(struct record_keeper *k, const struct record_moment *m)
{
	size_t working = 0;
	uint64_t at_us = 0;

	k->serve_us = 0;
	for (size_t i = 0; i < k->places.count; i++) {
		const struct place *p = k->places.items[i];

		working += p->writer.child && m->now_us < p->sent_us + RETRY_US / 4;
	}
	for (size_t i = k->places.count; i-- > 0;) {
		struct place *p = k->places.items[i];

		at_us = deadline_sooner(at_us, serve(p, m, &working));
		if (p->n_entries || p->writer.child || p->surveyor.child ||
		    cluster_storage_by_place(m->c, p->name))
			continue;
		set_remove(&k->places, p);
		place_free(p);
	}
	return deadline_sooner(at_us, k->serve_us);
}
