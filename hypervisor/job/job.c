/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/job/job.h"

#include "base/clock.h"
#include "proto/message.h"

#include <stdio.h>
#include <string.h>

#define TELL_US (5 * HV_US_PER_S) /* between two messages that only say "it advances" */

enum phase { QUEUED, STEPPING, WAITING, ABANDONED };

struct job_private {
	struct pool_task task; /* first: a task is its private part */
	struct job *job;
	struct job_table *table;
	struct job_private *next; /* order of arrival */
	enum phase phase;
	enum job_step outcome; /* result of the last step */
	bool woken;	       /* an event came in during the step */
	uint64_t turn_us;      /* when its first step began */
	uint64_t step_began_us;
	uint64_t wait_until_us;
	qb_loop_timer_handle timer;
	uint64_t said_us; /* of the latest progress that was told */
	uint32_t said_permille;
	char said_progress[HV_TEXT_MAX];
};

struct job_table {
	qb_loop_t *loop;
	struct pool *pool;
	const struct job_backend *backend;
	void *user;
	struct job_private *first;
	size_t count;
	uint32_t idle_cpus;  /* idle processors at the last look, less the starts begun since */
	uint64_t started_us; /* when the last start ended */
	qb_loop_timer_handle turns; /* set while a start waits for others */
};

static void on_timer(void *data);
static void start_turns(struct job_table *t);

/* ---- life of a job */

/* The copy ends with NULL. */
static char **copy_texts(char *const *texts, size_t n)
{
	char **copy = hv_xcalloc(n + 1, sizeof(char *));

	for (size_t i = 0; i < n; i++)
		copy[i] = hv_xstrdup(texts[i]);
	return copy;
}

static void free_texts(char **texts)
{
	for (size_t i = 0; texts && texts[i]; i++)
		free(texts[i]);
	free(texts);
}

static void job_freep(struct job **j)
{
	if (!*j)
		return;
	free((*j)->xml);
	free((*j)->target_uri);
	hv__hv_task__free_unpacked((*j)->task, NULL);
	hv__backup_work__free_unpacked((*j)->backup, NULL);
	hv__replica_duty__free_unpacked((*j)->rounds, NULL);
	hv__migration_terms__free_unpacked((*j)->terms, NULL);
	hv__carry_scope__free_unpacked((*j)->scope, NULL);
	message_freep(&(*j)->devices);
	free((*j)->memory_file);
	free((*j)->leftover);
	free((*j)->last_host);
	free((*j)->device_models);
	free_texts((*j)->overlays);
	free_texts((*j)->places);
	job_forget_found(*j);
	free((*j)->priv);
	free(*j);
}

static void disarm(struct job_private *p)
{
	if (p->timer)
		qb_loop_timer_del(p->table->loop, p->timer);
	p->timer = 0;
}

static bool awaits_exit(const struct job_private *p)
{
	return p->table->backend->qemu && job_kind_has(p->job->kind, JOB_AWAITS_EXIT);
}

static void arm(struct job_private *p, uint64_t at_us)
{
	uint64_t now = mono_us();
	uint64_t in_us = at_us > now ? at_us - now : 0;

	if (awaits_exit(p) && p->phase != WAITING && p->job->deadline_us > now + JOB_STUCK_US)
		in_us = HV_US_PER_S; /* for job_follow_exit() */
	disarm(p);
	qb_loop_timer_add(p->table->loop, QB_LOOP_MED, in_us * 1000, p, on_timer, &p->timer);
}

static void forget(struct job_private *p)
{
	struct job_table *t = p->table;
	struct job_private **at = &t->first;
	struct job *j = p->job;

	disarm(p);
	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	t->count--;
	if (t->backend->release)
		t->backend->release(j, t->user);
	job_freep(&j);
}

static void answer(struct job_private *p)
{
	p->table->backend->answer(p->job, p->table->user);
}

static void answer_and_forget(struct job_private *p)
{
	struct job_table *t = p->table;

	if (p->job->kind == HV_JOB_START)
		t->started_us = mono_us();
	answer(p);
	forget(p);
	start_turns(t);
}

/* ---- steps */

static void run_step(struct pool_task *task)
{
	struct job_private *p = (struct job_private *)task;

	p->outcome = p->table->backend->step(p->job, p->table->user);
}

static void step(struct job_private *p)
{
	p->phase = STEPPING;
	p->woken = false;
	p->step_began_us = mono_us();
	if (!p->turn_us)
		p->turn_us = p->step_began_us;
	pool_submit(p->table->pool, &p->task);
	arm(p, p->job->deadline_us > p->step_began_us + JOB_STUCK_US
		   ? p->job->deadline_us
		   : p->step_began_us + JOB_STUCK_US);
}

static void tell_progress(struct job_private *p)
{
	struct job *j = p->job;

	if (j->permille == p->said_permille && strcmp(j->progress, p->said_progress) == 0 &&
	    j->remainder.progress_us < p->said_us + TELL_US)
		return;
	j->advanced = j->remainder.progress_us > p->said_us;
	p->said_us = j->remainder.progress_us;
	p->said_permille = j->permille;
	memcpy(p->said_progress, j->progress, sizeof(p->said_progress));
	p->table->backend->progress(j, p->table->user);
}

static void time_out(struct job_private *p, const char *why)
{
	p->job->observed = HV__OBSERVED__OBSERVED_UNKNOWN;
	job_finish(p->job, HV_TIMEOUT, "%s", why);
	answer_and_forget(p);
}

static void step_done(struct pool_task *task)
{
	struct job_private *p = (struct job_private *)task;
	struct job_table *t = p->table;
	struct job *j = p->job;

	if (p->phase == ABANDONED) {
		t->backend->late(j, t->user);
		forget(p);
		start_turns(t);
	} else if (p->outcome == JOB_DONE) {
		answer_and_forget(p);
	} else if (p->step_began_us >= j->deadline_us) {
		time_out(p, "the job did not end in time");
	} else if (p->woken) {
		tell_progress(p);
		step(p);
	} else {
		tell_progress(p);
		p->phase = WAITING;
		p->wait_until_us = j->wait_ms ? mono_us() + j->wait_ms * HV_US_PER_MS : UINT64_MAX;
		arm(p, p->wait_until_us < j->deadline_us ? p->wait_until_us : j->deadline_us);
	}
}

/*
 * The deadline has passed and the step has not returned: the job is answered now, and its thread is
 * lost for the pool until the call returns. A step that was still in the pool's queue never began.
 */
static void abandon(struct job_private *p)
{
	const char *doing = atomic_load(&p->job->doing);
	/*
	 * The step may still write to its job, so the answer uses only the job's constant members.
	 */
	struct job said = {.id = p->job->id, .attempt = p->job->attempt, .kind = p->job->kind};

	if (pool_give_up(p->table->pool, &p->task)) {
		time_out(p, "all workers are held up in calls to libvirt");
		return;
	}
	memcpy(said.uuid, p->job->uuid, sizeof(said.uuid));
	memcpy(said.name, p->job->name, sizeof(said.name));
	job_finish(&said, HV_TIMEOUT, "%s has not returned for %llu ms",
		   doing ? doing : "a call to libvirt",
		   (unsigned long long)(mono_us() - p->step_began_us) / HV_US_PER_MS);
	p->phase = ABANDONED;
	p->table->backend->answer(&said, p->table->user);
	start_turns(p->table);
}

static void on_timer(void *data)
{
	struct job_private *p = data;
	uint64_t now = mono_us();

	p->timer = 0;
	if (awaits_exit(p) && p->job->deadline_us < now + JOB_EXIT_US)
		job_follow_exit(p->job, p->table->backend->qemu(p->job->name, p->job->uuid));
	if (p->phase == WAITING)
		step(p);
	else if (now < p->job->deadline_us)
		arm(p, p->job->deadline_us);
	else if (p->phase == QUEUED)
		time_out(p, "another operation on this VM did not end in time");
	else if (p->phase == STEPPING)
		abandon(p);
}

/* ---- turns */

static bool needs_vm(const struct job *j)
{
	return !job_kind_has(j->kind, JOB_OF_BACKUP) && !job_kind_has(j->kind, JOB_LOOKS);
}

/* A reader that hangs in libvirt keeps nothing from killing or starting the VM. */
static bool waits_for_readers(const struct job *j)
{
	return needs_vm(j) && j->kind != HV_JOB_DESTROY && j->kind != HV_JOB_START;
}

static bool backup_excludes(const struct job_private *earlier, const struct job *later)
{
	const struct job *first = earlier->job;

	if (first->backup && later->backup)
		return true;
	if (later->backup)
		return job_kind_has(later->kind, JOB_GIVES_WAY) && needs_vm(first);
	return job_kind_has(first->kind, JOB_GIVES_WAY) && waits_for_readers(later) &&
	       earlier->phase != ABANDONED;
}

static bool excludes(const struct job_private *earlier, const struct job_private *later)
{
	if (strcmp(earlier->job->uuid, later->job->uuid) != 0)
		return false;
	if (earlier->job->kind == HV_JOB_DROP_COPY || later->job->kind == HV_JOB_DROP_COPY)
		return false; /* it waits by itself until the VM is absent */
	if (earlier->job->backup || later->job->backup)
		return backup_excludes(earlier, later->job);
	if (job_kind_has(earlier->job->kind, JOB_OF_TASK))
		return job_kind_has(later->job->kind, JOB_OF_TASK);
	if (earlier->phase == ABANDONED)
		return false;
	return !job_kind_has(later->job->kind, JOB_LOOKS) ||
	       !job_kind_has(earlier->job->kind, JOB_LONG);
}

static bool may_start(const struct job_private *p)
{
	const struct job_table *t = p->table;

	if (needs_vm(p->job) && t->backend->make_way &&
	    !t->backend->make_way(p->job->uuid, t->user) && waits_for_readers(p->job))
		return false;
	for (const struct job_private *e = p->table->first; e != p; e = e->next)
		if (excludes(e, p))
			return false;
	return true;
}

static uint32_t starts_at_work(const struct job_table *t)
{
	uint64_t now = mono_us();
	uint32_t n = 0;

	for (const struct job_private *p = t->first; p; p = p->next)
		n += p->job->kind == HV_JOB_START && p->phase != ABANDONED && p->turn_us &&
		     now - p->turn_us < START_SLOW_US;
	return n;
}

static bool start_fits(const struct job_private *p)
{
	struct job_table *t = p->table;
	bool first_runs = t->started_us && mono_us() - t->started_us < START_SLOW_US;
	uint32_t others;

	if (p->job->kind != HV_JOB_START)
		return true;
	others = starts_at_work(t);
	if (p->job->starts_at_a_time)
		return others < p->job->starts_at_a_time;
	if (!others) {
		t->backend->idle_cpus(t->user); /* starts a new measurement */
		t->idle_cpus = 0;
		return true;
	}
	/* Once the first VM runs, a second start may use the time in which the first waits. */
	if (first_runs && others < 2)
		return true;
	if (t->idle_cpus <= (first_runs ? 0 : START_FIRST_CPUS))
		return false;
	t->idle_cpus--;
	return true;
}

static void on_turns(void *data)
{
	struct job_table *t = data;

	t->turns = 0;
	t->idle_cpus = t->backend->idle_cpus(t->user);
	start_turns(t);
	t->idle_cpus = 0;
}

static void start_turns(struct job_table *t)
{
	bool held = false;

	for (struct job_private *p = t->first; p; p = p->next) {
		if (p->phase != QUEUED || !may_start(p))
			continue;
		if (start_fits(p))
			step(p);
		else
			held = true;
	}
	if (held && !t->turns)
		qb_loop_timer_add(t->loop, QB_LOOP_MED, START_LOOK_US * 1000, t, on_turns,
				  &t->turns);
}

static void wake(struct job_private *p)
{
	if (p->phase == STEPPING)
		p->woken = true;
	else if (p->phase == WAITING)
		step(p);
}

static void end_early(struct job_private *p)
{
	atomic_store(&p->job->cancel, true);
	wake(p);
}

/* A DESTROY does not wait until a guest has shut down or a migration has converged. */
static void supersede(struct job_private *by)
{
	for (struct job_private *p = by->table->first; p != by; p = p->next) {
		if (p->phase == ABANDONED || strcmp(p->job->uuid, by->job->uuid) != 0 ||
		    job_kind_has(p->job->kind, JOB_SUPERSEDES) ||
		    job_kind_has(p->job->kind, JOB_OF_TASK) || p->job->backup ||
		    p->job->kind == HV_JOB_DROP_COPY)
			continue;
		atomic_store(&p->job->superseded, true);
		end_early(p);
	}
}

static void make_way(struct job_private *by)
{
	for (struct job_private *p = by->table->first; p != by; p = p->next) {
		if (!job_kind_has(p->job->kind, JOB_GIVES_WAY) ||
		    strcmp(p->job->uuid, by->job->uuid) != 0)
			continue;
		atomic_store(&p->job->superseded, true);
		end_early(p);
	}
}

/* ---- requests */

static struct job *job_from(const Hv__HvJob *r)
{
	struct job *j = hv_xcalloc(1, sizeof(*j));

	j->id = r->id;
	j->attempt = r->attempt;
	j->kind = (enum hv_job)r->kind;
	j->timeout_ms = r->timeout_ms;
	j->stall_ms = r->stall_ms;
	j->paused_ok = r->paused_ok;
	j->unsafe = r->unsafe;
	j->clear_text = r->clear_text;
	j->reset_if = r->reset_if;
	j->accepted_us = mono_us();
	snprintf(j->uuid, sizeof(j->uuid), "%s", r->uuid);
	snprintf(j->name, sizeof(j->name), "%s", r->name);
	snprintf(j->target_name, sizeof(j->target_name), "%s", r->target_name);
	snprintf(j->memory_address, sizeof(j->memory_address), "%s", r->memory_address);
	return j;
}

static void refuse(struct job_table *t, const Hv__HvJob *r, enum hv_rc rc, const char *why)
{
	_cleanup_(job_freep) struct job *j = job_from(r);

	job_finish(j, rc, "%s", why);
	t->backend->answer(j, t->user);
}

/* The latest job of that id that was not abandoned. */
static struct job_private *find(struct job_table *t, uint64_t id)
{
	struct job_private *found = NULL;

	for (struct job_private *p = t->first; p; p = p->next)
		if (p->job->id == id && p->phase != ABANDONED)
			found = p;
	return found;
}

/* Does a job that is under way serve the request? A cancelled job serves no new attempt. */
static bool under_way(struct job_table *t, const Hv__HvJob *r)
{
	struct job_private *p = find(t, r->id);

	if (!p)
		return false;
	if (p->job->attempt != r->attempt && atomic_load(&p->job->cancel))
		return false;
	p->job->attempt = r->attempt;
	return true;
}

static struct job_private *append(struct job_table *t, const Hv__HvJob *r)
{
	struct job_private *p = hv_xcalloc(1, sizeof(*p)), **at = &t->first;
	struct job *j = job_from(r);

	j->xml = hv_xmemdup(r->xml.data, r->xml.len);
	j->xml_len = r->xml.len;
	j->task = r->task ? message_copy(&r->task->base) : NULL;
	j->backup = r->backup ? message_copy(&r->backup->base) : NULL;
	j->rounds = r->rounds ? message_copy(&r->rounds->base) : NULL;
	j->scope = r->scope ? message_copy(&r->scope->base) : NULL;
	j->devices = r->devices ? message_copy(&r->devices->base) : NULL;
	j->terms = r->terms ? message_copy(&r->terms->base) : MESSAGE_NEW(migration_terms);
	j->target_uri = hv_xstrdup(r->target_uri);
	j->check_target = r->check_target;
	j->restarts = r->restarts;
	j->memory_file = hv_xstrdup(r->memory_file);
	j->leftover = hv_xstrdup(r->leftover);
	j->last_host = hv_xstrdup(r->last_host);
	j->last_uncopied = r->last_uncopied;
	j->set_clock = r->set_clock;
	j->migration = r->migration;
	j->find_overlays = r->find_overlays;
	j->starts_at_a_time = r->starts_at_a_time;
	j->overlays = copy_texts(r->overlays, r->n_overlays);
	j->n_overlays = r->n_overlays;
	j->places = copy_texts(r->places, r->n_places);
	j->n_places = r->n_places;
	p->said_us = j->accepted_us;
	job_advanced(j, j->accepted_us);
	if (!j->stall_ms)
		j->deadline_us =
		    j->accepted_us + t->backend->deadline_ms(j, t->user) * HV_US_PER_MS;
	j->priv = p;
	p->job = j;
	p->table = t;
	p->task.run = run_step;
	p->task.done = step_done;
	while (*at)
		at = &(*at)->next;
	*at = p;
	t->count++;
	return p;
}

void job_submit(struct job_table *t, const Hv__HvJob *r)
{
	const char *wrong = job_request_fault(r);
	struct job_private *p;

	if (wrong) {
		refuse(t, r, HV_BAD_INPUT, wrong);
		return;
	}
	if (under_way(t, r))
		return;
	if (t->count >= JOB_MAX) {
		refuse(t, r, HV_LIMIT, "too many jobs are waiting on this host");
		return;
	}
	p = append(t, r);
	if (job_kind_has(r->kind, JOB_SUPERSEDES))
		supersede(p);
	if (needs_vm(p->job))
		make_way(p);
	arm(p, p->job->deadline_us);
	start_turns(t);
}

void job_cancel(struct job_table *t, uint64_t id)
{
	struct job_private *p = find(t, id);

	if (p)
		end_early(p); /* earlier attempts of that id were cancelled before */
}

void job_wake(struct job_table *t, const char *uuid)
{
	for (struct job_private *p = t->first; p; p = p->next)
		if (!uuid || strcmp(p->job->uuid, uuid) == 0)
			wake(p);
}

void job_guest_booted(struct job_table *t, const char *uuid)
{
	for (struct job_private *p = t->first; p; p = p->next)
		if (strcmp(p->job->uuid, uuid) == 0)
			atomic_fetch_add(&p->job->boots, 1);
	job_wake(t, uuid);
}

bool job_needs_vm(const struct job_table *t, const char *uuid)
{
	for (const struct job_private *p = t->first; p; p = p->next)
		if (needs_vm(p->job) && strcmp(p->job->uuid, uuid) == 0)
			return true;
	return false;
}

void job_retry(struct job_table *t)
{
	start_turns(t);
}

size_t job_count(const struct job_table *t)
{
	return t->count;
}

struct job_table *job_table_new(qb_loop_t *loop, struct pool *pool,
				const struct job_backend *backend, void *user)
{
	struct job_table *t = hv_xcalloc(1, sizeof(*t));

	t->loop = loop;
	t->pool = pool;
	t->backend = backend;
	t->user = user;
	return t;
}

void job_table_free(struct job_table *t)
{
	if (!t)
		return;
	while (t->first)
		forget(t->first);
	if (t->turns)
		qb_loop_timer_del(t->loop, t->turns);
	free(t);
}
