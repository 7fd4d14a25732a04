/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/backup_dates.h"

#include "proto/message.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define RETRY_US (60 * HV_US_PER_S)

static void on_date(void *user, int status, const char *output)
{
	struct backup_dates *d = user;
	char *end;
	uint64_t due_s = strtoull(output, &end, 10);

	d->call = NULL;
	if (status == 0 && *end == '\n' && due_s > d->due->after_s && due_s <= BACKUP_LATEST_S) {
		d->due->due_s = due_s;
	} else {
		d->due->problem = hv_xstrndup(*output ? output : "no answer", HV_TEXT_MAX);
		hv_text_flatten(d->due->problem);
	}
	d->ops.wake(d->ops.user);
}

static void ask(struct backup_dates *d, const struct backup_job *job)
{
	char after[24];
	const char *const args[] = {"next-date", job->schedule, job->time_zone, after, NULL};

	snprintf(after, sizeof(after), "%" PRIu64, job->after_s);
	d->due = MESSAGE_NEW(backup_due);
	message_set(&d->due->job, job->name);
	message_set(&d->due->schedule, job->schedule);
	message_set(&d->due->time_zone, job->time_zone);
	d->due->after_s = job->after_s;
	d->call = host_control_start(d->ops.loop, args, on_date, d);
}

static void propose(struct backup_dates *d, const struct cluster *c)
{
	_cleanup_message_ Hv__BackupDue *due = steal_ptr(d->due);
	const struct backup_job *job = cluster_backup_job(c, due->job);
	Hv__Event ev = HV__EVENT__INIT;

	if (!job || job->due_s || (job->dateless && !due->due_s))
		return;
	ev.body_case = HV__EVENT__BODY_BACKUP_DUE;
	ev.backup_due = due;
	d->mark = d->ops.propose(d->ops.user, &ev);
}

uint64_t backup_dates_look(struct backup_dates *d, const struct cluster *c,
			   const struct backup_dates_ops *ops, uint64_t now_us)
{
	uint64_t again_us = 0;

	d->ops = *ops;
	if (d->call || cluster_barrier(c))
		return 0;
	if (d->due)
		propose(d, c);
	if (ops->pending(ops->user, d->mark))
		return 0;
	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);
		uint64_t *retry_us = &d->retry_us[job->slot];

		if (job->due_s)
			continue;
		if (!job->dateless || *retry_us <= now_us) {
			*retry_us = now_us + RETRY_US;
			ask(d, job);
			return 0;
		}
		if (!again_us || *retry_us < again_us)
			again_us = *retry_us;
	}
	return again_us;
}

void backup_dates_done(struct backup_dates *d)
{
	host_control_cancel(d->call);
	message_freep(&d->due);
}
