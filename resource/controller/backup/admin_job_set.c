/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request to change some settings of a backup job, and to keep the others. */
#include "base/text.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/controller/admin.h"
#include "resource/controller/backup/backup.h"

static bool sets(const Hv__BackupJobSet *cmd, const char *field)
{
	return texts_have(cmd->fields, cmd->n_fields, field);
}

/* True: `cmd` sets one of the counts that begin with `prefix`. */
static bool take_counts(const Hv__BackupJobSet *cmd, const char *prefix, const Hv__BackupKeep *from,
			Hv__BackupKeep *to)
{
	static const char *const names[] = {"last",   "hourly",	 "daily",
					    "weekly", "monthly", "yearly"};
	const uint32_t values[] = {from->last,	 from->hourly,	from->daily,
				   from->weekly, from->monthly, from->yearly};
	uint32_t *const counts[] = {&to->last,	 &to->hourly,  &to->daily,
				    &to->weekly, &to->monthly, &to->yearly};
	bool any = false;

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_free_ char *field = hv_xasprintf("%s.%s", prefix, names[i]);

		if (!sets(cmd, field))
			continue;
		*counts[i] = values[i];
		any = true;
	}
	return any;
}

/* The copies' own retention begins as that which has held for them so far. */
static void take_retention(const struct backup_job *job, const Hv__BackupJobSet *cmd,
			   Hv__BackupJobAdd *add)
{
	_cleanup_message_ Hv__BackupKeep *copies = backup_copy_keep_message(job);
	const Hv__BackupJobAdd *from = cmd->job;

	if (from->keep)
		take_counts(cmd, "keep", from->keep, add->keep);
	if (from->copy_keep && take_counts(cmd, "copy_keep", from->copy_keep, copies)) {
		message_freep(&add->copy_keep);
		add->copy_keep = steal_ptr(copies);
	} else if (sets(cmd, "copy_keep") || !*add->copy_to) {
		message_freep(&add->copy_keep);
		add->copy_keep = NULL;
	}
}

static void take_settings(const Hv__BackupJobSet *cmd, Hv__BackupJobAdd *add)
{
	const Hv__BackupJobAdd *from = cmd->job;

	if (sets(cmd, "target"))
		message_set(&add->target, from->target);
	if (sets(cmd, "copy_to"))
		message_set(&add->copy_to, from->copy_to);
	if (sets(cmd, "schedule"))
		message_set(&add->schedule, from->schedule);
	if (sets(cmd, "keep.time_zone") && from->keep)
		message_set(&add->keep->time_zone, from->keep->time_zone);
	if (sets(cmd, "verify_days"))
		add->verify_days = from->verify_days;
	if (sets(cmd, "test_days"))
		add->test_days = from->test_days;
	if (sets(cmd, "test_timeout_s"))
		add->test_timeout_s = from->test_timeout_s;
	if (sets(cmd, "summary"))
		add->summary = from->summary;
	if (sets(cmd, "paused"))
		add->paused = from->paused;
}

static void drop_names(char **names, size_t *count, char *const *going, size_t n_going)
{
	size_t kept = 0;

	for (size_t i = 0; i < *count; i++) {
		if (texts_have(going, n_going, names[i]))
			free(names[i]);
		else
			names[kept++] = names[i];
	}
	*count = kept;
}

static void take_choice(const Hv__BackupJobSet *cmd, Hv__BackupJobAdd *add)
{
	const Hv__BackupJobAdd *from = cmd->job;

	if (sets(cmd, "all")) {
		add->all = from->all;
		message_set(&add->tags, "");
		while (add->all && add->n_vms)
			free(add->vms[--add->n_vms]);
	}
	if (sets(cmd, "tags")) {
		message_set(&add->tags, from->tags);
		add->all &= !*from->tags;
	}
	if (sets(cmd, "excluded_tags"))
		message_set(&add->excluded_tags, from->excluded_tags);
}

static struct answer take_vms(const struct cluster *c, const Hv__BackupJobAdd *from,
			      Hv__BackupJobAdd *add)
{
	drop_names(add->vms, &add->n_vms, from->excluded_vms, from->n_excluded_vms);
	drop_names(add->excluded_vms, &add->n_excluded_vms, from->vms, from->n_vms);
	for (size_t i = 0; i < from->n_vms; i++) {
		const struct vm *vm = cluster_vm_by_name(c, from->vms[i]);

		if (!vm)
			return answer_no_vm(from->vms[i]);
		if (texts_have(from->excluded_vms, from->n_excluded_vms, vm->name))
			return answer_no(HV_BAD_INPUT, NULL,
					 "VM " SUBJECT " is both added and excluded", vm->name);
		if (add->all && tags_have_any(vm->tags, add->excluded_tags))
			return answer_no(
			    HV_REFUSED,
			    CMD("hvcluster tag remove") ", or another " OPT("--exclude-tag"),
			    "VM " SUBJECT " has a tag that the job excludes", vm->name);
		if (!add->all)
			MESSAGE_APPEND(add, vms, hv_xstrdup(vm->name));
	}
	for (size_t i = 0; i < from->n_excluded_vms; i++) {
		if (!cluster_vm_by_name(c, from->excluded_vms[i]))
			return answer_no_vm(from->excluded_vms[i]);
		/* A job of named VMs only forgets the name, or a later --all would lack the VM. */
		if (add->all || *add->tags)
			MESSAGE_APPEND(add, excluded_vms, hv_xstrdup(from->excluded_vms[i]));
	}
	return answer_ok(0);
}

struct answer admin_backup_job_set(struct cluster *c, const char *actor,
				   const Hv__BackupJobSet *cmd)
{
	const char *name = cmd->job ? cmd->job->name : "";
	struct backup_job *job = (struct backup_job *)cluster_backup_job(c, name);
	_cleanup_message_ Hv__BackupJobAdd *add = job ? backup_job_command(c, job) : NULL;
	struct answer a;

	if (!add || !cmd->job)
		return answer_no_backup_job(name);
	take_settings(cmd, add);
	take_retention(job, cmd, add);
	take_choice(cmd, add);
	a = take_vms(c, cmd->job, add);
	if (a.rc != HV_OK)
		return a;
	a = backup_job_store(c, actor, add,
			     add->paused == job->paused ? "changed"
			     : add->paused		? "paused"
							: "resumed");
	if (a.rc == HV_OK)
		job->paused = add->paused;
	return a;
}
