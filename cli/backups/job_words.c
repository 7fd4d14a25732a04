/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/job_words.h"

#include "base/text.h"
#include "cli/backups/calendar.h"
#include "cli/backups/lookup.h"
#include "cli/vm/labels.h"
#include "proto/message.h"
#include "resource/state/backup.h"
#include "cli/parse/values.h"

#include <string.h>

static void note_field(struct cli *cli, Hv__BackupJobSet *set, enum option_id id, const char *field)
{
	if (cli->options.given[id])
		MESSAGE_APPEND(set, fields, hv_xstrdup(field));
}

/* Commas work too, as in a rule. */
static enum hv_rc read_names(struct cli *cli, const char *const *words, size_t n, char ***names,
			     size_t *count)
{
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < n; i++) {
		_cleanup_free_ char *list = hv_xstrdup(words[i]);

		for (char *rest = list; rest && rc == HV_OK;) {
			const char *name = strsep(&rest, ",");

			rc = cli_check_name(cli, "VM", name);
			if (texts_have(*names, *count, name))
				continue;
			*names = hv_xrealloc(*names, *count + 1, sizeof(char *));
			(*names)[(*count)++] = hv_xstrdup(name);
		}
	}
	return rc;
}

static enum hv_rc read_exclusions(struct cli *cli, Hv__BackupJobSet *set)
{
	const struct option_list *vms = &cli->options.excluded, *tags = &cli->options.excluded_tags;
	Hv__BackupJobAdd *job = set->job;
	enum hv_rc rc =
	    read_names(cli, vms->items, vms->count, &job->excluded_vms, &job->n_excluded_vms);

	note_field(cli, set, OPT_EXCLUDE_TAGS, "excluded_tags");
	return rc == HV_OK && tags->count
		   ? labels_read_tags(cli, tags->items, tags->count, &job->excluded_tags)
		   : rc;
}

/* NULL: none of the options from `first` on was given. They are in the order of `counts`. */
static Hv__BackupKeep *read_keep(struct cli *cli, Hv__BackupJobSet *set, const char *member,
				 enum option_id first, const uint32_t *counts)
{
	static const char *const names[] = {"last",   "hourly",	 "daily",
					    "weekly", "monthly", "yearly"};
	size_t before = set->n_fields;
	Hv__BackupKeep *keep;

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_free_ char *field = hv_xasprintf("%s.%s", member, names[i]);

		note_field(cli, set, (enum option_id)(first + i), field);
	}
	if (set->n_fields == before)
		return NULL;
	keep = MESSAGE_NEW(backup_keep);
	keep->last = counts[0];
	keep->hourly = counts[1];
	keep->daily = counts[2];
	keep->weekly = counts[3];
	keep->monthly = counts[4];
	keep->yearly = counts[5];
	return keep;
}

static void read_summary(struct cli *cli, Hv__BackupJobSet *set)
{
	note_field(cli, set, OPT_SUMMARY, "summary");
	for (uint32_t i = 0; i <= HV__BACKUP_JOB_ADD__SUMMARY__ALWAYS; i++)
		if (value_is(cli->options.summary, backup_summary_name(i)))
			set->job->summary = (Hv__BackupJobAdd__Summary)i;
}

static enum hv_rc read_settings(struct cli *cli, Hv__BackupJobSet *set)
{
	const struct options *o = &cli->options;
	const uint32_t counts[] = {o->keep_last,   o->keep_hourly,  o->keep_daily,
				   o->keep_weekly, o->keep_monthly, o->keep_yearly};
	Hv__BackupJobAdd *job = set->job;
	enum hv_rc rc = cli_check_name(cli, "backup job", cli->args[0]);

	message_set(&job->name, cli->args[0]);
	job->verify_days = o->verify_days;
	job->test_days = o->test_days;
	job->test_timeout_s = o->test_timeout_s;
	note_field(cli, set, OPT_VERIFY_DAYS, "verify_days");
	note_field(cli, set, OPT_TEST_DAYS, "test_days");
	note_field(cli, set, OPT_TEST_TIMEOUT, "test_timeout_s");
	job->keep = read_keep(cli, set, "keep", OPT_KEEP_LAST, counts);
	if (!job->keep)
		job->keep = MESSAGE_NEW(backup_keep);
	job->copy_keep = read_keep(cli, set, "copy_keep", OPT_COPY_KEEP_LAST, o->copy_keep);
	if (rc == HV_OK)
		rc = read_exclusions(cli, set);
	read_summary(cli, set);
	if (rc != HV_OK || !o->schedule)
		return rc;
	note_field(cli, set, OPT_SCHEDULE, "schedule");
	note_field(cli, set, OPT_SCHEDULE, "keep.time_zone");
	message_set(&job->schedule, o->schedule);
	return calendar_check(cli, o->schedule, &job->keep->time_zone);
}

/* ---- job add */

static enum hv_rc read_vms(struct cli *cli, Hv__BackupJobAdd *job)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = HV_OK;

	job->all = o->all;
	if (job->all == (cli->n_args > 1 || o->tags.count))
		return cli_fail(cli, HV_USAGE, "hvcluster help backups job add",
				job->all
				    ? OPT("--all") " covers every VM, so none is named beside it"
				    : "the job's VMs are missing: name them, or give " OPT(
					  "--tag") " or " OPT("--all"));
	if (!job->all && !o->tags.count && (o->excluded.count || o->excluded_tags.count))
		return cli_fail(
		    cli, HV_USAGE, "hvcluster help backups job add",
		    OPT("--exclude") " and " OPT("--exclude-tag") " are for a job with " OPT(
			"--all") " or " OPT("--tag"));
	if (o->tags.count)
		rc = labels_selecting_tags(cli, &job->tags);
	return rc == HV_OK ? read_names(cli, cli->args + 1, cli->n_args - 1, &job->vms, &job->n_vms)
			   : rc;
}

/* A former release's clusterd would ignore what it does not know. */
static enum hv_rc check_gates(struct cli *cli, const Hv__BackupJobAdd *job)
{
	if (job->n_excluded_vms || *job->excluded_tags || job->copy_keep || job->summary ||
	    job->keep->hourly)
		return lookup_gate(cli, GATE_BACKUP_JOBS);
	if (cli->options.to)
		return lookup_gate(cli, GATE_BACKUP_COPY);
	return job->test_days ? lookup_gate(cli, GATE_BOOT_TEST) : HV_OK;
}

enum hv_rc job_words_of_add(struct cli *cli, Hv__BackupJobSet *set)
{
	const struct options *o = &cli->options;
	_cleanup_lookup_ struct lookup l = {0};
	const Hv__BackupTargetInfo *target = NULL;
	enum hv_rc rc = read_vms(cli, set->job);

	if (rc != HV_OK)
		return rc;
	if (o->test_timeout_s && !o->test_days)
		return cli_fail(cli, HV_USAGE, ADD_OPT("--test-days") " N",
				OPT("--test-timeout") " is for a job with test boots");
	if (!o->schedule)
		return cli_fail(cli, HV_USAGE, OPT("--schedule") " 02:30, for every night",
				OPT("--schedule") " is missing: say when the job runs");
	rc = read_settings(cli, set);
	if (rc == HV_OK)
		rc = check_gates(cli, set->job);
	if (rc == HV_OK)
		rc = lookup_source(cli, &l, &target);
	if (rc != HV_OK)
		return rc;
	message_set(&set->job->target, target->name);
	message_set(&set->job->copy_to, o->to ? o->to : "");
	return HV_OK;
}

/* ---- job set */

static enum hv_rc read_targets(struct cli *cli, Hv__BackupJobSet *set)
{
	const struct options *o = &cli->options;
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = o->target ? cli_check_name(cli, "backup target", o->target) : HV_OK;

	note_field(cli, set, OPT_TARGET, "target");
	note_field(cli, set, OPT_COPY_TO, "copy_to");
	message_set(&set->job->target, o->target ? o->target : "");
	if (rc == HV_OK && o->to)
		rc = cli_check_name(cli, "backup target", o->to);
	if (rc == HV_OK && o->to)
		rc = lookup_targets(cli, &l);
	if (rc == HV_OK && o->to && (strcmp(o->to, "none") != 0 || lookup_target_named(&l, o->to)))
		message_set(&set->job->copy_to, o->to);
	return rc;
}

enum hv_rc job_words_of_set(struct cli *cli, Hv__BackupJobSet *set)
{
	const struct options *o = &cli->options;
	Hv__BackupJobAdd *job = set->job;
	enum hv_rc rc = read_settings(cli, set);

	if (rc != HV_OK)
		return rc;
	if (o->all && o->tags.count)
		return cli_fail(cli, HV_USAGE, "hvcluster help backups job set",
				"a job has either " OPT("--all") " or " OPT("--tag"));
	if (o->copy_keep_same && job->copy_keep)
		return cli_fail(
		    cli, HV_USAGE, "hvcluster help backups job set",
		    OPT("--copy-keep-same") " goes with no other " OPT("--copy-keep") " option");
	job->all = o->all;
	note_field(cli, set, OPT_ALL_VMS, "all");
	note_field(cli, set, OPT_ANY_TAGS, "tags");
	note_field(cli, set, OPT_COPY_KEEP_SAME, "copy_keep");
	rc = read_names(cli, o->joining.items, o->joining.count, &job->vms, &job->n_vms);
	if (rc == HV_OK && o->tags.count)
		rc = labels_read_tags(cli, o->tags.items, o->tags.count, &job->tags);
	if (rc == HV_OK)
		rc = read_targets(cli, set);
	if (rc == HV_OK && !set->n_fields && !job->n_vms && !job->n_excluded_vms)
		return cli_fail(cli, HV_USAGE, "hvcluster help backups job set",
				"no option says what to change");
	return rc;
}
