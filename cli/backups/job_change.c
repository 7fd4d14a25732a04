/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Backup jobs: added, changed, paused and removed. The answer compares what the cluster shows before
 * and after the command, so only the brain knows what a job covers.
 */
#include "base/text.h"
#include "cli/backups/calendar.h"
#include "cli/backups/job_words.h"
#include "cli/backups/jobs.h"
#include "cli/backups/lookup.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/fault.h"
#include "cli/output/notice.h"
#include "proto/message.h"

#include <jansson.h>
#include <string.h>

struct look {
	Hv__ControlResponse *jobs, *vms;
	const Hv__BackupJobInfo *job; /* the one that was typed; NULL: there is none */
};

static void look_done(struct look *l)
{
	response_freep(&l->jobs);
	response_freep(&l->vms);
}

static enum hv_rc look(struct cli *cli, typeof(cli_ask_list) *ask, struct look *ret)
{
	Hv__BackupStatusRequest vms = HV__BACKUP_STATUS_REQUEST__INIT;
	Hv__BackupJobsRequest jobs = HV__BACKUP_JOBS_REQUEST__INIT;
	enum hv_rc rc = ask(cli, HV__CONTROL_REQUEST__BODY_BACKUP_JOBS, &jobs.base, &ret->jobs);

	if (rc != HV_OK)
		return rc;
	ret->job = job_named(ret->jobs, cli->args[0]);
	return ask(cli, HV__CONTROL_REQUEST__BODY_BACKUP_STATUS, &vms.base, &ret->vms);
}

/* "a, b". The caller frees. */
static char *joined(const json_t *texts)
{
	struct buffer b = {0};

	for (size_t i = 0; i < json_array_size(texts); i++)
		buffer_join(&b, ", ", "%s", json_string_value(json_array_get(texts, i)));
	return buffer_take(&b);
}

static bool is_backed_up(const struct look *l, const Hv__VmBackupStatus *vm, bool paused_counts)
{
	for (size_t i = 0; i < vm->n_jobs; i++) {
		const Hv__BackupJobInfo *job = job_named(l->jobs, vm->jobs[i]);

		if (paused_counts || !job || !job->paused)
			return true;
	}
	return false;
}

/* The VMs that have lost their last job, or the last that runs. Both lists are sorted by name. */
static json_t *uncovered_vms(const struct look *before, const struct look *after)
{
	const Hv__BackupStatusResponse *was = before->vms->backup_status;
	const Hv__BackupStatusResponse *is = after->vms->backup_status;
	json_t *names = json_array();

	for (size_t i = 0, k = 0; i < was->n_vms && k < is->n_vms;) {
		const Hv__VmBackupStatus *old = was->vms[i], *new = is->vms[k];
		int order = strcmp(old->name, new->name);

		if (order == 0 && !is_backed_up(after, new, false) &&
		    is_backed_up(before, old, !new->n_jobs))
			json_array_append_new(names, json_text(new->name));
		i += order <= 0;
		k += order >= 0;
	}
	return names;
}

static const Hv__BackupKeep *keep_on(const Hv__BackupJobInfo *job, const char *target)
{
	return job->copy_keep && strcmp(job->copy_to, target) == 0 ? job->copy_keep : job->keep;
}

static bool uses(const Hv__BackupJobInfo *job, const char *target)
{
	return strcmp(job->target, target) == 0 || strcmp(job->copy_to, target) == 0;
}

static void add_told(json_t *warnings, json_t *told, json_t *text)
{
	json_array_append(told, text);
	json_array_append_new(warnings, text);
}

/* `told` gets the warnings that the command's effects tell, too. */
static void warn_of_target(json_t *warnings, json_t *told, const Hv__BackupJobInfo *before,
			   const Hv__BackupJobInfo *after, const char *target)
{
	if (!uses(after, target))
		json_array_append_new(
		    warnings,
		    json_sprintf(
			"its restore points on %s stay, and no retention deletes them any more",
			target));
	else if (keeps_less(keep_on(before, target), keep_on(after, target)))
		add_told(
		    warnings, told,
		    json_sprintf(
			"its next run deletes the restore points on %s that it no longer keeps; "
			"'hvcluster backups pin' keeps one",
			target));
}

static json_t *warnings_of(const Hv__BackupJobInfo *before, const Hv__BackupJobInfo *after,
			   const json_t *uncovered, json_t *told)
{
	_cleanup_free_ char *names = joined(uncovered);
	json_t *warnings = json_array();

	if (*names)
		add_told(warnings, told, json_sprintf("no longer backed up by any job: %s", names));
	if (!before || !after)
		return warnings;
	warn_of_target(warnings, told, before, after, before->target);
	if (*before->copy_to)
		warn_of_target(warnings, told, before, after, before->copy_to);
	if (before->vm_count && !after->vm_count)
		json_array_append_new(warnings, json_string("the job covers no VM now"));
	if (before->paused && after->paused)
		json_array_append_new(warnings,
				      json_sprintf("the job is paused until 'hvcluster backups job "
						   "resume %s'",
						   after->name));
	return warnings;
}

static bool has_points_on(const struct look *l, const char *target)
{
	const Hv__BackupStatusResponse *list = l->vms->backup_status;

	for (size_t i = 0; i < list->n_vms; i++) {
		const Hv__VmBackupStatus *vm = list->vms[i];

		for (size_t k = 0; k < vm->n_targets; k++)
			if (vm->targets[k]->points && strcmp(vm->targets[k]->target, target) == 0 &&
			    texts_have(vm->jobs, vm->n_jobs, l->job->name))
				return true;
	}
	return false;
}

/* The retention that the job once had on a target is forgotten, and may have kept far more. */
static void warn_of_return(json_t *warnings, const Hv__BackupJobInfo *before,
			   const struct look *after, const char *target)
{
	if (!uses(before, target) && !keeps_every_point(keep_on(after->job, target)) &&
	    has_points_on(after, target))
		json_array_append_new(
		    warnings,
		    json_sprintf("if the job has former restore points on %s, its next run deletes "
				 "those that "
				 "it does not keep now; 'hvcluster backups pin' keeps one",
				 target));
}

/* The further keys of --json. */
static json_t *outcome_of(const struct look *before, const struct look *after, json_t *told)
{
	const Hv__BackupJobInfo *job = after->job;
	json_t *uncovered = uncovered_vms(before, after);
	json_t *warnings = warnings_of(before->job, job, uncovered, told);

	if (before->job && job) {
		warn_of_return(warnings, before->job, after, job->target);
		warn_of_return(warnings, before->job, after, job->copy_to);
	}
	return json_pack("{so so so}", "next_runs",
			 job && job->keep && !job->paused
			     ? calendar_next_dates(job->schedule, job->keep->time_zone)
			     : json_array(),
			 "warnings", warnings, "uncovered_vms", uncovered);
}

static bool is_among(const json_t *list, const json_t *text)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (json_array_get(list, i) == text)
			return true;
	return false;
}

/* `told` may be NULL. */
static void tell(struct cli *cli, const json_t *outcome, const json_t *told)
{
	const json_t *warnings = json_object_get(outcome, "warnings");
	_cleanup_free_ char *next = joined(json_object_get(outcome, "next_runs"));

	if (*next && !cli->options.json)
		out_printf(&cli->out, PLAIN, "  next runs: %s\n", next);
	fflush(cli->out.file);
	for (size_t i = 0; i < json_array_size(warnings); i++)
		if (!is_among(told, json_array_get(warnings, i)))
			cli_notice(cli, NOTICE_JOB_WARNING, "%s",
				   json_string_value(json_array_get(warnings, i)));
}

static enum hv_rc change_job(struct cli *cli, const struct look *before, Hv__Command *command,
			     const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("backup job %s", cli->args[0]);
	const struct request_words words = {subject, done, "hvcluster backups job list", NULL,
					    NULL};
	_cleanup_(look_done) struct look after = {0};
	json_auto_t *outcome = NULL, *told = json_array();
	enum hv_rc rc;

	cli->json_held = json_array();
	rc = cli_command(cli, command, &words);
	if (rc != HV_OK) {
		json_decref(steal_ptr(cli->json_held));
		return rc;
	}
	if (look(cli, cli_ask_list_quietly, &after) != HV_OK) {
		cli_notice(cli, NOTICE_INCOMPLETE,
			   "the job cannot be shown: " SEE_CMD("hvcluster backups status"));
		outcome = outcome_of(before, before, told);
	} else {
		outcome = outcome_of(before, &after, told);
	}
	tell(cli, outcome, cli->effects && cli->effects->n_effects ? told : NULL);
	cli->json_extra = outcome;
	rc = json_release(cli, rc);
	cli->json_extra = NULL;
	return rc;
}

/* The dates come first, so that the document of an error has them too. */
static enum hv_rc try_add(struct cli *cli, Hv__BackupJobSet *typed, const Hv__Command *command)
{
	const char *schedule = cli->options.schedule;
	_cleanup_(look_done) struct look now = {0};
	_cleanup_free_ char *zone = NULL;
	json_auto_t *dates = NULL;
	enum hv_rc rc = schedule ? calendar_check(cli, schedule, &zone) : HV_OK;

	if (rc != HV_OK)
		return rc;
	cli->json_extra = dates = json_pack(
	    "{so}", "next_runs", zone ? calendar_next_dates(schedule, zone) : json_array());
	rc = job_words_of_add(cli, typed);
	if (rc == HV_OK)
		rc = look(cli, cli_ask_list, &now);
	if (rc == HV_OK && now.job)
		cli_notice(cli, NOTICE_REPLACED, "the present job %s would be replaced",
			   now.job->name);
	if (rc == HV_OK) {
		rc = dry_run_try(cli, command,
				 (struct plan_trial){.as_view = true, .tells_obstacles = true});
		rc = dry_run_close(cli, now.jobs, rc);
		tell(cli, dates, NULL);
	}
	cli->json_extra = NULL;
	return rc;
}

enum hv_rc cmd_backups_job_add(struct cli *cli)
{
	_cleanup_message_ Hv__BackupJobSet *typed = MESSAGE_NEW(backup_job_set);
	Hv__BackupJobAdd *add = typed->job = MESSAGE_NEW(backup_job_add);
	_cleanup_(look_done) struct look before = {0};
	Hv__Command command = HV__COMMAND__INIT;
	_cleanup_free_ char *done = NULL;
	enum hv_rc rc;

	command.body_case = HV__COMMAND__BODY_BACKUP_JOB_ADD;
	command.backup_job_add = add;
	if (cli->options.dry_run)
		return try_add(cli, typed, &command);
	rc = job_words_of_add(cli, typed);
	if (rc == HV_OK)
		rc = look(cli, cli_ask_list, &before);
	if (rc != HV_OK)
		return rc;
	done = hv_xasprintf("added, in time zone %s", add->keep->time_zone);
	rc = change_job(cli, &before, &command, done);
	if (rc == HV_OK && keeps_every_point(add->keep))
		cli_notice(
		    cli, NOTICE_RETENTION,
		    "without a --keep option every restore point stays, until the target is full");
	return rc;
}

static enum hv_rc send_set(struct cli *cli, Hv__BackupJobSet *set, const char *done)
{
	_cleanup_(look_done) struct look before = {0};
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = lookup_gate(cli, GATE_BACKUP_JOBS);

	if (rc == HV_OK)
		rc = look(cli, cli_ask_list, &before);
	command.body_case = HV__COMMAND__BODY_BACKUP_JOB_SET;
	command.backup_job_set = set;
	return rc == HV_OK ? change_job(cli, &before, &command, done) : rc;
}

enum hv_rc cmd_backups_job_set(struct cli *cli)
{
	_cleanup_message_ Hv__BackupJobSet *set = MESSAGE_NEW(backup_job_set);
	enum hv_rc rc;

	set->job = MESSAGE_NEW(backup_job_add);
	rc = job_words_of_set(cli, set);
	return rc == HV_OK ? send_set(cli, set, "set") : rc;
}

static enum hv_rc set_paused(struct cli *cli, bool paused)
{
	_cleanup_message_ Hv__BackupJobSet *set = MESSAGE_NEW(backup_job_set);
	enum hv_rc rc = cli_check_name(cli, "backup job", cli->args[0]);

	set->job = MESSAGE_NEW(backup_job_add);
	message_set(&set->job->name, cli->args[0]);
	set->job->paused = paused;
	MESSAGE_APPEND(set, fields, hv_xstrdup("paused"));
	return rc == HV_OK ? send_set(cli, set, paused ? "paused" : "resumed") : rc;
}

enum hv_rc cmd_backups_job_pause(struct cli *cli)
{
	return set_paused(cli, true);
}

enum hv_rc cmd_backups_job_resume(struct cli *cli)
{
	return set_paused(cli, false);
}

enum hv_rc loss_of_job(struct cli *cli, struct loss *loss)
{
	uint32_t days = cli->options.expire_days;

	if (cli->options.given[OPT_EXPIRE])
		loss_add(
		    loss,
		    "The restore points of job %s are deleted for good in %u day%s. Pinned ones "
		    "stay, and so does each VM's newest good one.",
		    cli->args[0], days, days == 1 ? "" : "s");
	return HV_OK;
}

enum hv_rc cmd_backups_job_remove(struct cli *cli)
{
	Hv__BackupJobRemove body = HV__BACKUP_JOB_REMOVE__INIT;
	_cleanup_(look_done) struct look before = {0};
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "backup job", cli->args[0]);

	body.expires = cli->options.given[OPT_EXPIRE];
	body.expire_days = cli->options.expire_days;
	body.target = (char *)(cli->options.target ? cli->options.target : "");
	if (rc == HV_OK && *body.target && !body.expires)
		return cli_fail(cli, HV_USAGE, "hvcluster help backups job remove",
				OPT("--target") " needs " OPT("--expire"));
	if (rc == HV_OK && body.expires)
		rc = lookup_gate(cli, GATE_JOB_EXPIRY);
	if (rc == HV_OK && body.expires && !body.expire_days) /* no time is left to call it off */
		rc = confirm_script(cli);
	if (rc == HV_OK)
		rc = look(cli, cli_ask_list, &before);
	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_BACKUP_JOB_REMOVE;
	command.backup_job_remove = &body;
	if (rc != HV_OK)
		return rc;
	return change_job(cli, &before, &command,
			  body.expires
			      ? "removed; its restore points will expire, except pinned ones and "
				"each VM's newest good one"
			      : "removed; its restore points stay");
}
