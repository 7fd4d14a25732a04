/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The dates of backup jobs. */
#include "base/deadline.h"
#include "resource/controller/backup/copy.h"
#include "resource/state/journal.h"

/* A date that goes back by less repeats no backup. By more, it would leave VMs without any. */
#define SET_BACK_S 86400

void backup_job_redate(struct cluster *c, struct backup_job *job)
{
	job->after_s = backup_date_s(c);
	job->due_s = 0;
	job->dateless = false;
	free(steal_ptr(job->problem));
}

void backup_due_seen(struct cluster *c, const Hv__BackupDue *ev)
{
	struct backup_job *job = (struct backup_job *)cluster_backup_job(c, ev->job);

	if (!job || job->due_s || job->after_s != ev->after_s ||
	    strcmp(job->schedule, ev->schedule) != 0 || strcmp(job->time_zone, ev->time_zone) != 0)
		return;
	if (!ev->due_s && !job->dateless)
		journal(c, SEV_ERROR, "backup job", job->name, "", "no next date", ev->problem);
	job->due_s = ev->due_s;
	job->dateless = !ev->due_s;
	text_set(&job->problem, ev->problem);
}

static const char *overdue_cause(const struct cluster *c, const struct backup_job *job,
				 const struct vm *vm)
{
	const struct backup_record *r = backup_record_find(vm, job->target);
	hv_node_id node;
	const char *why = backup_reader(c, vm, &node);

	if (cluster_backup_run(c, vm->uuid))
		return "its backup has not ended yet";
	if (vm->backup.due & backup_job_bit(job))
		return why ? why : "it still waits for its turn";
	return r && r->text ? r->text : "its backup was not finished";
}

/* The job gets a single alert: a target that is gone concerns all of its VMs. */
static void tell_overdue(struct cluster *c, const struct backup_job *job)
{
	uint64_t bit = backup_job_bit(job);
	_cleanup_free_ char *cause = NULL;
	const struct vm *first = NULL;
	unsigned count = 0;

	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (!(vm->backup.unmet & ~vm->backup.overdue & bit))
			continue;
		first = first ? first : vm;
		count++;
	}
	if (!first)
		return;
	cause =
	    hv_xasprintf("%u VM%s no good backup since the job was due last. %s: %.300s", count,
			 count == 1 ? " has" : "s have", first->name, overdue_cause(c, job, first));
	journal(c, SEV_ERROR, "backup job", job->name, "", "overdue", cause);
}

static void fire(struct cluster *c, struct backup_job *job)
{
	uint64_t bit = backup_job_bit(job);

	tell_overdue(c, job);
	backup_copies_fire(c, job);
	backup_configuration_owe(c, job);
	backup_summary_begin(c, job);
	/* In the queue's order, so that each VM is appended. */
	for (size_t i = 0; i < c->by_uuid.count; i++) {
		struct vm *vm = c->by_uuid.items[i];

		if (!backup_job_covers(job, vm) || (vm_is_replica_copy(vm) && !vm->replica->whole))
			continue;
		vm->backup.overdue |= vm->backup.unmet & bit;
		vm->backup.unmet |= bit;
		vm->backup.summarized |= job->summary_owed ? bit : 0;
		vm_set_backup_due(c, vm, vm->backup.due | bit);
		vm_touch(c, vm);
	}
	job->last_s = backup_date_s(c);
	backup_job_redate(c, job);
}

bool backup_jobs_settle(struct cluster *c)
{
	uint64_t now_s = backup_date_s(c);
	bool fired = false;

	for (size_t i = 0; i < c->backups.n_jobs; i++) {
		struct backup_job *job = &c->backups.jobs[i];

		if (job->after_s > now_s + SET_BACK_S)
			backup_job_redate(c, job);
		if (!job->due_s || job->due_s > now_s)
			continue;
		if (job->paused)
			backup_job_redate(c, job);
		else
			fire(c, job);
		fired = true;
	}
	return fired;
}

uint64_t backup_job_deadline_us(const struct cluster *c, const struct backup_job *job)
{
	uint64_t due_ms = job->due_s * 1000;
	uint64_t wait_ms = due_ms > c->wall_ms ? due_ms - c->wall_ms : 0;

	return deadline_sooner(job->summary_us,
			       job->due_s ? c->now_us + wait_ms * HV_US_PER_MS : 0);
}
