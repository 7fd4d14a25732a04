/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/restore_outcome.h"

#include "base/text.h"
#include "cli/backups/salvage.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/vm/labels.h"
#include "proto/tags.h"
#include "resource/state/backup.h"

#include <jansson.h>

/* NULL: there is no answer. */
static const Hv__VmShowResponse *ask_vm(struct cli *cli, char *name, Hv__ControlResponse **ret)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;

	query.name = name;
	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, ret) != HV_OK)
		return NULL;
	return (*ret)->vm_show;
}

/* NULL: the cluster does not answer. */
static const Hv__BackupJobsResponse *ask_jobs(struct cli *cli, Hv__ControlResponse **ret)
{
	Hv__BackupJobsRequest query = HV__BACKUP_JOBS_REQUEST__INIT;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_BACKUP_JOBS, &query.base, ret) !=
	    HV_OK)
		return NULL;
	return (*ret)->backup_jobs;
}

static json_t *present_jobs(struct cli *cli, const Hv__VmPlan *plan)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL, *listed = NULL;
	const Hv__VmShowResponse *vm = ask_vm(cli, plan->name, &shown);
	const Hv__BackupJobsResponse *all = vm ? ask_jobs(cli, &listed) : NULL;
	json_t *jobs = all ? json_array() : json_null();

	for (size_t i = 0; all && vm->backup && i < all->n_jobs; i++)
		if (!all->jobs[i]->paused &&
		    texts_have(vm->backup->jobs, vm->backup->n_jobs, all->jobs[i]->name))
			json_array_append_new(jobs, json_text(all->jobs[i]->name));
	return jobs;
}

/* The tags of --tag, or else the point's. NULL: they are malformed. */
static char *new_tags(const struct option_list *given, const Hv__BackupSource *point)
{
	_cleanup_buffer_ struct buffer words = {0};

	for (size_t i = 0; i < given->count; i++)
		buffer_join(&words, ",", "%s", given->items[i]);
	if (given->count || !point)
		return tags_parse(words.len ? words.data : "");
	for (size_t i = 0; i < point->n_attribute_keys && i < point->n_attribute_values; i++)
		if (strcmp(point->attribute_keys[i], "tags") == 0)
			return tags_parse(point->attribute_values[i]);
	return hv_xstrdup("");
}

/* A job forgets the name of a VM that is removed, so none names a new VM. */
static json_t *jobs_for_tags(const Hv__BackupJobsResponse *all, const char *tags)
{
	json_t *jobs = all ? json_array() : json_null();

	for (size_t i = 0; all && i < all->n_jobs; i++) {
		const Hv__BackupJobInfo *job = all->jobs[i];
		_cleanup_free_ char *chosen = labels_tags_of(job->tags, job->n_tags);
		_cleanup_free_ char *excluded =
		    labels_tags_of(job->excluded_tags, job->n_excluded_tags);

		if (!job->paused && backup_choice_covers(job->all, chosen, excluded, tags))
			json_array_append_new(jobs, json_text(job->name));
	}
	return jobs;
}

static json_t *future_jobs(struct cli *cli, const Hv__VmPlan *plan)
{
	_cleanup_free_ char *tags = new_tags(&cli->options.tags, plan->files->backup);
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	return jobs_for_tags(ask_jobs(cli, &r), tags);
}

json_t *restore_outcome_keys(struct cli *cli, const Hv__BackupPlan *answer)
{
	const struct options *o = &cli->options;
	json_t *keys = json_of(&answer->base);

	json_object_del(keys, "plan");
	json_object_set_new(keys, "starts", json_boolean(o->start || o->instant));
	json_object_set_new(keys, "jobs",
			    (o->replace ? present_jobs : future_jobs)(cli, answer->plan));
	return keys;
}

void restore_outcome_tell_plan(struct cli *cli, const Hv__BackupPlan *answer)
{
	for (size_t i = 0; i < answer->n_disks; i++) {
		const Hv__PlannedDisk *d = answer->disks[i];

		if (!d->restored)
			cli_notice(cli, NOTICE_RESTORE_PLAN,
				   "%s is not restored, and is used as it is: %s", d->name,
				   d->source);
		else if (*d->storage)
			cli_notice(cli, NOTICE_RESTORE_PLAN, "%s goes to storage %s: %s", d->name,
				   d->storage, d->source);
		else
			cli_notice(cli, NOTICE_RESTORE_PLAN, "%s goes to %s", d->name, d->source);
	}
	for (size_t i = 0; i < answer->n_warnings; i++)
		cli_notice(cli, NOTICE_RESTORE_WARNING, "%s", answer->warnings[i]);
}

static void tell_jobs(struct cli *cli, const char *vm, const json_t *jobs)
{
	_cleanup_buffer_ struct buffer names = {0};

	for (size_t i = 0; i < json_array_size(jobs); i++)
		buffer_join(&names, ", ", "%s", json_string_value(json_array_get(jobs, i)));
	if (names.len)
		cli_notice(cli, NOTICE_BACKUP_JOB, "VM %s is backed up by job%s %s", vm,
			   json_array_size(jobs) > 1 ? "s" : "", names.data);
	else if (json_is_array(jobs))
		cli_notice(cli, NOTICE_NO_BACKUP_JOB,
			   "no backup job covers VM %s: " SEE_CMD("hvcluster backups job list"),
			   vm);
}

void restore_outcome_warn_of_jobs(struct cli *cli, const Hv__VmPlan *plan)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__BackupJobsResponse *all = ask_jobs(cli, &r);
	_cleanup_free_ char *tags = tags_parse(plan->tags);
	json_auto_t *jobs = jobs_for_tags(all, tags);

	if (all && all->n_jobs && !json_array_size(jobs))
		tell_jobs(cli, plan->name, jobs);
}

void restore_outcome_tell(struct cli *cli, const Hv__VmPlan *plan, const json_t *answer)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__VmShowResponse *vm = ask_vm(cli, plan->name, &r);
	const Hv__Replacement *pending = cli->options.wait ? NULL : plan->files->replacement;
	_cleanup_free_ char *remarks = format_clean(pending ? pending->remarks : "", false);

	if (cli->options.salvage)
		salvage_tell(cli, plan->name, vm ? vm->backup : NULL);
	if (*remarks)
		cli_notice(cli, NOTICE_RESTORE_PLAN, "%s", remarks);
	if (!json_is_true(json_object_get(answer, "starts"))) {
		cli_notice(
		    cli, NOTICE_VM_STATE,
		    "VM %s is left stopped: " QUOTED_CMD("hvcluster vm start %s") " starts it",
		    plan->name, plan->name);
		if (cli->options.wait)
			cli_advise(cli, "hvcluster vm start %s", plan->name);
	} else if (!cli->options.wait) {
		cli_notice(cli, NOTICE_VM_STATE, "VM %s starts when its disks are ready",
			   plan->name);
	} else if (vm && vm->vm) {
		cli_notice(cli, NOTICE_VM_STATE, "VM %s is %s%s%s", plan->name, vm->vm->state,
			   *vm->vm->node ? " on " : "", vm->vm->node);
	}
	tell_jobs(cli, plan->name, json_object_get(answer, "jobs"));
}
