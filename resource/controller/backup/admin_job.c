/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to add, change, remove and run a backup job. */
#include "base/text.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/controller/vm/ties.h"
#include "resource/state/level.h"
#include "proto/tags.h"
#include "resource/controller/admin.h"
#include "resource/controller/backup/copy.h"
#include "resource/controller/backup/former_job.h"
#include "resource/controller/backup/removed_job.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

#define ZONE_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/"

struct answer answer_no_backup_job(const char *name)
{
	return answer_no(HV_NOT_FOUND, "hvcluster backups job list",
			 "there is no backup job " SUBJECT_CUT(63), name);
}

static bool copies(const struct cluster *c, const Hv__BackupJobAdd *cmd)
{
	return *cmd->copy_to && gate_open(c, GATE_BACKUP_COPY);
}

static bool by_tags(const struct cluster *c, const Hv__BackupJobAdd *cmd)
{
	return *cmd->tags && gate_open(c, GATE_TAGS);
}

static struct answer check_gated_options(const struct cluster *c, const Hv__BackupJobAdd *cmd)
{
	if (!gate_open(c, GATE_BACKUP_JOBS))
		return answer_ok(0);
	if (!tags_valid(cmd->excluded_tags))
		return answer_no(HV_BAD_INPUT, NULL, TAG_FORM);
	if (tags_have_any(cmd->tags, cmd->excluded_tags))
		return answer_no(HV_BAD_INPUT, NULL, "a tag cannot both choose and exclude VMs");
	if ((uint32_t)cmd->summary > HV__BACKUP_JOB_ADD__SUMMARY__ALWAYS)
		return answer_no(HV_BAD_INPUT, NULL, "a summary is always, problems or off");
	if (cmd->copy_keep && !*cmd->copy_to)
		return answer_no(
		    HV_BAD_INPUT, ADD_OPT("--copy-to TARGET"),
		    "the " OPT("--copy-keep") " options are for a job with a second target");
	for (size_t i = 0; i < cmd->n_excluded_vms; i++) {
		if (!cluster_vm_by_name(c, cmd->excluded_vms[i]))
			return answer_no_vm(cmd->excluded_vms[i]);
		if (texts_have(cmd->vms, cmd->n_vms, cmd->excluded_vms[i]))
			return answer_no(HV_BAD_INPUT, NULL,
					 "VM " SUBJECT " is both named and excluded",
					 cmd->excluded_vms[i]);
	}
	return answer_ok(0);
}

static struct answer check_job(const struct cluster *c, const Hv__BackupJobAdd *cmd)
{
	const char *zone = cmd->keep ? cmd->keep->time_zone : "";

	if (!hv_name_valid(cmd->name))
		return answer_no(HV_BAD_INPUT, NULL,
				 "a job's name has up to 63 letters, digits, '.', '_' and '-'");
	if (!*cmd->schedule || !backup_text_valid(cmd->schedule, BACKUP_WORD_MAX))
		return answer_no(HV_BAD_INPUT, "man systemd.time",
				 "a schedule is a calendar event of at most %u bytes, such as "
				 "'daily' or 'Mon..Fri 22:00'",
				 BACKUP_WORD_MAX);
	if (zone[strspn(zone, ZONE_LETTERS)] || *zone == '/' || strlen(zone) > BACKUP_WORD_MAX)
		return answer_no(HV_BAD_INPUT, "timedatectl list-timezones",
				 "a time zone has a name such as Europe/Berlin");
	if (gate_open(c, GATE_BOOT_TEST) && cmd->test_timeout_s > BOOT_TEST_TIMEOUT_MAX_S)
		return answer_no(HV_BAD_INPUT, NULL, "a test boot takes at most %u s",
				 BOOT_TEST_TIMEOUT_MAX_S);
	if (cmd->all && cmd->n_vms)
		return answer_no(HV_BAD_INPUT, NULL, "a job has either all VMs or named ones");
	if (by_tags(c, cmd) && (cmd->all || !tags_valid(cmd->tags)))
		return answer_no(HV_BAD_INPUT, NULL, "%s",
				 cmd->all ? "a job has either all VMs or tags" : TAG_FORM);
	if (!cluster_backup_target(c, cmd->target))
		return answer_no_backup_target(c, cmd->target);
	if (cluster_backup_target(c, cmd->target)->as_of_s)
		return backup_check_writable(cluster_backup_target(c, cmd->target));
	for (size_t i = 0; i < cmd->n_vms; i++)
		if (!cluster_vm_by_name(c, cmd->vms[i]))
			return answer_no_vm(cmd->vms[i]);
	if (c->backups.n_jobs == BACKUP_JOBS_MAX && !cluster_backup_job(c, cmd->name))
		return answer_no(HV_LIMIT, "hvcluster backups job list",
				 "the cluster has the maximum of %u backup jobs", BACKUP_JOBS_MAX);
	return copies(c, cmd)
		   ? backup_copy_check(c, cluster_backup_target(c, cmd->target), cmd->copy_to)
		   : answer_ok(0);
}

static struct backup_job *insert(struct backups *b, const char *name)
{
	struct backup_job *job;
	uint64_t taken = 0;
	size_t at = 0;

	for (size_t i = 0; i < b->n_jobs; i++) {
		taken |= backup_job_bit(&b->jobs[i]);
		at += strcmp(b->jobs[i].name, name) < 0;
	}
	job = record_list_insert(&b->jobs, &b->n_jobs, sizeof(*job), at);
	job->name = hv_xstrdup(name);
	while (taken & backup_job_bit(job))
		job->slot++;
	return job;
}

void backup_job_release(struct cluster *c, const struct backup_job *job, struct vm *vm)
{
	uint64_t bit = backup_job_bit(job);

	backup_copy_release(c, vm, bit);
	if (!((vm->backup.due | vm->backup.unmet) & bit))
		return;
	/* The summary would tell of a former backup. */
	if (vm->backup.due & bit)
		vm->backup.summarized &= ~bit;
	vm->backup.unmet &= ~bit;
	vm->backup.overdue &= ~bit;
	vm_set_backup_due(c, vm, vm->backup.due & ~bit);
	vm_touch(c, vm);
}

/* VMs that the job no longer covers owe it nothing. */
static void set_vms(struct cluster *c, struct backup_job *job, const Hv__BackupJobAdd *cmd)
{
	uint64_t bit = backup_job_bit(job);

	job->all = cmd->all;
	text_set_optional(&job->tags, by_tags(c, cmd) ? cmd->tags : NULL);
	for (size_t i = 0; i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		if ((vm->backup.named | vm->backup.excluded) & bit)
			vm_touch(c, vm);
		vm->backup.named &= ~bit;
		vm->backup.excluded &= ~bit;
	}
	for (size_t i = 0; i < cmd->n_vms; i++) {
		struct vm *vm = vm_find_name(c, cmd->vms[i]);

		vm->backup.named |= bit;
		vm_touch(c, vm);
	}
	for (size_t i = 0; gate_open(c, GATE_BACKUP_JOBS) && i < cmd->n_excluded_vms; i++) {
		struct vm *vm = vm_find_name(c, cmd->excluded_vms[i]);

		vm->backup.excluded |= bit;
		vm_touch(c, vm);
	}
	for (size_t i = c->by_uuid.count; i-- > 0;) {
		struct vm *vm = c->by_uuid.items[i];

		if (!backup_job_covers(job, vm))
			backup_job_release(c, job, vm);
	}
	backup_copies_drop(c, job, !job->copy_to);
}

/* Backups that have begun go on, and so do the copies of points that were made. */
static void pause_job(struct cluster *c, struct backup_job *job)
{
	uint64_t bit = backup_job_bit(job);

	backup_summary_close(c, job);
	job->paused = true;
	for (size_t i = c->by_uuid.count; i-- > 0;) {
		struct vm *vm = c->by_uuid.items[i];

		if (!(vm->backup.due & bit))
			continue;
		vm->backup.unmet &= ~bit | vm->backup.overdue;
		vm_set_backup_due(c, vm, vm->backup.due & ~bit);
	}
}

static void set_gated_options(struct cluster *c, struct backup_job *job,
			      const Hv__BackupJobAdd *cmd)
{
	const Hv__BackupKeep *k = cmd->copy_keep;

	/* The summary reads the VMs' records of the job's targets. */
	if (job->summary_owed &&
	    (strcmp(job->target, cluster_backup_target(c, cmd->target)->name) != 0 ||
	     strcmp(job->copy_to ? job->copy_to : "", cmd->copy_to) != 0))
		backup_summary_close(c, job);
	if (job->summary && !cmd->summary)
		backup_summary_flush(c, job);
	job->summary = cmd->summary;
	job->hourly = cmd->keep ? cmd->keep->hourly : 0;
	job->copy_keep = (struct copy_keep){0};
	if (k)
		job->copy_keep = (struct copy_keep){true,      k->last,	   k->hourly, k->daily,
						    k->weekly, k->monthly, k->yearly};
	text_set_optional(&job->excluded_tags, cmd->excluded_tags);
	if (cmd->paused && !job->paused)
		pause_job(c, job);
}

struct answer backup_job_store(struct cluster *c, const char *actor, const Hv__BackupJobAdd *cmd,
			       const char *change)
{
	static const Hv__BackupKeep every_point = HV__BACKUP_KEEP__INIT;
	const Hv__BackupKeep *keep = cmd->keep ? cmd->keep : &every_point;
	const char *zone = *keep->time_zone ? keep->time_zone : "UTC";
	struct backup_job *job = (struct backup_job *)cluster_backup_job(c, cmd->name);
	struct answer a = check_job(c, cmd);

	if (a.rc == HV_OK)
		a = check_gated_options(c, cmd);
	if (a.rc != HV_OK)
		return a;
	journal_why(c, SEV_NOTICE, "backup job", cmd->name, "", job ? change : "added",
		    WHY(ADMIN, .subject = actor));
	if (job)
		former_job_note(c, job);
	else
		job = insert(&c->backups, cmd->name);
	if (gate_open(c, GATE_BACKUP_JOBS))
		set_gated_options(c, job, cmd);
	if (!job->schedule || strcmp(job->schedule, cmd->schedule) != 0 ||
	    strcmp(job->time_zone, zone) != 0)
		backup_job_redate(c, job);
	text_set(&job->target, cluster_backup_target(c, cmd->target)->name);
	free(job->copy_to);
	job->copy_to = copies(c, cmd) ? hv_xstrdup(cmd->copy_to) : NULL;
	text_set(&job->schedule, cmd->schedule);
	text_set(&job->time_zone, zone);
	job->last = keep->last;
	job->daily = keep->daily;
	job->weekly = keep->weekly;
	job->monthly = keep->monthly;
	job->yearly = keep->yearly;
	job->verify_days = cmd->verify_days;
	if (gate_open(c, GATE_BOOT_TEST)) {
		job->test_days = cmd->test_days;
		job->test_timeout_s = cmd->test_timeout_s;
	}
	removed_job_call_off(c, job->name);
	former_job_resumed(c, job);
	set_vms(c, job, cmd);
	return a;
}

struct answer admin_backup_job_add(struct cluster *c, const char *actor,
				   const Hv__BackupJobAdd *cmd)
{
	return backup_job_store(c, actor, cmd, "changed");
}

static struct answer expire_points(struct cluster *c, const char *actor,
				   const Hv__BackupJobRemove *cmd)
{
	const struct backup_job *job = cluster_backup_job(c, cmd->name);
	const char *target = job && !*cmd->target ? job->target : cmd->target;

	if (!hv_name_valid(cmd->name) || cmd->expire_days > BACKUP_KEEP_REMOVED_MAX_DAYS)
		return answer_no(HV_BAD_INPUT, NULL, "the request is malformed");
	if (!*target)
		return answer_no(HV_NOT_FOUND,
				 ADD_OPT("--target TARGET") ", for a job that was removed earlier",
				 "there is no backup job " SUBJECT, cmd->name);
	if (!cluster_backup_target(c, target))
		return answer_no_backup_target(c, target);
	if (cluster_backup_target(c, target)->as_of_s)
		return backup_check_writable(cluster_backup_target(c, target));
	if (c->backups.n_removed_jobs + 2 > BACKUP_REMOVED_JOBS_MAX)
		return answer_no(
		    HV_LIMIT, SAME_WITHOUT("--expire"),
		    "the restore points of too many removed jobs wait for their expiry");
	removed_job_add(c, actor, cmd, target);
	if (job && job->copy_to && !*cmd->target)
		removed_job_add(c, actor, cmd, job->copy_to);
	return answer_ok(0);
}

struct answer admin_backup_job_remove(struct cluster *c, const char *actor,
				      const Hv__BackupJobRemove *cmd)
{
	struct backup_job *job = (struct backup_job *)cluster_backup_job(c, cmd->name);

	if (cmd->expires && gate_open(c, GATE_JOB_EXPIRY)) {
		struct answer a = expire_points(c, actor, cmd);

		if (a.rc != HV_OK || !job)
			return a;
	}
	if (!job)
		return answer_no_backup_job(cmd->name);
	journal_why(c, SEV_NOTICE, "backup job", job->name, "", "removed",
		    WHY(ADMIN, .subject = actor));
	backup_summary_close(c, job);
	former_job_note(c, job);
	ties_forget_job(c, job->name);
	set_vms(c, job, &(Hv__BackupJobAdd)HV__BACKUP_JOB_ADD__INIT);
	record_list_remove(c->backups.jobs, &c->backups.n_jobs, &record_backup_job, job);
	return answer_ok(0);
}

struct answer admin_backup_job_run(struct cluster *c, const char *actor,
				   const Hv__BackupJobRun *cmd)
{
	struct backup_job *job = (struct backup_job *)cluster_backup_job(c, cmd->name);

	if (!job)
		return answer_no_backup_job(cmd->name);
	if (restore_recovery(c))
		return answer_restore_holds(c, CONFIGURATION_UUID);
	journal_why(c, SEV_NOTICE, "backup job", job->name, "", "due",
		    WHY(ADMIN, .subject = actor));
	backup_summary_begin(c, job);
	job->last_s = backup_date_s(c);
	backup_configuration_owe(c, job);
	for (size_t i = 0; i < c->by_uuid.count; i++) {
		struct vm *vm = c->by_uuid.items[i];

		if (!backup_job_covers(job, vm))
			continue;
		vm_set_backup_due(c, vm, vm->backup.due | backup_job_bit(job));
		if (job->summary_owed) {
			vm->backup.summarized |= backup_job_bit(job);
			vm_touch(c, vm);
		}
	}
	return answer_ok(0);
}
