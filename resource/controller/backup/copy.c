/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/copy.h"

#include "proto/phrases.h"
#include "resource/placement/restore_hold.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define VERB(name) HV__BACKUP_WORK__VERB__##name
#define BACKUP_FIRST "the VM's next backup comes first"
#define COPY_FIRST "no host can read the VM now, so its missing copy comes first"

struct answer backup_copy_check(const struct cluster *c, const struct backup_target *from,
				const char *to)
{
	if (!*to)
		return answer_no(HV_BAD_INPUT, "hvcluster backups target list",
				 "no target is named for the copy");
	if (!cluster_backup_target(c, to))
		return answer_no_backup_target(c, to);
	if (strcmp(from->name, to) == 0)
		return answer_no(HV_BAD_INPUT, "hvcluster backups target list",
				 "a copy needs another target than " SUBJECT
				 ", which has the restore points",
				 to);
	return backup_check_writable(cluster_backup_target(c, to));
}

/* ---- what VMs owe */

/* As for backups, only a run at the job's date can become overdue. */
void backup_copy_owe(struct cluster *c, struct vm *vm, const struct backup_run *run)
{
	const struct backup_job *job = backup_job_of(c, run);

	if (!job || !job->copy_to || !backup_job_covers(job, vm))
		return;
	vm->backup.copy_unmet |= vm->backup.unmet & backup_job_bit(job);
	vm_set_copy_due(c, vm, vm->backup.copy_due | backup_job_bit(job));
	vm_touch(c, vm);
}

void backup_copy_release(struct cluster *c, struct vm *vm, uint64_t bit)
{
	if (!((vm->backup.copy_due | vm->backup.copy_unmet) & bit))
		return;
	vm->backup.copy_unmet &= ~bit;
	vm->backup.copy_overdue &= ~bit;
	vm_set_copy_due(c, vm, vm->backup.copy_due & ~bit);
	vm_touch(c, vm);
}

void backup_copies_drop(struct cluster *c, const struct backup_job *job, bool all)
{
	for (size_t i = c->by_uuid.count; i-- > 0;)
		if (all || !backup_job_covers(job, c->by_uuid.items[i]))
			backup_copy_release(c, c->by_uuid.items[i], backup_job_bit(job));
}

/* A missing copy is tried again even if the VM gets no new point. */
void backup_copies_fire(struct cluster *c, const struct backup_job *job)
{
	uint64_t bit = backup_job_bit(job);
	_cleanup_free_ char *cause = NULL;
	const struct vm *first = NULL;
	unsigned count = 0;

	for (size_t i = 0; job->copy_to && i < c->by_uuid.count; i++) {
		struct vm *vm = c->by_uuid.items[i];

		if (!(vm->backup.copy_unmet & bit))
			continue;
		if (!(vm->backup.copy_overdue & bit) && !count++)
			first = vm;
		vm->backup.copy_overdue |= bit;
		vm_set_copy_due(c, vm, vm->backup.copy_due | bit);
		vm_touch(c, vm);
	}
	if (!first)
		return;
	cause = hv_xasprintf(
	    "the latest restore point of %u VM%s is not on %s yet; see 'hvcluster backups "
	    "status %s'",
	    count, count == 1 ? "" : "s", job->copy_to, first->name);
	journal(c, SEV_ERROR, "backup job", job->name, "copy", "overdue", cause);
}

/* ---- the record */

static void set_outcome(struct cluster *c, struct backup_record *r, enum backup_outcome outcome,
			uint32_t codes, const char *text)
{
	r->copy_s = backup_date_s(c);
	r->copy_outcome = outcome;
	r->copy_codes = codes_at_level(c, CODE_KNOWN | codes);
	free(r->copy_text);
	r->copy_text = hv_xstrndup(text, HV_TEXT_MAX);
}

/* Has the latest verification of the copy failed or given way? */
static bool is_unverified(const struct backup_record *r)
{
	return r && r->copy_outcome != BACKUP_OK &&
	       codes_among(r->copy_codes, CODE_VERIFICATION, r->copy_text);
}

void backup_copy_verified(struct cluster *c, struct backup_record *r)
{
	if (is_unverified(r))
		set_outcome(c, r, BACKUP_OK, 0, "the copy was verified");
}

/* ---- the queue */

static bool backup_comes_first(const struct cluster *c, const struct vm *vm)
{
	return vm->backup.due && backup_has_reader(c, vm);
}

/* A verification starts over after the next copy, so one that gives way twice may never end. */
static void end_verification(struct cluster *c, struct vm *vm, struct backup_run *run)
{
	_cleanup_free_ char *summary = backup_run_summary(run);
	_cleanup_free_ char *cause = hv_xasprintf("%s: " BACKUP_FIRST, summary);
	struct backup_record *r = backup_record_make(c, vm, run->target);

	if (is_unverified(r)) {
		backup_run_end(
		    c, run, HV_TIMEOUT,
		    "again it has not ended before the VM's next backup. Verify by hand, "
		    "which makes backups wait, or run the VM's jobs less often");
		return;
	}
	set_outcome(c, r, BACKUP_CANCELLED, CODE_VERIFICATION, cause);
	backup_run_end(c, run, HV_SUPERSEDED, BACKUP_FIRST);
}

/* A job's READ could wait for hours for a host, and the VM has only one run. */
static void requeue_reads(struct cluster *c)
{
	for (size_t i = c->backups.n_runs; i-- > 0;) {
		struct backup_run *run = &c->backups.runs[i];
		struct vm *vm =
		    run->verb == VERB(READ) && !run->step_op ? vm_get(c, run->uuid) : NULL;
		const struct backup_job *job =
		    vm && vm->backup.copy_due ? backup_job_of(c, run) : NULL;

		if (!job || !backup_job_covers(job, vm) || backup_has_reader(c, vm))
			continue;
		journal_run(c, SEV_INFO, run, "backup", "queued", COPY_FIRST);
		vm_set_backup_due(c, vm, vm->backup.due | backup_job_bit(job));
		backup_run_finish(c, run, HV_SUPERSEDED, COPY_FIRST);
	}
}

void backup_copies_give_way(struct cluster *c)
{
	requeue_reads(c);
	for (size_t i = c->backups.n_runs; i-- > 0;) {
		struct backup_run *run = &c->backups.runs[i];
		struct vm *vm = run->source && *run->job ? vm_get(c, run->uuid) : NULL;
		const struct backup_job *job = vm ? backup_job_of(c, run) : NULL;
		bool yields = vm && backup_comes_first(c, vm), copies = run->verb == VERB(COPY);

		/* A restore from the copy must not wait for it, nor lose its point to the retention. */
		if (vm && run->step_op &&
		    (yields || (copies && backup_restorer(c, run->target, run->uuid))))
			op_cancel(c, op_get(c, run->step_op));
		if (!yields || run->step_op)
			continue;
		if (!copies) {
			end_verification(c, vm, run);
			continue;
		}
		if (job && backup_job_covers(job, vm))
			vm_set_copy_due(c, vm, vm->backup.copy_due | backup_job_bit(job));
		backup_run_end(c, run, HV_SUPERSEDED, BACKUP_FIRST);
	}
}

/* The jobs whose copies may begin now. */
static uint64_t open_jobs(const struct cluster *c)
{
	const struct backups *b = &c->backups;
	uint64_t open = 0;

	for (size_t i = 0; i < b->n_jobs && b->n_runs < BACKUP_JOB_RUNS_MAX && op_room(c); i++) {
		const struct backup_job *job = &b->jobs[i];
		const struct backup_target *t =
		    job->copy_to ? cluster_backup_target(c, job->copy_to) : NULL;

		if (t && backup_target_has_room(c, t, true))
			open |= backup_job_bit(job);
	}
	return open;
}

/* The end of a restore may not touch this VM, so the wait for it is a run's, and not the queue's. */
static void admit(struct cluster *c, struct vm *vm, uint64_t *open)
{
	const struct backup_job *job = c->backups.jobs;
	struct backup_run wanted = {.uuid = vm->uuid, .verb = VERB(COPY)}, *run;
	hv_node_id node = 0;

	if (!(vm->backup.copy_due & *open) || vm->gone || backup_comes_first(c, vm) ||
	    cluster_backup_run(c, vm->uuid) || restore_hold(c, vm->uuid))
		return;
	while (!(vm->backup.copy_due & *open & backup_job_bit(job)))
		job++;
	wanted.job = job->name;
	wanted.source = job->target;
	wanted.target = job->copy_to;
	if (backup_host(c, &wanted, &node) && !backup_restorer(c, job->copy_to, vm->uuid)) {
		*open &= ~backup_job_bit(job);
		return;
	}
	vm_set_copy_due(c, vm, vm->backup.copy_due & ~backup_job_bit(job));
	run = backup_run_begin(c, vm->uuid, vm->name, job->copy_to, VERB(COPY));
	text_set(&run->source, job->target);
	text_set(&run->job, job->name);
	if (node)
		backup_step_send(c, run, node);
	*open = open_jobs(c);
}

void backup_copies_admit(struct cluster *c, bool all)
{
	const struct set *queue = &c->backups.copies;
	uint64_t open = queue->count ? open_jobs(c) : 0;

	for (size_t i = 0; !all && open && i < c->n_touched_vms; i++)
		admit(c, c->touched_vms[i], &open);
	for (size_t i = 0; all && open && i < queue->count;) {
		struct vm *vm = queue->items[i];

		admit(c, vm, &open);
		i += vm->backup.copy_due != 0; /* else it has left the queue */
	}
}

/* ---- the end */

/* A copy of all points by hand counts for each job between the two targets. */
static void meet_jobs(struct cluster *c, struct vm *vm, const struct backup_run *run)
{
	for (size_t i = 0; !*run->point && i < c->backups.n_jobs; i++) {
		const struct backup_job *job = &c->backups.jobs[i];

		if (strcmp(job->target, run->source) == 0 &&
		    backup_job_copies_to(job, run->target) &&
		    (!*run->job || strcmp(run->job, job->name) == 0))
			backup_copy_release(c, vm, backup_job_bit(job));
	}
}

static bool verification_is_wanted(const struct cluster *c, const struct vm *vm,
				   const struct backup_record *r)
{
	for (size_t i = 0; i < c->backups.n_jobs; i++) {
		const struct backup_job *job = &c->backups.jobs[i];

		if (job->verify_days && backup_job_copies_to(job, r->target) &&
		    backup_job_covers(job, vm) &&
		    backup_days_over(c, r->verified_s, job->verify_days))
			return true;
	}
	return false;
}

void backup_copy_note(struct cluster *c, const struct backup_run *run, enum hv_rc rc,
		      const char *text)
{
	_cleanup_free_ char *summary = backup_run_summary(run);
	_cleanup_free_ char *cause = hv_xasprintf("%s: %s", summary, text);
	bool called_off = rc == HV_CANCELLED || rc == HV_SUPERSEDED;
	struct vm *vm = vm_get(c, run->uuid);
	struct backup_record *r;

	journal_run(c, rc == HV_OK || called_off ? SEV_INFO : SEV_WARNING, run, "backup copy",
		    rc == HV_OK	 ? "done"
		    : called_off ? "cancelled"
				 : "failed",
		    cause);
	if (!vm || called_off || (rc == HV_OK && run->verb != VERB(COPY)))
		return;
	r = backup_record_make(c, vm, run->target);
	/* A good copy does not hide that its verification is still missing. */
	if (rc != HV_OK || !is_unverified(r) || !verification_is_wanted(c, vm, r))
		set_outcome(c, r, rc == HV_OK ? BACKUP_OK : BACKUP_FAILED,
			    run->verb == VERB(VERIFY) ? CODE_VERIFICATION : 0, cause);
	if (rc == HV_OK)
		meet_jobs(c, vm, run);
}

/* Until the source is verified, each new point needs the same damaged data, and cannot be copied. */
void backup_copy_end_damaged(struct cluster *c, struct backup_run *run, const char *text)
{
	const struct backup_job *job = backup_job_of(c, run);
	const struct vm *vm = vm_get(c, run->uuid);

	backup_run_end(c, run, HV_CORRUPT, text);
	if (job && vm && op_room(c) &&
	    !cluster_backup_waiting(c, vm->uuid, job->target, VERB(VERIFY)))
		backup_run_begin(c, vm->uuid, vm->name, job->target, VERB(VERIFY));
}
