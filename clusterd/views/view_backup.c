/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Backups of VMs: targets, jobs, and what each VM has. */
#include "base/plural.h"
#include "clusterd/grants/sight.h"
#include "clusterd/requests/kept_cache.h"
#include "clusterd/views/view_backup_runs.h"
#include "clusterd/views/view_items.h"
#include "proto/configuration_id.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "proto/tags.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/salvage.h"
#include "resource/state/job_index.h"

#define JOB_VMS_SHOWN 200

enum standing { OVERDUE, FAILED, DAMAGED, WARNING, GOOD, NEVER, NONE, STANDINGS };
static const char *const standing_words[] = {"overdue", "failed", "damaged", "warning",
					     "ok",	"never",  "none"};

/* One of these jobs, if all of them are paused. */
static const struct backup_job *paused_job(const struct cluster *c, uint64_t jobs)
{
	const struct backup_job *paused = NULL;

	for (size_t i = 0; jobs && i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		if (!(jobs & backup_job_bit(job)))
			continue;
		if (!job->paused)
			return NULL;
		paused = job;
	}
	return paused;
}

/* A failure stops counting when no job will try that target again, and another has a later point. */
static bool failure_counts(const struct cluster *c, const struct vm *vm,
			   const struct backup_record *r)
{
	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		if (backup_job_covers(job, vm) && strcmp(job->target, r->target) == 0)
			return true;
	}
	for (size_t i = 0; i < vm->backup.n_records; i++)
		if (&vm->backup.records[i] != r && vm->backup.records[i].good_s > r->last_s)
			return false;
	return true;
}

static enum standing standing_of_record(const struct cluster *c, const struct vm *vm,
					const struct backup_record *r)
{
	if (r->outcome == BACKUP_FAILED && failure_counts(c, vm, r))
		return FAILED;
	if (r->damaged || r->vanished)
		return DAMAGED;
	if (!r->good_s)
		return NEVER;
	/* The administrator has followed the warning's advice. */
	if (vm->never_frozen && codes_among(r->codes, CODE_NOT_FROZEN, r->text))
		return GOOD;
	return r->outcome == BACKUP_WARNING && failure_counts(c, vm, r) ? WARNING : GOOD;
}

/* NULL: the VM has no record. */
static const struct backup_record *worst_record(const struct cluster *c, const struct vm *vm)
{
	const struct backup_record *worst = NULL;

	for (size_t i = 0; i < vm->backup.n_records; i++)
		if (!worst || standing_of_record(c, vm, &vm->backup.records[i]) <
				  standing_of_record(c, vm, worst))
			worst = &vm->backup.records[i];
	return worst;
}

static enum standing standing_of(const struct cluster *c, const struct vm *vm, uint64_t jobs)
{
	const struct backup_record *worst = worst_record(c, vm);

	if (vm->backup.overdue)
		return OVERDUE;
	if (salvage_has_loss(vm) && (!worst || standing_of_record(c, vm, worst) > WARNING))
		return WARNING;
	if (worst && standing_of_record(c, vm, worst) == GOOD && paused_job(c, jobs))
		return WARNING;
	if (worst && standing_of_record(c, vm, worst) != NEVER)
		return standing_of_record(c, vm, worst);
	return jobs ? NEVER : NONE;
}

static uint64_t good_wall_ms(const struct vm *vm)
{
	uint64_t newest_s = 0;

	for (size_t i = 0; i < vm->backup.n_records; i++)
		if (vm->backup.records[i].good_s > newest_s)
			newest_s = vm->backup.records[i].good_s;
	return newest_s * 1000;
}

/* ---- one VM */

void view_backup_of_vm(const struct view *v, const struct vm *vm, Hv__VmInfo *info)
{
	if (!cluster_backup_target_count(v->c))
		return;
	info->backup = view_str(standing_words[standing_of(v->c, vm, jobs_covering(v->c, vm))]);
	info->backup_wall_ms = good_wall_ms(vm);
}

static char *cause_of(const struct cluster *c, const struct vm *vm)
{
	const struct backup_record *r = worst_record(c, vm);
	enum standing standing = r ? standing_of_record(c, vm, r) : NEVER;
	const char *unreadable = backup_unreadable(c, vm);

	if (standing == FAILED)
		return view_str(r->text);
	if (vm->backup.overdue)
		return hv_xasprintf("a job was due twice without a good backup%s%s",
				    unreadable ? ": " : "", unreadable ? unreadable : "");
	if (standing == DAMAGED && r->vanished)
		return hv_xasprintf(
		    "%u restore point%s vanished from %s; 'hvcluster backups acknowledge "
		    "%s' ends this warning",
		    r->vanished, r->vanished == 1 ? " has" : "s have", r->target, vm->name);
	if (standing == DAMAGED)
		return hv_xasprintf("%u of %u restore point%s on %s %s damaged", r->damaged,
				    r->points, plural(r->points), r->target,
				    r->damaged == 1 ? "is" : "are");
	if (salvage_has_loss(vm))
		return salvage_text(vm);
	if (standing != WARNING && paused_job(c, jobs_covering(c, vm)))
		return hv_xasprintf("its job %s is paused",
				    paused_job(c, jobs_covering(c, vm))->name);
	return view_str(standing == WARNING ? r->text : NULL);
}

static Hv__VmBackupRecord *record_info(const struct backup_record *r)
{
	Hv__VmBackupRecord *info = MESSAGE_NEW(vm_backup_record);

	info->target = view_str(r->target);
	info->good_wall_ms = r->good_s * 1000;
	info->point = view_str(r->point);
	info->points = r->points;
	info->damaged_points = r->damaged;
	info->vanished_points = r->vanished;
	info->verified_wall_ms = r->verified_s * 1000;
	info->bytes = r->bytes;
	info->last_wall_ms = r->last_s * 1000;
	info->last_result = view_str(backup_outcome_name(r->outcome));
	info->last_text = view_str(r->text);
	info->copy_wall_ms = r->copy_s * 1000;
	info->copy_result = view_str(backup_outcome_name(r->copy_outcome));
	info->copy_text = view_str(r->copy_text);
	return info;
}

/* NULL: a host works on it. A point that waits for its check must not look like a missing one. */
static char *waits_text(const struct cluster *c, const struct backup_run *run)
{
	_cleanup_free_ char *waits = backup_run_waits_for(c, run);

	if (!waits || !*run->job || run->step_op ||
	    (run->verb != HV__BACKUP_WORK__VERB__VERIFY &&
	     run->verb != HV__BACKUP_WORK__VERB__TEST))
		return steal_ptr(waits);
	return hv_xasprintf(
	    "backed up, and waits for %s: %s",
	    run->verb == HV__BACKUP_WORK__VERB__TEST ? "its test boot" : "verification", waits);
}

static Hv__BackupRunInfo *run_info(const struct view *v, const struct backup_run *run)
{
	Hv__BackupRunInfo *info = MESSAGE_NEW(backup_run_info);
	_cleanup_free_ char *waits = waits_text(v->c, run);
	const struct progress_item *p = waits ? NULL : progress_find(v->progress, run->step_op);
	bool silent = p && codes_among(p->codes, CODE_SILENT, p->text);

	info->op = run->op;
	info->target = view_str(run->target);
	info->job = view_str(run->job);
	info->step = view_str(backup_verb_name(run->verb));
	info->node = view_str(view_node_name(v, run->step_op ? run->node : 0));
	info->permille = view_op_permille(v, cluster_op(v->c, run->op));
	info->text = view_str(silent ? p->text : waits);
	return info;
}

static bool test_has_failed(const struct vm *vm)
{
	return vm->backup.test.outcome >= HV__BOOT_TEST__OUTCOME__NO_ANSWER;
}

static Hv__BootTestInfo *test_info(const struct vm *vm)
{
	const struct boot_test *test = &vm->backup.test;
	Hv__BootTestInfo *info = MESSAGE_NEW(boot_test_info);

	info->result = view_str(boot_test_outcome_name(test->outcome));
	info->failed = test_has_failed(vm);
	info->target = view_str(test->target);
	info->point = view_str(test->point);
	info->wall_ms = test->ended_s * 1000;
	info->seconds = test->seconds;
	info->screenshot = test->screenshot;
	info->text = view_str(test->text);
	return info;
}

Hv__VmBackupStatus *view_vm_backups(const struct view *v, const struct vm *vm)
{
	Hv__VmBackupStatus *s = MESSAGE_NEW(vm_backup_status);
	const struct backup_run *run = cluster_backup_run(v->c, vm->uuid);

	s->name = view_str(vm->name);
	s->state = view_str(standing_words[standing_of(v->c, vm, jobs_covering(v->c, vm))]);
	s->text = cause_of(v->c, vm);
	s->good_wall_ms = good_wall_ms(vm);
	if (vm->backup.due && !backup_has_reader(v->c, vm))
		s->unreadable = view_str(backup_reader(v->c, vm, &(hv_node_id){0}));
	for (size_t i = 0; i < cluster_backup_job_count(v->c); i++) {
		const struct backup_job *job = cluster_backup_job_at(v->c, i);

		if (backup_job_covers(job, vm))
			MESSAGE_APPEND(s, jobs, view_str(job->name));
		if ((vm->backup.due | vm->backup.copy_due) & backup_job_bit(job))
			MESSAGE_APPEND(s, queued, view_str(job->name));
	}
	for (size_t i = 0; i < vm->backup.n_records; i++)
		MESSAGE_APPEND(s, targets, record_info(&vm->backup.records[i]));
	s->test = vm->backup.test.outcome ? test_info(vm) : NULL;
	s->salvage = salvage_message(vm);
	view_copies_of_vm(v->c, vm, s);
	if (!run)
		run = cluster_backup_waiting(v->c, vm->uuid, NULL, 0);
	s->run = run ? run_info(v, run) : NULL;
	return s;
}

void view_backup_op(const struct view *v, const struct operation *op, Hv__OpInfo *info)
{
	const struct backup_run *run = cluster_backup_run_of(v->c, op->id);
	_cleanup_free_ char *waits = waits_text(v->c, run);

	message_set(&info->vm, run->name);
	info->summary = backup_run_summary(run);
	info->job = view_str(run->job);
	if (waits)
		message_set(&info->text, waits);
}

/* ---- lists */

/* Each VM is compared with each job, so a page may also end with the loop's turn. */
static bool page_is_full(const struct view *v, size_t count)
{
	return count == VIEW_LIST_LIMIT || (count >= VIEW_LIST_LIMIT / 8 && v->kept &&
					    v->kept->must_pause && v->kept->must_pause());
}

enum hv_rc view_backup_status(const struct view *v, const Hv__BackupStatusRequest *req,
			      Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	const struct vm *only = req && *req->vm ? cluster_vm_by_name(v->c, req->vm) : NULL;
	Hv__BackupStatusResponse *list;

	if (req && *req->vm && !only)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(63), req->vm);
	r->body_case = HV__CONTROL_RESPONSE__BODY_BACKUP_STATUS;
	r->backup_status = list = MESSAGE_NEW(backup_status_response);
	if (only) {
		view_add(&budget, &list->vms, &list->n_vms, view_vm_backups(v, only));
		return HV_OK;
	}
	for (size_t i = cluster_vm_lower_bound(v->c, req ? req->after : "");
	     i < cluster_vm_count(v->c) && !list->more; i++)
		if (sight_has_vm(v, cluster_vm_at(v->c, i)))
			list->more = page_is_full(v, list->n_vms) ||
				     !view_add(&budget, &list->vms, &list->n_vms,
					       view_vm_backups(v, cluster_vm_at(v->c, i)));
	return HV_OK;
}

static Hv__RemovedVmBackups *removed_info(const struct cluster *c, const struct backup_removed *r)
{
	Hv__RemovedVmBackups *info = MESSAGE_NEW(removed_vm_backups);
	uint64_t due_us = backup_removed_due_us(c, r);

	info->name = view_str(r->name);
	info->uuid = view_str(r->uuid);
	info->removed_wall_ms = r->removed_s * 1000;
	if (due_us)
		info->expires_wall_ms =
		    c->wall_ms + (due_us > c->now_us ? due_us - c->now_us : 0) / HV_US_PER_MS;
	return info;
}

static Hv__RemovedJobBackups *removed_job_info(const struct cluster *c, const struct removed_job *j)
{
	Hv__RemovedJobBackups *info = MESSAGE_NEW(removed_job_backups);

	info->name = view_str(j->name);
	info->removed_wall_ms = j->removed_s * 1000;
	info->expires_wall_ms =
	    c->wall_ms + (j->due_us > c->now_us ? j->due_us - c->now_us : 0) / HV_US_PER_MS;
	return info;
}

static void add_room(const struct cluster *c, const struct backup_target *t,
		     Hv__BackupTargetInfo *info)
{
	struct backup_space space = backup_target_space(c, t);
	const struct backups *b = cluster_backups(c);

	info->used_bytes = space.used_bytes;
	info->size_bytes = space.size_bytes;
	info->free_bytes = space.free_bytes;
	info->daily_bytes = space.daily_bytes;
	info->measured_wall_ms = t->room.measured_s * 1000;
	if (t->room.nearly_full)
		info->room_problem = backup_room_problem(c, t);
	info->capacity_bytes = t->capacity_bytes;
	info->keep_removed_days = t->keep_removed_days;
	info->pruning = backup_target_prunes(c, t);
	info->pruned_bytes = t->room.pruned_bytes;
	info->prune_failures = t->room.prune_failures;
	info->prune_problem = view_str(t->room.prune_problem);
	for (size_t i = 0; i < b->n_removed; i++)
		if (strcmp(b->removed[i].target, t->name) == 0 &&
		    !cluster_vm(c, b->removed[i].uuid))
			MESSAGE_APPEND(info, removed, removed_info(c, &b->removed[i]));
	for (size_t i = 0; i < b->n_removed_jobs; i++)
		if (strcmp(b->removed_jobs[i].target, t->name) == 0)
			MESSAGE_APPEND(info, removed_jobs,
				       removed_job_info(c, &b->removed_jobs[i]));
}

static Hv__BackupTargetInfo *target_info(const struct cluster *c, const struct backup_target *t)
{
	Hv__BackupTargetInfo *info = MESSAGE_NEW(backup_target_info);

	info->name = view_str(t->name);
	info->location = view_str(t->location);
	info->region = view_str(t->region);
	info->key_id = view_str(t->key_id);
	info->bytes_per_s = t->bytes_per_s;
	info->parallel = t->parallel;
	info->writer = view_str(t->writer);
	info->as_of_wall_ms = t->as_of_s * 1000;
	info->password_changing = t->password_change != 0;
	info->running = backup_target_steps(c, t);
	add_room(c, t, info);
	info->configuration_wall_ms = t->configuration_s * 1000;
	info->gone = view_str(t->gone_text);
	info->configuration_problem = view_str(view_configuration_problem(c, t));
	for (size_t i = 0; i < cluster_backup_job_count(c); i++)
		if (backup_job_uses(cluster_backup_job_at(c, i), t->name))
			MESSAGE_APPEND(info, jobs, view_str(cluster_backup_job_at(c, i)->name));
	return info;
}

enum hv_rc view_backup_targets(const struct view *v, const Hv__BackupTargetsRequest *req _unused_,
			       Hv__ControlResponse *r)
{
	r->body_case = HV__CONTROL_RESPONSE__BODY_BACKUP_TARGETS;
	r->backup_targets = MESSAGE_NEW(backup_targets_response);
	for (size_t i = 0; i < cluster_backup_target_count(v->c); i++)
		MESSAGE_APPEND(r->backup_targets, targets,
			       target_info(v->c, cluster_backup_target_at(v->c, i)));
	return HV_OK;
}

/* `jobs` has for each VM those that cover or exclude it. */
static Hv__BackupJobInfo *job_info(const struct cluster *c, const struct backup_job *job,
				   const uint64_t *jobs, size_t most_vms)
{
	const struct backups *b = cluster_backups(c);
	Hv__BackupJobInfo *info = MESSAGE_NEW(backup_job_info);
	const uint64_t bit = backup_job_bit(job);

	info->name = view_str(job->name);
	info->target = view_str(job->target);
	info->schedule = view_str(job->schedule);
	info->all = job->all;
	tags_split(job->tags, &info->tags, &info->n_tags);
	info->keep = backup_keep_message(job);
	info->copy_keep = job->copy_keep.own ? backup_copy_keep_message(job) : NULL;
	tags_split(job->excluded_tags, &info->excluded_tags, &info->n_excluded_tags);
	info->summary = view_str(backup_summary_name(job->summary));
	info->paused = job->paused;
	info->verify_days = job->verify_days;
	info->test_days = job->test_days;
	info->test_timeout_s = job->test_timeout_s;
	info->next_wall_ms = job->paused ? 0 : job->due_s * 1000;
	info->problem = view_str(job->problem);
	info->last_wall_ms = job->last_s * 1000;
	view_copies_of_job(c, job, info);
	view_job_runs(c, job, info);
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = jobs[i] & bit ? cluster_vm_at(c, i) : NULL;

		if (!vm)
			continue;
		if (info->n_excluded_vms < most_vms && (vm->backup.excluded & backup_job_bit(job)))
			MESSAGE_APPEND(info, excluded_vms, view_str(vm->name));
		if ((vm->backup.excluded & bit) && !backup_job_covers(job, vm))
			continue;
		info->vm_count++;
		if (info->n_vms < most_vms && (vm->backup.named & backup_job_bit(job)))
			MESSAGE_APPEND(info, vms, view_str(vm->name));
		info->waiting +=
		    ((vm->backup.due | vm->backup.copy_due) & backup_job_bit(job)) != 0;
	}
	for (size_t i = 0; i < b->n_runs; i++)
		info->running += strcmp(b->runs[i].job, job->name) == 0;
	for (size_t i = 0; i < b->n_waiting; i++)
		info->running += strcmp(b->waiting[i].job, job->name) == 0;
	return info;
}

enum hv_rc view_backup_jobs(const struct view *v, const Hv__BackupJobsRequest *req,
			    Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__BackupJobsResponse *list = MESSAGE_NEW(backup_jobs_response);
	const char *name = req ? req->name : "", *after = req ? req->after : "";
	_cleanup_(job_index_done) struct job_index index = job_index_new(v->c);
	_cleanup_free_ uint64_t *jobs = hv_xcalloc(cluster_vm_count(v->c) + 1, sizeof(*jobs));
	bool one = *name;

	for (size_t i = 0; i < cluster_vm_count(v->c); i++)
		jobs[i] = job_index_covering(&index, cluster_vm_at(v->c, i)) |
			  cluster_vm_at(v->c, i)->backup.excluded;
	r->body_case = HV__CONTROL_RESPONSE__BODY_BACKUP_JOBS;
	r->backup_jobs = list;
	for (size_t i = 0; i < cluster_backup_job_count(v->c) && !list->more; i++) {
		const struct backup_job *job = cluster_backup_job_at(v->c, i);

		if (one ? strcmp(job->name, name) == 0 : strcmp(job->name, after) > 0)
			list->more =
			    !view_add(&budget, &list->jobs, &list->n_jobs,
				      job_info(v->c, job, jobs, one ? SIZE_MAX : JOB_VMS_SHOWN));
	}
	return HV_OK;
}

/* ---- status */

static void add_warnings(const struct cluster *c, Hv__StatusResponse *s)
{
	const Hv__BackupSummary *sum = s->backups;
	uint32_t bad = sum->overdue + sum->failed + sum->damaged;

	if (bad)
		MESSAGE_APPEND(s, warnings,
			       hv_xasprintf("the backups of %u VM%s need attention (%u overdue, %u "
					    "failed, %u damaged): see 'hvcluster backups status'",
					    bad, bad == 1 ? "" : "s", sum->overdue, sum->failed,
					    sum->damaged));
	if (sum->test_failed)
		MESSAGE_APPEND(s, warnings,
			       hv_xasprintf("the test boot of %u VM%s has failed: see 'hvcluster "
					    "backups status'",
					    sum->test_failed, sum->test_failed == 1 ? "" : "s"));
	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		if (!job->dateless)
			continue;
		MESSAGE_APPEND(
		    s, warnings,
		    hv_xasprintf("backup job %s has no next date: see 'hvcluster backups "
				 "job list'",
				 job->name));
		return;
	}
}

static void warn_of_pauses(const struct backup_job *first, unsigned count, Hv__StatusResponse *s)
{
	if (first)
		MESSAGE_APPEND(s, warnings,
			       hv_xasprintf("%u VM%s not backed up, because of a paused job: see "
					    "'hvcluster backups job resume %s'",
					    count, count == 1 ? " is" : "s are", first->name));
}

static void add_full_targets(const struct cluster *c, Hv__StatusResponse *s)
{
	for (size_t i = 0; i < cluster_backup_target_count(c); i++) {
		const struct backup_target *t = cluster_backup_target_at(c, i);
		_cleanup_free_ char *problem =
		    t->room.nearly_full ? backup_room_problem(c, t) : NULL;

		if (!problem)
			continue;
		s->backups->targets_nearly_full++;
		MESSAGE_APPEND(
		    s, warnings,
		    hv_xasprintf("backup target %s is nearly full: %s", t->name, problem));
	}
}

void view_backup_summary(const struct view *v, Hv__StatusResponse *s)
{
	const struct backups *b = cluster_backups(v->c);
	_cleanup_(job_index_done) struct job_index index = job_index_new(v->c);
	const struct backup_job *first_paused = NULL;
	uint32_t count[STANDINGS] = {0}, n_paused = 0;
	Hv__BackupSummary *sum;

	if (!b->n_targets)
		return;
	s->backups = sum = MESSAGE_NEW(backup_summary);
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		const uint64_t jobs = job_index_covering(&index, vm);
		const struct backup_job *paused = paused_job(v->c, jobs);

		count[standing_of(v->c, vm, jobs)]++;
		first_paused = first_paused ? first_paused : paused;
		n_paused += paused != NULL;
		sum->test_failed += test_has_failed(vm);
		sum->uncovered += !jobs && !vm_is_replica_copy(vm) && !vm->tests_replica;
	}
	sum->targets = (uint32_t)b->n_targets;
	sum->jobs = (uint32_t)b->n_jobs;
	sum->ok = count[GOOD];
	sum->overdue = count[OVERDUE];
	sum->failed = count[FAILED];
	sum->damaged = count[DAMAGED];
	sum->warning = count[WARNING];
	sum->never = count[NEVER];
	sum->running = (uint32_t)b->n_runs - (cluster_backup_run(v->c, CONFIGURATION_UUID) != NULL);
	sum->queued = (uint32_t)(b->queue.count + b->n_waiting);
	view_running_jobs(v->c, sum);
	add_full_targets(v->c, s);
	add_warnings(v->c, s);
	warn_of_pauses(first_paused, n_paused, s);
	view_copies_summary(v->c, s);
}
