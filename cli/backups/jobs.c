/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/jobs.h"

#include "base/text.h"
#include "cli/backups/lookup.h"
#include "cli/output/format.h"
#include "cli/output/show.h"

#include <jansson.h>
#include <string.h>

#define COUNTS(k) {(k)->last, (k)->hourly, (k)->daily, (k)->weekly, (k)->monthly, (k)->yearly}

const Hv__BackupJobInfo *job_named(const Hv__ControlResponse *jobs, const char *name)
{
	for (size_t i = 0; jobs && i < jobs->backup_jobs->n_jobs; i++)
		if (strcmp(jobs->backup_jobs->jobs[i]->name, name) == 0)
			return jobs->backup_jobs->jobs[i];
	return NULL;
}

bool keeps_every_point(const Hv__BackupKeep *k)
{
	return !k || !(k->last || k->hourly || k->daily || k->weekly || k->monthly || k->yearly);
}

bool keeps_less(const Hv__BackupKeep *before, const Hv__BackupKeep *after)
{
	if (keeps_every_point(before) || keeps_every_point(after))
		return !keeps_every_point(after);

	const uint32_t old[] = COUNTS(before), new[] = COUNTS(after);
	for (size_t i = 0; i < ARRAY_SIZE(old); i++)
		if (new[i] < old[i])
			return true;
	return false;
}

/* "last 3, daily 7" */
static json_t *keep_text(const Hv__BackupKeep *k)
{
	static const char *const names[] = {"last",   "hourly",	 "daily",
					    "weekly", "monthly", "yearly"};
	_cleanup_buffer_ struct buffer text = {0};

	if (keeps_every_point(k))
		return json_string("all");

	const uint32_t counts[] = COUNTS(k);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (counts[i])
			buffer_join(&text, ", ", "%s %u", names[i], counts[i]);
	return json_string(text.data);
}

static json_t *schedule_text(const Hv__BackupJobInfo *job)
{
	const char *zone = job->keep ? job->keep->time_zone : "";
	_cleanup_free_ char *both = hv_xasprintf("%s (%s)", job->schedule, zone);

	return json_text(strstr(job->schedule, zone) ? job->schedule : both);
}

static json_t *days_text(uint32_t days)
{
	return days ? json_sprintf("every %u d", days) : json_string("never");
}

static json_t *vms_text(const Hv__BackupJobInfo *job)
{
	_cleanup_free_ char *vms = names_joined(job->vms, job->n_vms);
	_cleanup_free_ char *tags = names_joined(job->tags, job->n_tags);
	_cleanup_buffer_ struct buffer text = {0}, but = {0};

	for (size_t i = 0; i < job->n_excluded_vms; i++)
		buffer_join(&but, ", ", "%s", job->excluded_vms[i]);
	for (size_t i = 0; i < job->n_excluded_tags; i++)
		buffer_join(&but, ", ", "tag %s", job->excluded_tags[i]);
	if (!job->all && !*tags)
		return json_sprintf("%s%s", *vms ? vms : "none",
				    job->vm_count > job->n_vms ? " and more" : "");
	buffer_printf(&text, "%s%s", job->all ? "all" : "tag ", tags);
	if (but.len)
		buffer_printf(&text, " but %s", but.data);
	return json_sprintf("%s%s%s (%u)", text.data, *vms ? "; " : "", vms, job->vm_count);
}

json_t *job_settings(const Hv__BackupJobInfo *job)
{
	json_t *s = json_object();

	json_object_set_new(s, "VMs", vms_text(job));
	json_object_set_new(s, "target", json_text(job->target));
	json_object_set_new(s, "second target", json_text(*job->copy_to ? job->copy_to : "none"));
	json_object_set_new(s, "schedule", schedule_text(job));
	json_object_set_new(s, "keeps", keep_text(job->keep));
	json_object_set_new(s, "copies kept",
			    job->copy_keep ? keep_text(job->copy_keep) : json_string("the same"));
	json_object_set_new(s, "verifies", days_text(job->verify_days));
	json_object_set_new(s, "test boot", days_text(job->test_days));
	json_object_set_new(s, "test timeout",
			    job->test_timeout_s ? json_sprintf("%u s", job->test_timeout_s)
						: json_string("default"));
	json_object_set_new(s, "summary", json_text(*job->summary ? job->summary : "off"));
	return s;
}

static enum colour colour_of_run(const Hv__BackupJobRunInfo *run)
{
	if (run->failed || run->not_done || run->not_copied)
		return RED;
	return strcmp(run->result, "warning") == 0 ? YELLOW : run->ended_wall_ms ? GREEN : PLAIN;
}

/* A run in progress must not hide the failure of the one before it. */
static void result_cell(struct table *t, const Hv__BackupJobInfo *job)
{
	const Hv__BackupJobRunInfo *last = job->n_runs ? job->runs[0] : NULL;
	const Hv__BackupJobRunInfo *before = job->n_runs > 1 ? job->runs[1] : NULL;

	if (last && !last->ended_wall_ms && before && colour_of_run(before) == RED)
		table_cell(t, RED, "%s (before: %s)", last->text, before->text);
	else
		table_cell(t, last ? colour_of_run(last) : PLAIN, "%s", last ? last->text : "");
}

static void show_runs(const struct out *o, const Hv__BackupJobInfo *job)
{
	_cleanup_(table_done) struct table t = {0};
	uint64_t now = format_now_ms();
	char buf[FORMAT_LEN];

	if (!job->n_runs)
		return;
	out_printf(o, BOLD, "\nRuns, newest first\n");
	table_init(&t, 2, "BEGAN|>TOOK|RESULT|PROBLEM");
	for (size_t i = 0; i < job->n_runs; i++) {
		const Hv__BackupJobRunInfo *run = job->runs[i];
		uint64_t end = run->ended_wall_ms ? run->ended_wall_ms : now;

		table_cell(&t, PLAIN, "%s", format_moment(buf, run->began_wall_ms, now));
		table_cell(
		    &t, PLAIN, "%s",
		    format_duration(buf, end > run->began_wall_ms ? end - run->began_wall_ms : 0));
		table_cell(&t, colour_of_run(run), "%s", run->text);
		table_cell(&t, PLAIN, "%s", run->problem);
	}
	table_print(&t, o);
}

#define SETTING(name) json_string_value(json_object_get(settings, name))

static void job_row(struct table *t, const Hv__BackupJobInfo *job)
{
	json_auto_t *settings = job_settings(job);
	uint64_t now = format_now_ms();
	char buf[FORMAT_LEN];

	table_cell(t, BOLD, "%s", job->name);
	table_cell(t, PLAIN, "%s%s%s", job->target, *job->copy_to ? ", copy to " : "",
		   job->copy_to);
	table_cell(t, PLAIN, "%s", SETTING("schedule"));
	table_cell(t, PLAIN, "%s%s%s", SETTING("keeps"), job->copy_keep ? "; copies: " : "",
		   job->copy_keep ? SETTING("copies kept") : "");
	table_cell(t, PLAIN, "%s", SETTING("verifies"));
	table_cell(t, PLAIN, "%s", job->test_days ? SETTING("test boot") : "");
	table_cell(t, PLAIN, "%s", strcmp(SETTING("summary"), "off") != 0 ? job->summary : "");
	table_cell(t, DIM, "%s", format_ago(buf, job->last_wall_ms, now));
	if (*job->problem || job->paused)
		table_cell(t, job->paused ? YELLOW : RED, "%s",
			   job->paused ? "paused" : job->problem);
	else
		table_cell(t, PLAIN, "%s", format_moment(buf, job->next_wall_ms, now));
	if (job->running || job->waiting)
		table_cell(t, PLAIN, "%u running, %u waiting", job->running, job->waiting);
	else
		table_cell(t, PLAIN, "%s", "");
	table_cell(t, PLAIN, "%s", SETTING("VMs"));
	result_cell(t, job);
}

enum hv_rc cmd_backups_jobs(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_(table_done) struct table t = {0};
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_BACKUP_JOBS, &r);

	if (rc == HV_OK)
		rc = cli_keep_shown(cli, r);
	if (rc != HV_OK || !show_begin(cli, r))
		return rc;
	table_init(&t, 0,
		   "JOB|TARGET|SCHEDULE|KEEPS|VERIFIES|TEST BOOT|SUMMARY|LAST|NEXT|NOW|VMS|RESULT");
	for (size_t i = 0; i < r->backup_jobs->n_jobs; i++)
		job_row(&t, r->backup_jobs->jobs[i]);
	if (table_rows(&t))
		table_print(&t, &cli->out);
	else
		out_printf(&cli->out, PLAIN,
			   "No backup jobs. Add one: hvcluster help backups job add\n");
	if (cli->n_args && r->backup_jobs->n_jobs == 1)
		show_runs(&cli->out, r->backup_jobs->jobs[0]);
	return HV_OK;
}
