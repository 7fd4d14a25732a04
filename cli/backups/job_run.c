/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backups job run. The cluster has an operation for each VM and none for the job, so --wait polls. */
#include "base/clock.h"
#include "base/plural.h"
#include "cli/await.h"
#include "cli/backups/lookup.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"

#include <jansson.h>
#include <string.h>

#define LOOK "hvcluster backups status"
#define LOOKS_AT_VMS 20 /* the list of all VMs is long, so only each 20th look asks for it */
#define FAILURES_SHOWN 10

/* The job at the next look. *ret points into the answer. */
static enum hv_rc await_job(struct await *a, const Hv__BackupJobInfo **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__BackupJobsRequest jobs = HV__BACKUP_JOBS_REQUEST__INIT;
	const char *name = a->cli->args[0];
	char after[HV_NAME_MAX + 1] = "";

	jobs.after = after;
	request.body_case = HV__CONTROL_REQUEST__BODY_BACKUP_JOBS;
	request.backup_jobs = &jobs;
	for (bool page = cli_await(a, &request); page; page = await_look(a, &request, 0)) {
		const Hv__BackupJobsResponse *list = a->answer->backup_jobs;

		for (size_t i = 0; i < list->n_jobs; i++) {
			*ret = list->jobs[i];
			if (strcmp((*ret)->name, name) == 0)
				return HV_OK;
			snprintf(after, sizeof(after), "%s", (*ret)->name);
		}
		if (!list->more || !list->n_jobs)
			return cli_fail(a->cli, HV_CANCELLED, LOOK, "backup job %s was removed",
					name);
	}
	return await_fail(a, "backup job %s has not ended after %u s, and goes on", name,
			  a->cli->options.timeout_s);
}

static bool covers(const Hv__BackupJobInfo *job, const Hv__VmBackupStatus *vm)
{
	for (size_t i = 0; i < vm->n_jobs; i++)
		if (strcmp(vm->jobs[i], job->name) == 0)
			return true;
	return false;
}

/* Names each VM that cannot be read, once for each cause. `told` has the causes by VM. */
static void tell_unreadable(struct cli *cli, const Hv__BackupJobInfo *job, json_t *told)
{
	Hv__BackupStatusRequest query = HV__BACKUP_STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_BACKUP_STATUS, &query.base, &r) !=
	    HV_OK)
		return;
	for (size_t i = 0; i < r->backup_status->n_vms; i++) {
		const Hv__VmBackupStatus *vm = r->backup_status->vms[i];
		const char *before = json_string_value(json_object_get(told, vm->name));

		if (!*vm->unreadable || !covers(job, vm) ||
		    (before && strcmp(before, vm->unreadable) == 0))
			continue;
		cli_notice(cli, NOTICE_WAITING, "the backup of %s waits: %s", vm->name,
			   vm->unreadable);
		json_object_set_new(told, vm->name, json_string_nocheck(vm->unreadable));
	}
}

static enum hv_rc wait_for_end(struct await *a, const Hv__BackupJobInfo **ret)
{
	json_auto_t *told = json_object();

	for (unsigned looks = 0;; looks++) {
		enum hv_rc rc = await_job(a, ret);
		uint32_t left = rc == HV_OK && *ret ? (*ret)->running + (*ret)->waiting : 0;

		/* A VM counts twice while it is backed up and owes a copy. */
		if (left && (*ret)->vm_count && left > (*ret)->vm_count)
			left = (*ret)->vm_count;
		if (!left && (rc != HV_OK || !*ret || !(*ret)->storing_configuration))
			return rc;
		if (left)
			await_step(a, "backup job %s: %u of %u VM%s to go", (*ret)->name, left,
				   (*ret)->vm_count, plural((*ret)->vm_count));
		if ((*ret)->waiting && looks % LOOKS_AT_VMS == 0)
			tell_unreadable(a->cli, *ret, told);
	}
}

static const Hv__VmBackupRecord *record_on(const Hv__VmBackupStatus *vm, const char *target)
{
	for (size_t i = 0; i < vm->n_targets; i++)
		if (strcmp(vm->targets[i]->target, target) == 0)
			return vm->targets[i];
	return NULL;
}

static bool has_new_point(const Hv__VmBackupStatus *vm, const Hv__BackupJobInfo *job)
{
	const Hv__VmBackupRecord *r = record_on(vm, job->target);

	return r && r->good_wall_ms >= job->last_wall_ms;
}

/* Why the job's latest run has made no point of the VM; NULL: it has, or does not cover the VM. */
static const char *failure_of(struct cli *cli, const Hv__VmBackupStatus *vm,
			      const Hv__BackupJobInfo *job)
{
	const Hv__VmBackupRecord *r = record_on(vm, job->target);

	if (!covers(job, vm))
		return NULL;
	if (!r || !*r->last_result)
		return "it has no backup";
	if (r->vanished_points)
		cli_notice(cli, NOTICE_BACKUP_TROUBLE,
			   "%s: %u of its restore points have vanished from %s", vm->name,
			   r->vanished_points, r->target);
	if (strcmp(r->last_result, "warning") == 0)
		cli_notice(cli, NOTICE_BACKUP_TROUBLE, "%s: %s", vm->name, r->last_text);
	else if (strcmp(r->last_result, "ok") != 0)
		return *r->last_text ? r->last_text : r->last_result;
	return NULL;
}

/* The same for the second target. A cancelled copy leaves no result, so the dates have to tell. */
static const char *copy_failure_of(const Hv__VmBackupStatus *vm, const Hv__BackupJobInfo *job)
{
	const Hv__VmBackupRecord *first = record_on(vm, job->target);
	const Hv__VmBackupRecord *second = record_on(vm, job->copy_to);

	if (!*job->copy_to || !first || !covers(job, vm))
		return NULL;
	if (second && strcmp(second->copy_result, "failed") == 0)
		return second->copy_text;
	/* The first target may have got a further point since the job's own was copied. */
	if (second && (second->good_wall_ms >= first->good_wall_ms ||
		       second->good_wall_ms > job->last_wall_ms))
		return NULL;
	return "the second target lacks its new restore point";
}

/* The backups are good, and the run is still not complete. */
static enum hv_rc check_copies(struct cli *cli, const Hv__BackupJobInfo *job,
			       const Hv__BackupStatusResponse *list)
{
	_cleanup_lookup_ struct lookup l = {0};
	const char *const targets[] = {job->target, job->copy_to};
	enum hv_rc rc;

	for (size_t i = 0; i < list->n_vms; i++) {
		const char *why = copy_failure_of(list->vms[i], job);

		if (why)
			return cli_fail(cli, HV_FAILED, LOOK,
					"backup job %s: its VMs are backed up, but not all are "
					"copied:\n  %s: %s",
					job->name, list->vms[i]->name, why);
	}
	rc = lookup_targets(cli, &l);
	for (size_t i = 0; rc == HV_OK && i < ARRAY_SIZE(targets); i++) {
		const Hv__BackupTargetInfo *t = lookup_target_named(&l, targets[i]);

		if (t && *t->configuration_problem)
			return cli_fail(
			    cli, HV_FAILED, LOOK,
			    "backup job %s: its VMs are backed up, but the configuration "
			    "is not stored on %s: %s",
			    job->name, t->name, t->configuration_problem);
	}
	return rc;
}

static enum hv_rc check_results(struct cli *cli, const Hv__BackupJobInfo *job)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_free_ char *list = hv_xstrdup("");
	Hv__BackupStatusRequest query = HV__BACKUP_STATUS_REQUEST__INIT;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_BACKUP_STATUS, &query.base, &r);
	size_t failed = 0;
	bool have_points = true; /* all that have failed, so it was their verification */

	for (size_t i = 0; rc == HV_OK && i < r->backup_status->n_vms; i++) {
		const Hv__VmBackupStatus *vm = r->backup_status->vms[i];
		const char *why = failure_of(cli, vm, job);
		_cleanup_free_ char *before = NULL;

		if (job->test_days && vm->test && vm->test->failed &&
		    vm->test->wall_ms + 1000 > job->last_wall_ms)
			cli_notice(cli, NOTICE_BACKUP_TROUBLE, "%s: test boot failed: %s", vm->name,
				   vm->test->text);
		have_points = have_points && (!why || has_new_point(vm, job));
		if (!why || ++failed > FAILURES_SHOWN)
			continue;
		before = list;
		list = hv_xasprintf("%s\n  %s: %s", before, vm->name, why);
	}
	if (failed)
		return cli_fail(cli, HV_FAILED, LOOK, "backup job %s: %zu of %u VM%s %s:%s",
				job->name, failed, job->vm_count, plural(job->vm_count),
				have_points ? "have a new restore point, but also a failure"
					    : "were not backed up",
				list);
	return rc == HV_OK ? check_copies(cli, job, r->backup_status) : rc;
}

static enum hv_rc follow(struct cli *cli, const Hv__ControlResponse *accepted)
{
	_cleanup_await_ struct await a = {
	    .cli = cli, .what = "the job goes on, but", .hint = LOOK, .pause_ms = AWAIT_SLOW_MS};
	const Hv__BackupJobInfo *job = NULL;
	enum hv_rc rc = wait_for_end(&a, &job);
	char took[FORMAT_LEN];

	if (rc != HV_OK || !job)
		return rc;
	if (!job->vm_count)
		cli_notice(cli, NOTICE_NOT_BACKED_UP, "backup job %s covers no VM", job->name);
	rc = check_results(cli, job);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		json_show(cli, accepted, json_of(&accepted->command->base), false);
	else
		out_printf(&cli->out, PLAIN, "backup job %s: %u VM%s backed up, in %s\n", job->name,
			   job->vm_count, job->vm_count == 1 ? "" : "s",
			   format_duration(took, mono_ms() - a.began_ms));
	return HV_OK;
}

enum hv_rc cmd_backups_job_run(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("backup job %s", cli->args[0]);
	const struct request_words words = {subject, "its VMs are due now ('" LOOK "')", LOOK, NULL,
					    NULL};
	_cleanup_response_ Hv__ControlResponse *accepted = NULL;
	Hv__BackupJobRun body = HV__BACKUP_JOB_RUN__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "backup job", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_BACKUP_JOB_RUN;
	command.backup_job_run = &body;
	if (!cli->options.wait)
		return cli_command(cli, &command, &words);
	rc = cli_send(cli, &command, &words, &accepted);
	if (rc == HV_OK && *accepted->command->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s: %s", subject,
			   accepted->command->warning);
	return rc == HV_OK ? follow(cli, accepted) : rc;
}
