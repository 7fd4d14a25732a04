/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs that leave a backup job, and retention that becomes shorter. A paused job backs nothing up. */
#include "base/text.h"
#include "resource/effects/comparison.h"

#include <string.h>

static const char *const periods[] = {"last", "hourly", "daily", "weekly", "monthly", "yearly"};

/* The most that any of a VM's jobs keeps on one target. */
struct retention {
	bool any, everything;
	uint32_t points[ARRAY_SIZE(periods)];
};

static void widen(struct retention *r, struct copy_keep keep)
{
	const uint32_t points[] = {keep.last,	keep.hourly,  keep.daily,
				   keep.weekly, keep.monthly, keep.yearly};
	bool limited = false;

	for (size_t i = 0; i < ARRAY_SIZE(periods); i++) {
		r->points[i] = points[i] > r->points[i] ? points[i] : r->points[i];
		limited |= points[i] != 0;
	}
	r->any = true;
	r->everything |= !limited;
}

static struct retention retention_of(const struct cluster *c, const struct vm *vm,
				     const char *target)
{
	struct retention r = {0};

	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		if (!backup_job_uses(job, target) || !backup_job_covers(job, vm))
			continue;
		widen(&r, backup_job_copies_to(job, target) && job->copy_keep.own
			      ? job->copy_keep
			      : (struct copy_keep){true, job->last, job->hourly, job->daily,
						   job->weekly, job->monthly, job->yearly});
	}
	return r;
}

/* Without a job nothing is deleted. */
static void compare_retention(struct comparison *cmp, const struct vm *was, const struct vm *is,
			      const char *target)
{
	const struct retention before = retention_of(cmp->before, was, target),
			       after = retention_of(cmp->after, is, target);
	_cleanup_buffer_ struct buffer detail = {0};

	if (!before.any || !after.any || after.everything)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(periods); i++)
		if (before.everything && after.points[i])
			buffer_join(&detail, ", ", "%s all -> %u", periods[i], after.points[i]);
		else if (after.points[i] < before.points[i])
			buffer_join(&detail, ", ", "%s %u -> %u", periods[i], before.points[i],
				    after.points[i]);
	if (detail.len)
		comparison_add(cmp, (struct found_effect){.kind = EFFECT_RETENTION_SHORTER,
							  .vm = is->name,
							  .object = target,
							  .detail = detail.data});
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
	EACH_KEPT_VM (cmp, was, is) {
		compare_jobs(cmp, was, is);
		for (size_t i = 0; i < cluster_backup_target_count(cmp->after); i++)
			compare_retention(cmp, was, is,
					  cluster_backup_target_at(cmp->after, i)->name);
	}
}
