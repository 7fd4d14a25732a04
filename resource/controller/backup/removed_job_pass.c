/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pass that deletes a removed job's points (removed_job.h). */
#include "base/deadline.h"
#include "base/text.h"
#include "resource/controller/backup/removed_job.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/waiting.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

#define PRUNE HV__BACKUP_WORK__VERB__PRUNE
#define PASS_RETRY_US (7 * BACKUP_DAY_US)
#define CROWDED_RETRY_US (60 * HV_US_PER_S)

static bool is_pruning(const struct cluster *c, const struct removed_job *j)
{
	return j->after &&
	       (removed_job_of(c, cluster_backup_run(c, j->after)) == j ||
		removed_job_of(c, cluster_backup_waiting(c, j->after, j->target, PRUNE)) == j);
}

struct repository {
	const char *uuid, *name;
};

static void offer(const struct removed_job *j, struct repository r, struct repository *next)
{
	if ((!j->after || strcmp(r.uuid, j->after) > 0) &&
	    (!next->uuid || strcmp(r.uuid, next->uuid) < 0))
		*next = r;
}

static struct repository next_repository(const struct cluster *c, const struct removed_job *j)
{
	struct repository next = {0};

	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (backup_record_find(vm, j->target))
			offer(j, (struct repository){vm->uuid, vm->name}, &next);
	}
	for (size_t i = 0; i < c->backups.n_removed; i++) {
		const struct backup_removed *r = &c->backups.removed[i];

		if (strcmp(r->target, j->target) == 0)
			offer(j, (struct repository){r->uuid, r->name}, &next);
	}
	return next;
}

static void end_pass(struct cluster *c, struct removed_job *j)
{
	_cleanup_free_ char *cause =
	    j->unfinished
		? hv_xasprintf(
		      "on %s; %u of the VMs may still have some, and are looked at again in a week",
		      j->target, j->unfinished)
		: hv_xasprintf("on %s", j->target);

	journal(c, SEV_NOTICE, "backup job", j->name, "points", "expired", cause);
	if (!j->unfinished) {
		record_list_remove(c->backups.removed_jobs, &c->backups.n_removed_jobs,
				   &record_removed_job, j);
		return;
	}
	free(steal_ptr(j->after));
	j->unfinished = 0;
	j->due_us = c->now_us + PASS_RETRY_US;
}

static void go_on(struct cluster *c, struct removed_job *j)
{
	const struct repository next = next_repository(c, j);

	if (!next.uuid) {
		end_pass(c, j);
	} else if (!backup_waiting_has_room(c, 1) ||
		   cluster_backup_waiting(c, next.uuid, j->target, PRUNE)) {
		j->due_us = c->now_us + CROWDED_RETRY_US;
	} else {
		backup_waiting_begin(c, next.uuid, next.name, j->target, PRUNE)->expired_job =
		    hv_xstrdup(j->name);
		text_set(&j->after, next.uuid);
		j->unfinished++;
	}
}

void removed_jobs_settle(struct cluster *c)
{
	for (size_t i = c->backups.n_removed_jobs; i-- > 0;) {
		struct removed_job *j = &c->backups.removed_jobs[i];

		if (j->due_us <= c->now_us && !is_pruning(c, j))
			go_on(c, j);
	}
}

uint64_t removed_jobs_deadline_us(const struct cluster *c)
{
	uint64_t first = 0;

	for (size_t i = 0; i < c->backups.n_removed_jobs; i++)
		if (!is_pruning(c, &c->backups.removed_jobs[i]))
			first = deadline_sooner(first, c->backups.removed_jobs[i].due_us);
	return first;
}
