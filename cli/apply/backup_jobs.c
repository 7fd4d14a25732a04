/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `backup_jobs`. */
#include "base/text.h"
#include "cli/backups/calendar.h"
#include "cli/backups/jobs.h"
#include "cli/apply/kind.h"
#include "cli/parse/values.h"

#define VMS_LISTED 200 /* of a job, in the list of all jobs */
#define NAMES (FIELD_COMMAS | FIELD_SET)
#define KEEPS_SAME (-1) /* as copy_keep_last: the copies go back to the job's retention */

/* clang-format off */
static const struct config_field fields[] = {
	{"schedule", OPT_SCHEDULE, .flags = FIELD_NEEDED},
	{"target", OPT_TARGET, .flags = FIELD_NO_DEFAULT, .names = "backup_targets"},
	{"vms", .shape = SHAPE_LIST, .flags = NAMES | FIELD_SELECTS, .form = "VM", .names = "vms", .help = "the VMs that it backs up", .ends = "all"},
	{"all", OPT_ALL_VMS, .flags = FIELD_SELECTS, .ends = "vms,tags"},
	{"tags", OPT_ANY_TAGS, SHAPE_LIST, NAMES | FIELD_LOWER_CASE | FIELD_SELECTS, .ends = "all", .help = "the VMs with one of these tags"},
	{"exclude", OPT_EXCLUDE, SHAPE_LIST, NAMES, .names = "vms", .help = "VMs that are left out"},
	{"exclude_tags", OPT_EXCLUDE_TAGS, SHAPE_LIST, NAMES | FIELD_LOWER_CASE,
	 .help = "leave out the VMs with these tags, unless the job names them"},
	{"keep_last", .option = OPT_KEEP_LAST},
	{"keep_hourly", .option = OPT_KEEP_HOURLY},
	{"keep_daily", OPT_KEEP_DAILY, .help = "as keep_hourly, for days"},
	{"keep_weekly", OPT_KEEP_WEEKLY, .help = "as keep_hourly, for weeks"},
	{"keep_monthly", OPT_KEEP_MONTHLY, .help = "as keep_hourly, for months"},
	{"keep_yearly", OPT_KEEP_YEARLY, .help = "as keep_hourly, for years"},
	{"copy_to", OPT_COPY_TO, .none = "none", .names = "backup_targets"},
	/* Its 0 says that the copies have a retention of their own. */
	{"copy_keep_last", OPT_COPY_KEEP_LAST, .flags = FIELD_ALWAYS},
	{"copy_keep_hourly", .option = OPT_COPY_KEEP_HOURLY},
	{"copy_keep_daily", .option = OPT_COPY_KEEP_DAILY},
	{"copy_keep_weekly", .option = OPT_COPY_KEEP_WEEKLY},
	{"copy_keep_monthly", .option = OPT_COPY_KEEP_MONTHLY},
	{"copy_keep_yearly", .option = OPT_COPY_KEEP_YEARLY},
	{"verify_days", .option = OPT_VERIFY_DAYS},
	{"test_days", .option = OPT_TEST_DAYS},
	{"test_timeout", .option = OPT_TEST_TIMEOUT},
	{"summary", OPT_SUMMARY, .preset = "off"},
	{"paused", .help = "the job's dates are skipped"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(job_fields, fields)

static const char *const periods[] = {"last", "hourly", "daily", "weekly", "monthly", "yearly"};

static void put_keep(json_t *object, const char *prefix, const Hv__BackupKeep *keep)
{
	const uint32_t counts[] = {keep->last,	 keep->hourly,	keep->daily,
				   keep->weekly, keep->monthly, keep->yearly};

	for (size_t i = 0; i < ARRAY_SIZE(periods); i++) {
		_cleanup_free_ char *key = hv_xasprintf("%s_%s", prefix, periods[i]);

		json_object_set_new(object, key, json_integer(counts[i]));
	}
}

/* A calendar without a zone is in that of the host that gets the command. */
static json_t *schedule_of(const Hv__BackupJobInfo *job)
{
	_cleanup_free_ char *here = calendar_host_zone();
	const char *zone = job->keep ? job->keep->time_zone : "";

	if (!*zone || value_is(zone, here) || text_ends(job->schedule, zone))
		return json_text(job->schedule);
	return json_sprintf("%s %s", job->schedule, zone);
}

static json_t *job_object(const Hv__BackupJobInfo *j)
{
	json_t *object =
	    json_pack("{so so so sb so so so so sI sI sI so sb}", "schedule", schedule_of(j),
		      "target", json_text(j->target), "vms", value_of_names(j->vms, j->n_vms),
		      "all", j->all, "tags", value_of_names(j->tags, j->n_tags), "exclude",
		      value_of_names(j->excluded_vms, j->n_excluded_vms), "exclude_tags",
		      value_of_names(j->excluded_tags, j->n_excluded_tags), "copy_to",
		      json_text(j->copy_to), "verify_days", (json_int_t)j->verify_days, "test_days",
		      (json_int_t)j->test_days, "test_timeout", (json_int_t)j->test_timeout_s,
		      "summary", json_text(j->summary), "paused", j->paused);

	if (j->keep)
		put_keep(object, "keep", j->keep);
	if (j->copy_keep)
		put_keep(object, "copy_keep", j->copy_keep);
	return object;
}

static enum hv_rc fetch_jobs(struct present *p, const char *name, json_t *into)
{
	Hv__BackupJobsRequest query = HV__BACKUP_JOBS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	query.name = (char *)(name ? name : "");
	rc = PRESENT_ASK(p, BACKUP_JOBS, &query, &r);
	if (rc == HV_OK && name && r->backup_jobs->more)
		return cli_fail(p->cli, HV_TOO_LARGE, "a tag in place of the names",
				"backup job %s names more VMs than an answer can hold", name);
	for (size_t i = 0; rc == HV_OK && i < r->backup_jobs->n_jobs; i++) {
		const Hv__BackupJobInfo *job = r->backup_jobs->jobs[i];

		if (!name && (job->n_vms == VMS_LISTED || job->n_excluded_vms == VMS_LISTED))
			rc = fetch_jobs(p, job->name, into);
		else
			json_object_set_new(into, job->name, job_object(job));
	}
	return rc;
}

static bool covers_vms(const json_t *job)
{
	return flag_at(job, "all") || json_array_size(json_object_get(job, "vms")) ||
	       json_array_size(json_object_get(job, "tags"));
}

static bool has_copy_keep(const json_t *job)
{
	EACH_FIELD (f, fields)
		if (text_starts(f->name, "copy_keep_") && json_object_get(job, f->name))
			return true;
	return false;
}

static enum hv_rc check_job(struct plan *plan, json_t *want, const json_t *have)
{
	if (plan->cli->options.exact && has_copy_keep(have) && !has_copy_keep(want))
		json_object_set_new(want, "copy_keep_last", json_integer(KEEPS_SAME));
	if (!have && !covers_vms(want))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "it needs 'vms', 'tags' or 'all: true'");
	return HV_OK;
}

/* `job set` cannot take a VM's name out of a job. */
static struct step *put_job(struct plan *plan, enum step_action action, json_t *job)
{
	struct step *step = step_add(plan, action, "backups job add", plan->name);
	_cleanup_free_ char *vms = value_word(json_object_get(job, "vms"));
	bool keeps_same = number_at(job, "copy_keep_last") == KEEPS_SAME;

	EACH_FIELD (f, fields)
		if (keeps_same && text_starts(f->name, "copy_keep_"))
			json_object_del(job, f->name);
	if (*vms)
		step_word(step, "%s", vms);
	if (!number_at(job, "test_days"))
		json_object_del(job, "test_timeout");
	step_options(step, fields, job, true);
	return step;
}

static void put_paused(struct plan *plan, bool paused)
{
	step_add(plan, ACTION_CHANGE, paused ? "backups job pause" : "backups job resume",
		 plan->name);
}

static void add_job(struct plan *plan, json_t *want)
{
	put_job(plan, ACTION_ADD, want);
	if (flag_at(want, "paused"))
		put_paused(plan, true);
}

static Hv__BackupKeep keep_of(const json_t *job, bool of_copies)
{
	Hv__BackupKeep keep = HV__BACKUP_KEEP__INIT;
	uint32_t *const counts[] = {&keep.last,	  &keep.hourly,	 &keep.daily,
				    &keep.weekly, &keep.monthly, &keep.yearly};
	bool own = false;

	for (size_t i = 0; i < ARRAY_SIZE(periods); i++) {
		_cleanup_free_ char *key =
		    hv_xasprintf("%skeep_%s", of_copies ? "copy_" : "", periods[i]);

		*counts[i] = (uint32_t)number_at(job, key);
		own |= json_object_get(job, key) != NULL;
	}
	return of_copies && !own ? keep_of(job, false) : keep;
}

static bool deletes_more(const json_t *have, const json_t *whole, bool of_copies)
{
	const Hv__BackupKeep before = keep_of(have, of_copies), after = keep_of(whole, of_copies);

	return keeps_less(&before, &after);
}

static enum hv_rc change_job(struct plan *plan, json_t *changed, json_t *whole, const json_t *have)
{
	bool pauses = json_object_get(changed, "paused");
	struct step *step =
	    json_object_size(changed) > pauses ? put_job(plan, ACTION_CHANGE, whole) : NULL;

	if (step && (deletes_more(have, whole, false) ||
		     (*text_at(have, "copy_to") && deletes_more(have, whole, true))))
		step_loses(step,
			   "The next run of backup job %s deletes the restore points that it no "
			   "longer keeps.",
			   plan->name);
	if (pauses)
		put_paused(plan, flag_at(changed, "paused"));
	return HV_OK;
}

static void remove_job(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "backups job remove", plan->name);
}

const struct kind kind_backup_jobs = {.name = "backup_jobs",
				      .noun = "backup job",
				      .help = "A backup job, as in 'hvcluster backups job add'.",
				      .fields = job_fields,
				      .phase = PHASE_JOBS,
				      .removal = PHASE_REMOVE_USERS,
				      .fetch = fetch_jobs,
				      .add = add_job,
				      .change = change_job,
				      .remove = remove_job,
				      .tidy = check_job};
