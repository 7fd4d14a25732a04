/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Backup jobs: added, removed and listed. */
#include "base/text.h"
#include "cli/backups/calendar.h"
#include "cli/backups/lookup.h"
#include "cli/format.h"
#include "cli/vm/labels.h"
#include "proto/message.h"
#include "proto/tags.h"

#include <jansson.h>
#include <string.h>

/* "last 3, daily 7"; "" if every point stays. The caller frees. */
static char *keep_text(const Hv__BackupKeep *k)
{
	static const char *const names[] = {"last", "daily", "weekly", "monthly", "yearly"};
	const uint32_t counts[] = {k->last, k->daily, k->weekly, k->monthly, k->yearly};
	char *text = hv_xstrdup("");

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_free_ char *before = counts[i] ? text : NULL;

		if (before)
			text = hv_xasprintf("%s%s%s %u", before, *before ? ", " : "", names[i],
					    counts[i]);
	}
	return text;
}

/* ---- adding and removing */

/* "a, b". The caller frees. */
static char *joined(const json_t *texts)
{
	struct buffer b = {0};

	for (size_t i = 0; i < json_array_size(texts); i++)
		buffer_join(&b, ", ", "%s", json_string_value(json_array_get(texts, i)));
	return buffer_take(&b);
}

static bool will_cover(const Hv__BackupJobAdd *add, const Hv__VmInfo *vm)
{
	bool covers = add->all || texts_have(add->vms, add->n_vms, vm->name);

	for (size_t i = 0; i < vm->n_tags; i++)
		covers |= tags_have(add->tags, vm->tags[i]);
	return covers;
}

/* Adds the VMs that only this job covers, and that `add` (NULL: the job is removed) leaves out. */
static enum hv_rc find_uncovered(struct cli *cli, const Hv__BackupJobAdd *add, json_t *names)
{
	Hv__BackupStatusRequest query = HV__BACKUP_STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_BACKUP_STATUS, &query.base, &r);

	if (rc == HV_OK)
		rc = lookup_vms(cli, &l);
	for (size_t i = 0; rc == HV_OK && i < r->backup_status->n_vms; i++) {
		const Hv__VmBackupStatus *s = r->backup_status->vms[i];
		bool only = s->n_jobs == 1 && strcmp(s->jobs[0], cli->args[0]) == 0;
		const Hv__VmInfo *vm = only ? lookup_vm(&l, s->name) : NULL;

		if (vm && !(add && will_cover(add, vm)))
			json_array_append_new(names, json_string(s->name));
	}
	return rc;
}

/* `extra` has more keys for --json. */
static enum hv_rc job_command(struct cli *cli, Hv__Command *command, const char *done,
			      json_t *extra)
{
	_cleanup_free_ char *subject = hv_xasprintf("backup job %s", cli->args[0]), *names = NULL;
	bool adds = command->body_case == HV__COMMAND__BODY_BACKUP_JOB_ADD;
	json_auto_t *uncovered = json_array();
	enum hv_rc rc = find_uncovered(cli, adds ? command->backup_job_add : NULL, uncovered);

	if (rc != HV_OK)
		return rc;
	json_object_set(extra, "uncovered_vms", uncovered);
	cli->json_extra = extra;
	rc = cli_command(
	    cli, command,
	    &(struct request_words){subject, done, "hvcluster backups jobs", NULL, NULL});
	cli->json_extra = NULL;
	fflush(cli->out.file);
	names = joined(uncovered);
	if (rc == HV_OK && *names)
		cli_note(cli, "warning: no longer backed up by any job: %s", names);
	return rc;
}

static enum hv_rc send_job(struct cli *cli, Hv__BackupJobAdd *add)
{
	json_auto_t *dates = calendar_next_dates(add->schedule, add->keep->time_zone),
		    *extra = NULL;
	Hv__BackupJobsRequest query = HV__BACKUP_JOBS_REQUEST__INIT;
	_cleanup_free_ char *next = joined(dates), *done = NULL;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_BACKUP_JOBS, &query.base, &r);
	Hv__Command command = HV__COMMAND__INIT;
	bool replaced = false;

	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < r->backup_jobs->n_jobs; i++)
		replaced |= strcmp(r->backup_jobs->jobs[i]->name, add->name) == 0;
	command.body_case = HV__COMMAND__BODY_BACKUP_JOB_ADD;
	command.backup_job_add = add;
	done = hv_xasprintf("%s, in time zone %s", replaced ? "replaced" : "added",
			    add->keep->time_zone);
	extra = json_pack("{sb sO}", "replaced", replaced, "next_runs", dates);
	rc = job_command(cli, &command, done, extra);
	if (rc == HV_OK && *next && !cli->options.json)
		out_printf(&cli->out, PLAIN, "  next runs: %s\n", next);
	return rc;
}

static void add_vm(Hv__BackupJobAdd *add, const char *name)
{
	for (size_t i = 0; i < add->n_vms; i++)
		if (strcmp(add->vms[i], name) == 0)
			return;
	MESSAGE_APPEND(add, vms, hv_xstrdup(name));
}

/* Commas work too, as in a rule. */
static enum hv_rc read_vms(struct cli *cli, Hv__BackupJobAdd *add)
{
	enum hv_rc rc = HV_OK;

	add->all = cli->options.all;
	if (add->all == (cli->n_args > 1 || cli->options.tags.count))
		return cli_fail(
		    cli, HV_USAGE, "hvcluster help backups job add",
		    add->all ? "--all covers every VM, so none is named beside it"
			     : "the job's VMs are missing: name them, or give --tag or --all");
	if (cli->options.tags.count)
		rc = labels_selecting_tags(cli, &add->tags);
	for (size_t i = 1; rc == HV_OK && i < cli->n_args; i++) {
		_cleanup_free_ char *list = hv_xstrdup(cli->args[i]);

		for (char *rest = list; rest && rc == HV_OK;) {
			const char *name = strsep(&rest, ",");

			rc = cli_check_name(cli, "VM", name);
			add_vm(add, name);
		}
	}
	return rc;
}

static enum hv_rc read_schedule(struct cli *cli, Hv__BackupJobAdd *add)
{
	const struct options *o = &cli->options;

	add->verify_days = o->verify_days;
	add->test_days = o->test_days;
	add->test_timeout_s = o->test_timeout_s;
	add->keep = MESSAGE_NEW(backup_keep);
	add->keep->last = o->keep_last;
	add->keep->daily = o->keep_daily;
	add->keep->weekly = o->keep_weekly;
	add->keep->monthly = o->keep_monthly;
	add->keep->yearly = o->keep_yearly;
	if (o->test_timeout_s && !o->test_days)
		return cli_fail(cli, HV_USAGE, "add --test-days N",
				"--test-timeout is for a job with test boots");
	if (!o->schedule)
		return cli_fail(cli, HV_USAGE, "--schedule 02:30, for every night",
				"--schedule is missing: say when the job runs");
	message_set(&add->schedule, o->schedule);
	return calendar_check(cli, o->schedule, &add->keep->time_zone);
}

enum hv_rc cmd_backups_job_add(struct cli *cli)
{
	_cleanup_message_ Hv__BackupJobAdd *add = MESSAGE_NEW(backup_job_add);
	_cleanup_lookup_ struct lookup l = {0};
	_cleanup_free_ char *kept = NULL;
	const Hv__BackupTargetInfo *target = NULL;
	enum hv_rc rc = cli_check_name(cli, "backup job", cli->args[0]);

	if (rc == HV_OK)
		rc = read_vms(cli, add);
	if (rc == HV_OK)
		rc = read_schedule(cli, add);
	if (rc == HV_OK && cli->options.to)
		rc = lookup_gate(cli, GATE_BACKUP_COPY);
	if (rc == HV_OK && add->test_days)
		rc = lookup_gate(cli, GATE_BOOT_TEST);
	if (rc == HV_OK)
		rc = lookup_source(cli, &l, &target);
	if (rc != HV_OK)
		return rc;
	message_set(&add->name, cli->args[0]);
	message_set(&add->target, target->name);
	message_set(&add->copy_to, cli->options.to ? cli->options.to : "");
	kept = keep_text(add->keep);
	rc = send_job(cli, add);
	if (rc == HV_OK && !*kept)
		cli_note(cli,
			 "without a --keep option every point stays, until the target is full");
	return rc;
}

enum hv_rc cmd_backups_job_remove(struct cli *cli)
{
	Hv__BackupJobRemove body = HV__BACKUP_JOB_REMOVE__INIT;
	json_auto_t *extra = json_object();
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "backup job", cli->args[0]);

	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_BACKUP_JOB_REMOVE;
	command.backup_job_remove = &body;
	return rc == HV_OK ? job_command(cli, &command, "removed; its points stay", extra) : rc;
}

/* ---- listing */

static void schedule_cell(struct table *t, const Hv__BackupJobInfo *job)
{
	const char *zone = job->keep ? job->keep->time_zone : "";

	if (strstr(job->schedule, zone))
		table_cell(t, PLAIN, "%s", job->schedule);
	else
		table_cell(t, PLAIN, "%s (%s)", job->schedule, zone);
}

static void days_cell(struct table *t, uint32_t days, const char *never)
{
	if (days)
		table_cell(t, PLAIN, "every %u d", days);
	else
		table_cell(t, PLAIN, "%s", never);
}

static void job_row(struct table *t, const Hv__BackupJobInfo *job)
{
	_cleanup_free_ char *kept = job->keep ? keep_text(job->keep) : NULL;
	_cleanup_free_ char *vms = names_joined(job->vms, job->n_vms);
	_cleanup_free_ char *tags = names_joined(job->tags, job->n_tags);
	uint64_t now = format_now_ms();
	char buf[FORMAT_LEN];

	table_cell(t, BOLD, "%s", job->name);
	table_cell(t, PLAIN, "%s%s%s", job->target, *job->copy_to ? ", copy to " : "",
		   job->copy_to);
	schedule_cell(t, job);
	table_cell(t, PLAIN, "%s", kept && *kept ? kept : "all");
	days_cell(t, job->verify_days, "never");
	days_cell(t, job->test_days, "");
	table_cell(t, DIM, "%s", format_ago(buf, job->last_wall_ms, now));
	table_cell(t, *job->problem ? RED : PLAIN, "%s",
		   *job->problem ? job->problem : format_moment(buf, job->next_wall_ms, now));
	if (job->running || job->waiting)
		table_cell(t, PLAIN, "%u running, %u waiting", job->running, job->waiting);
	else
		table_cell(t, PLAIN, "%s", "");
	if (job->all)
		table_cell(t, PLAIN, "all (%u)", job->vm_count);
	else if (*tags)
		table_cell(t, PLAIN, "tag %s%s%s (%u)", tags, *vms ? "; " : "", vms, job->vm_count);
	else
		table_cell(t, PLAIN, "%s%s", *vms ? vms : "none",
			   job->vm_count > job->n_vms ? " and more" : "");
}

enum hv_rc cmd_backups_jobs(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_(table_done) struct table t = {0};
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_BACKUP_JOBS, &r);

	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, r, json_of(response_body(r)), false);
		return HV_OK;
	}
	show_stale(cli, r);
	table_init(&t, 0, "JOB|TARGET|SCHEDULE|KEEPS|VERIFIES|TEST BOOT|LAST|NEXT|NOW|VMS");
	for (size_t i = 0; i < r->backup_jobs->n_jobs; i++)
		job_row(&t, r->backup_jobs->jobs[i]);
	if (table_rows(&t))
		table_print(&t, &cli->out);
	else
		out_printf(&cli->out, PLAIN,
			   "No backup jobs. Add one: hvcluster help backups job add\n");
	return HV_OK;
}
