/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/backup.h"

#include "proto/message.h"
#include "proto/tags.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

static int queue_cmp(const void *a, const void *b)
{
	const struct vm *x = a, *y = b;

	if (x->backup.due_us != y->backup.due_us)
		return x->backup.due_us < y->backup.due_us ? -1 : 1;
	return strcmp(x->uuid, y->uuid);
}

static int copies_cmp(const void *a, const void *b)
{
	const struct vm *x = a, *y = b;

	if (x->backup.copy_due_us != y->backup.copy_due_us)
		return x->backup.copy_due_us < y->backup.copy_due_us ? -1 : 1;
	return strcmp(x->uuid, y->uuid);
}

void backups_init(struct backups *b)
{
	set_init(&b->copies, copies_cmp);
	set_init(&b->queue, queue_cmp);
}

void backups_done(struct backups *b)
{
	record_clear(&record_backups, b);
	set_done(&b->queue);
	set_done(&b->copies);
	set_done(&b->restores);
	set_done(&b->prunes);
}

/* ---- queries */

const struct backups *cluster_backups(const struct cluster *c)
{
	return &c->backups;
}

size_t cluster_backup_target_count(const struct cluster *c)
{
	return c->backups.n_targets;
}

const struct backup_target *cluster_backup_target_at(const struct cluster *c, size_t i)
{
	return i < c->backups.n_targets ? &c->backups.targets[i] : NULL;
}

const struct backup_target *cluster_backup_target(const struct cluster *c, const char *name)
{
	const struct backups *b = &c->backups;
	size_t writable = 0;

	for (size_t i = 0; !*name && i < b->n_targets; i++)
		writable += !b->targets[i].as_of_s;
	for (size_t i = 0; i < b->n_targets; i++)
		if (*name ? strcmp(b->targets[i].name, name) == 0
			  : b->n_targets == 1 || (writable == 1 && !b->targets[i].as_of_s))
			return &b->targets[i];
	return NULL;
}

char *backup_no_target_text(const struct cluster *c, const char *name)
{
	if (*name)
		return hv_xasprintf("there is no backup target '%.63s'", name);
	return hv_xstrdup(c->backups.n_targets
			      ? "the cluster has several backup targets: name one with --target"
			      : "the cluster has no backup target yet");
}

size_t cluster_backup_job_count(const struct cluster *c)
{
	return c->backups.n_jobs;
}

const struct backup_job *cluster_backup_job_at(const struct cluster *c, size_t i)
{
	return i < c->backups.n_jobs ? &c->backups.jobs[i] : NULL;
}

const struct backup_job *cluster_backup_job(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->backups.n_jobs; i++)
		if (strcmp(c->backups.jobs[i].name, name) == 0)
			return &c->backups.jobs[i];
	return NULL;
}

const struct backup_run *cluster_backup_run(const struct cluster *c, const char *uuid)
{
	for (size_t i = 0; i < c->backups.n_runs; i++)
		if (strcmp(c->backups.runs[i].uuid, uuid) == 0)
			return &c->backups.runs[i];
	return NULL;
}

const struct backup_run *cluster_backup_run_of(const struct cluster *c, hv_op_id op)
{
	const struct backups *b = &c->backups;

	for (size_t i = 0; i < b->n_runs; i++)
		if (b->runs[i].op == op || b->runs[i].step_op == op)
			return &b->runs[i];
	for (size_t i = 0; i < b->n_waiting; i++)
		if (b->waiting[i].op == op)
			return &b->waiting[i];
	return NULL;
}

const struct backup_run *cluster_backup_waiting(const struct cluster *c, const char *uuid,
						const char *target, uint32_t verb)
{
	for (size_t i = 0; i < c->backups.n_waiting; i++) {
		const struct backup_run *run = &c->backups.waiting[i];

		if (strcmp(run->uuid, uuid) == 0 &&
		    (!target || (run->verb == verb && strcmp(run->target, target) == 0)))
			return run;
	}
	return NULL;
}

bool backup_run_is_waiting(const struct cluster *c, const struct backup_run *run)
{
	for (size_t i = 0; i < c->backups.n_waiting; i++)
		if (&c->backups.waiting[i] == run)
			return true;
	return false;
}

const struct backup_removed *cluster_backup_removed(const struct cluster *c, const char *uuid,
						    const char *target)
{
	for (size_t i = 0; i < c->backups.n_removed; i++) {
		const struct backup_removed *r = &c->backups.removed[i];

		if (strcmp(r->uuid, uuid) == 0 && strcmp(r->target, target) == 0)
			return r;
	}
	return NULL;
}

const struct backup_record *backup_record_find(const struct vm *vm, const char *target)
{
	for (size_t i = 0; i < vm->backup.n_records; i++)
		if (strcmp(vm->backup.records[i].target, target) == 0)
			return &vm->backup.records[i];
	return NULL;
}

bool backup_choice_covers(bool all, const char *job_tags, const char *excluded_tags,
			  const char *tags)
{
	return (all || tags_have_any(tags, job_tags)) && !tags_have_any(tags, excluded_tags);
}

bool backup_job_would_cover(const struct backup_job *job, const struct vm *vm, const char *tags)
{
	uint64_t bit = backup_job_bit(job);

	return (vm->backup.named & bit) ||
	       (!vm->tests_replica && !(vm->backup.excluded & bit) &&
		backup_choice_covers(job->all, job->tags, job->excluded_tags, tags));
}

bool backup_job_covers(const struct backup_job *job, const struct vm *vm)
{
	return backup_job_would_cover(job, vm, vm->tags);
}

bool backup_job_copies_to(const struct backup_job *job, const char *target)
{
	return job->copy_to && strcmp(job->copy_to, target) == 0;
}

bool backup_job_uses(const struct backup_job *job, const char *target)
{
	return strcmp(job->target, target) == 0 || backup_job_copies_to(job, target);
}

bool backup_run_uses(const struct backup_run *run, const char *target)
{
	return strcmp(run->target, target) == 0 ||
	       (run->source && strcmp(run->source, target) == 0);
}

bool backup_target_written(const struct cluster *c, const struct backup_target *t)
{
	for (size_t i = 0; i < c->backups.n_runs; i++)
		if (backup_run_uses(&c->backups.runs[i], t->name))
			return true;
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct backup_record *r = backup_record_find(c->vms.items[i], t->name);

		if (r && r->good_s)
			return true;
	}
	return t->configuration_s;
}

const struct backup_job *backup_job_of(const struct cluster *c, const struct backup_run *run)
{
	const struct backup_job *job = cluster_backup_job(c, run->job);

	if (!job || (run->source && !backup_job_copies_to(job, run->target)))
		return NULL;
	return strcmp(job->target, run->source ? run->source : run->target) == 0 ? job : NULL;
}

/* The summary tells what the VM's records say, and only these lines are in them. */
static bool is_recorded(const struct journal_line *line)
{
	return (strcmp(line->from, "backup") == 0 || strcmp(line->from, "backup copy") == 0) &&
	       (strcmp(line->to, "failed") == 0 || strcmp(line->to, "not frozen") == 0);
}

bool backup_summary_takes(struct cluster *c, const struct journal_line *line)
{
	const struct vm *vm =
	    is_recorded(line) ? cluster_vm_by_name(c, journal_subject(line->object).vm) : NULL;
	const struct backup_run *run = vm ? cluster_backup_run(c, vm->uuid) : NULL;
	struct backup_job *job = run ? (struct backup_job *)backup_job_of(c, run) : NULL;

	/* While a host works on the run, the line is about one that waits. */
	if (!job || !job->summary || run->step_op || !(vm->backup.summarized & backup_job_bit(job)))
		return false;
	/* Any later backup replaces this failure in the record, and does not make up for it. */
	if (run->verb == HV__BACKUP_WORK__VERB__VERIFY)
		return false;
	if (!job->summary_us)
		job->summary_us = c->now_us + BACKUP_SUMMARY_DELAY_US;
	return true;
}

/* ---- messages */

Hv__BackupTarget *backup_target_message(const struct backup_target *t)
{
	Hv__BackupTarget *m = MESSAGE_NEW(backup_target);

	message_set(&m->name, t->name);
	message_set(&m->location, t->location);
	message_set(&m->password, t->password);
	message_set(&m->former_password, t->former_password ? t->former_password : "");
	m->password_change = t->password_change;
	m->as_of_s = t->as_of_s;
	message_set(&m->region, t->region);
	message_set(&m->key_id, t->key_id);
	message_set(&m->secret_key, t->secret_key);
	message_set(&m->cluster, t->cluster);
	message_set(&m->writer, t->writer);
	m->bytes_per_s = t->bytes_per_s;
	return m;
}

Hv__BackupTarget *backup_target_for_host(const struct cluster *c, const struct backup_target *t)
{
	Hv__BackupTarget *m = backup_target_message(t);

	backup_target_add_proxy(c, m);
	return m;
}

void backup_target_add_proxy(const struct cluster *c, Hv__BackupTarget *m)
{
	message_freep(&m->proxy);
	m->proxy = text_starts(m->location, "s3:") ? cluster_proxy(c) : NULL;
}

Hv__BackupKeep *backup_keep_message(const struct backup_job *job)
{
	Hv__BackupKeep *m = MESSAGE_NEW(backup_keep);

	m->last = job->last;
	m->hourly = job->hourly;
	m->daily = job->daily;
	m->weekly = job->weekly;
	m->monthly = job->monthly;
	m->yearly = job->yearly;
	message_set(&m->time_zone, job->time_zone);
	return m;
}

Hv__BackupKeep *backup_copy_keep_message(const struct backup_job *job)
{
	const struct copy_keep *keep = &job->copy_keep;
	Hv__BackupKeep *m = backup_keep_message(job);

	if (!keep->own)
		return m;
	m->last = keep->last;
	m->hourly = keep->hourly;
	m->daily = keep->daily;
	m->weekly = keep->weekly;
	m->monthly = keep->monthly;
	m->yearly = keep->yearly;
	return m;
}

Hv__BackupTargetAdd *backup_target_command(const struct backup_target *t)
{
	Hv__BackupTargetAdd *m = MESSAGE_NEW(backup_target_add);

	m->target = backup_target_message(t);
	m->parallel = t->parallel;
	m->capacity_bytes = t->capacity_bytes;
	m->keep_removed_days = t->keep_removed_days;
	return m;
}

Hv__BackupJobAdd *backup_job_command(const struct cluster *c, const struct backup_job *job)
{
	Hv__BackupJobAdd *m = MESSAGE_NEW(backup_job_add);

	message_set(&m->name, job->name);
	message_set(&m->target, job->target);
	message_set(&m->schedule, job->schedule);
	message_set(&m->copy_to, job->copy_to ? job->copy_to : "");
	message_set(&m->tags, job->tags ? job->tags : "");
	m->all = job->all;
	m->keep = backup_keep_message(job);
	m->verify_days = job->verify_days;
	m->test_days = job->test_days;
	m->test_timeout_s = job->test_timeout_s;
	message_set(&m->excluded_tags, job->excluded_tags ? job->excluded_tags : "");
	m->copy_keep = job->copy_keep.own ? backup_copy_keep_message(job) : NULL;
	m->summary = (Hv__BackupJobAdd__Summary)job->summary;
	m->paused = job->paused;
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->backup.excluded & backup_job_bit(job))
			MESSAGE_APPEND(m, excluded_vms, hv_xstrdup(vm->name));
		if (vm->backup.named & backup_job_bit(job))
			MESSAGE_APPEND(m, vms, hv_xstrdup(vm->name));
	}
	return m;
}

/* ---- changes */

static void set_due(struct cluster *c, struct vm *vm, struct set *queue, uint64_t *jobs,
		    uint64_t *since_us, uint64_t due)
{
	if (*jobs == due)
		return;
	if (!due) {
		set_remove(queue, vm);
		*since_us = 0;
	} else if (!*jobs) {
		*since_us = c->now_us;
		set_add(queue, vm);
	}
	*jobs = due;
	vm_touch(c, vm);
}

void vm_set_backup_due(struct cluster *c, struct vm *vm, uint64_t due)
{
	set_due(c, vm, &c->backups.queue, &vm->backup.due, &vm->backup.due_us, due);
}

void vm_set_copy_due(struct cluster *c, struct vm *vm, uint64_t due)
{
	set_due(c, vm, &c->backups.copies, &vm->backup.copy_due, &vm->backup.copy_due_us, due);
}

struct backup_record *backup_record_make(struct cluster *c, struct vm *vm, const char *target)
{
	struct vm_backup *b = &vm->backup;
	struct backup_record *r = (struct backup_record *)backup_record_find(vm, target);

	vm_touch(c, vm);
	if (r)
		return r;
	r = record_list_insert(&b->records, &b->n_records, sizeof(*r), b->n_records);
	r->target = hv_xstrdup(target);
	return r;
}
