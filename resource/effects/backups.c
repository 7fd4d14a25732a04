/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs that leave a backup job, and retention that becomes shorter. A paused job backs nothing up. */
#include "base/plural.h"
#include "base/text.h"
#include "resource/controller/backup/former_job.h"
#include "resource/effects/comparison.h"

#include <string.h>

static const char *const periods[] = {"last", "hourly", "daily", "weekly", "monthly", "yearly"};

/* Without any count a job keeps every point. */
struct retention {
	uint32_t points[ARRAY_SIZE(periods)];
};

static struct retention retention_of(struct copy_keep k)
{
	return (struct retention){{k.last, k.hourly, k.daily, k.weekly, k.monthly, k.yearly}};
}

static bool keeps_all(const struct retention *r)
{
	return memcmp(r, &(struct retention){0}, sizeof(*r)) == 0;
}

/* "daily 7 -> 3". NULL: the job keeps no less there. The caller frees. */
static char *shortened(struct copy_keep was, struct copy_keep is)
{
	const struct retention before = retention_of(was), after = retention_of(is);
	struct buffer text = {0};

	for (size_t i = 0; !keeps_all(&after) && i < ARRAY_SIZE(periods); i++)
		if (keeps_all(&before) && after.points[i])
			buffer_join(&text, ", ", "%s all -> %u", periods[i], after.points[i]);
		else if (after.points[i] < before.points[i])
			buffer_join(&text, ", ", "%s %u -> %u", periods[i], before.points[i],
				    after.points[i]);
	return text.data;
}

/* A job also applies its retention to the points that a former job of its name has left. */
static void compare_retention(struct comparison *cmp, const struct backup_job *is,
			      const char *target)
{
	const struct backup_job *was = cluster_backup_job(cmp->before, is->name);
	const struct former_job *former = former_job_on(cmp->before, is->name, target);
	_cleanup_free_ char *counts = NULL, *detail = NULL;

	if (target && was && backup_job_uses(was, target))
		counts = shortened(backup_job_keep_on(was, target), backup_job_keep_on(is, target));
	else if (former)
		counts = shortened(former->keep, backup_job_keep_on(is, target));
	if (!counts)
		return;
	detail = hv_xasprintf("%s in job %s, whose next run deletes the others; 'hvcluster backups "
			      "pin' keeps one",
			      counts, is->name);
	for (size_t i = 0; i < cluster_vm_count(cmp->after); i++)
		if (backup_job_covers(is, cluster_vm_at(cmp->after, i)))
			comparison_add(
			    cmp, (struct found_effect){.kind = EFFECT_RETENTION_SHORTER,
						       .vm = cluster_vm_at(cmp->after, i)->name,
						       .object = target,
						       .detail = detail});
}

/* 0 days: for ever. */
static void compare_target(struct comparison *cmp, const struct backup_target *is)
{
	const struct backup_target *was = cluster_backup_target(cmp->before, is->name);
	_cleanup_free_ char *detail = NULL;

	if (!was || !is->keep_removed_days ||
	    (was->keep_removed_days && was->keep_removed_days <= is->keep_removed_days))
		return;
	detail = hv_xasprintf("those of removed VMs are deleted after %u day%s",
			      is->keep_removed_days, plural(is->keep_removed_days));
	comparison_add(cmp, (struct found_effect){.kind = EFFECT_RETENTION_SHORTER,
						  .object = is->name,
						  .detail = detail});
}

static bool is_backed_up(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < cluster_backup_job_count(c); i++)
		if (!cluster_backup_job_at(c, i)->paused &&
		    backup_job_covers(cluster_backup_job_at(c, i), vm))
			return true;
	return false;
}

/* The job copies no more points of the VM, so those that wait would stay on one target. */
static char *uncopied_points(const struct backup_job *job, const struct vm *was)
{
	if (!((was->backup.copy_due | was->backup.copy_unmet) & backup_job_bit(job)))
		return NULL;
	return hv_xasprintf("its latest restore points need 'hvcluster backups copy %s --to %s'",
			    was->name, job->copy_to);
}

static void compare_jobs(struct comparison *cmp, const struct vm *was, const struct vm *is)
{
	for (size_t i = 0; i < cluster_backup_job_count(cmp->before); i++) {
		const struct backup_job *job = cluster_backup_job_at(cmp->before, i);
		const struct backup_job *now = cluster_backup_job(cmp->after, job->name);
		_cleanup_free_ char *detail = NULL;

		if (!backup_job_covers(job, was) || (now && backup_job_covers(now, is)))
			continue;
		detail = uncopied_points(job, was);
		comparison_add(cmp, (struct found_effect){.kind = EFFECT_VM_LEAVES_JOB,
							  .vm = is->name,
							  .object = job->name,
							  .detail = detail});
	}
	if (is_backed_up(cmp->before, was) && !is_backed_up(cmp->after, is))
		comparison_add(
		    cmp, (struct found_effect){.kind = EFFECT_VM_LOSES_BACKUPS, .vm = is->name});
}

void compare_backups(struct comparison *cmp)
{
	EACH_KEPT_VM (cmp, was, is)
		compare_jobs(cmp, was, is);
	for (size_t i = 0; i < cluster_backup_job_count(cmp->after); i++) {
		const struct backup_job *is = cluster_backup_job_at(cmp->after, i);

		compare_retention(cmp, is, is->target);
		compare_retention(cmp, is, is->copy_to);
	}
	for (size_t i = 0; i < cluster_backup_target_count(cmp->after); i++)
		compare_target(cmp, cluster_backup_target_at(cmp->after, i));
}
