/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The repositories of VMs that have left the cluster, and the expiry of their points. */
#include "resource/controller/backup/removed_job.h"
#include "resource/controller/backup/room.h"
#include "base/text.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define VERB(name) HV__BACKUP_WORK__VERB__##name
#define CLOCK_SLACK_S 3600
#define PINNED_RETRY_US (7 * BACKUP_DAY_US)

static uint32_t days_of(const struct cluster *c, const struct backup_removed *r)
{
	return cluster_backup_target(c, r->target)->keep_removed_days;
}

/* ---- the list */

static void count_as_other(struct cluster *c, const char *target, uint64_t bytes)
{
	struct backup_target *t = (struct backup_target *)cluster_backup_target(c, target);

	t->room.own_bytes -= bytes;
	t->room.other_bytes += bytes;
}

void backup_removed_drop(struct cluster *c, const struct backup_removed *r)
{
	count_as_other(c, r->target, r->bytes);
	record_list_remove(c->backups.removed, &c->backups.n_removed, &record_backup_removed,
			   (void *)r);
}

void backup_removed_forget(struct cluster *c, const char *target)
{
	removed_jobs_forget(c, target);
	for (size_t i = c->backups.n_removed; i-- > 0;)
		if (strcmp(c->backups.removed[i].target, target) == 0)
			backup_removed_drop(c, &c->backups.removed[i]);
}

static void make_room(struct cluster *c)
{
	const struct backups *b = &c->backups;
	_cleanup_free_ char *cause = NULL;

	for (size_t i = 0; i < b->n_removed; i++) {
		const struct project *p = project_of_uuid(c, b->removed[i].uuid);

		if (backup_removed_due_us(c, &b->removed[i]) ||
		    (p && p->quota.backup_mib != QUOTA_UNLIMITED))
			continue;
		backup_removed_drop(c, &b->removed[i]);
		return;
	}
	cause = hv_xasprintf(
	    "the cluster remembers only %u removed VMs, so the restore points of %s need "
	    "'hvcluster backups prune %s --removed DAYS'",
	    BACKUP_REMOVED_MAX, b->removed->name, b->removed->uuid);
	journal(c, SEV_WARNING, "backup target", b->removed->target, "expiry", "dropped", cause);
	backup_removed_drop(c, b->removed);
}

static struct backup_record record_without_bytes(const struct backup_record *r)
{
	struct backup_record copy = *r;
	char **texts[] = {&copy.target, &copy.point, &copy.text, &copy.copy_text};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		*texts[i] = *texts[i] ? hv_xstrdup(*texts[i]) : NULL;
	copy.bytes = 0;
	return copy;
}

static void remember(struct cluster *c, const struct vm *vm, const char *target, uint64_t bytes)
{
	const struct backup_record *record = backup_record_find(vm, target);
	struct backup_removed *r =
	    (struct backup_removed *)cluster_backup_removed(c, vm->uuid, target);
	struct backups *b = &c->backups;

	if (r) {
		bytes += r->bytes;
		r->bytes = 0;
		backup_removed_drop(c, r);
	}
	if (b->n_removed == BACKUP_REMOVED_MAX)
		make_room(c);
	r = record_list_insert(&b->removed, &b->n_removed, sizeof(*r), b->n_removed);
	*r = (struct backup_removed){.uuid = hv_xstrdup(vm->uuid),
				     .name = hv_xstrdup(vm->name),
				     .target = hv_xstrdup(target),
				     .bytes = bytes,
				     .removed_s = backup_date_s(c),
				     .removed_us = c->now_us};
	if (!record || !gate_open(c, GATE_POINTS_RETURN))
		return;
	r->kept = record_list_insert(&r->kept, &r->n_kept, sizeof(*r->kept), 0);
	*r->kept = record_without_bytes(record);
}

void backup_removed_return(struct cluster *c, struct vm *vm)
{
	for (size_t i = c->backups.n_removed; i-- > 0;) {
		struct backup_removed *r = &c->backups.removed[i];
		struct backup_record *record;

		if (!r->n_kept || strcmp(r->uuid, vm->uuid) != 0)
			continue;
		record = backup_record_make(c, vm, r->target);
		record_clear(&record_backup_record, record);
		*record = record_without_bytes(r->kept);
		record->bytes = r->bytes;
		r->bytes = 0;
		backup_removed_drop(c, r);
	}
}

struct backup_record *backup_removed_record(struct cluster *c, const struct backup_run *run)
{
	const struct backup_removed *r = cluster_backup_removed(c, run->uuid, run->target);

	return r && r->n_kept ? r->kept : NULL;
}

/* A restore that fails removes its VM too, and must not doom the points of a former cluster. */
static bool was_backed_up(const struct cluster *c, const struct vm *vm, const char *target)
{
	const struct backup_record *r = backup_record_find(vm, target);
	const struct backup_run *run = cluster_backup_run(c, vm->uuid);

	return (r && (r->last_s || r->copy_s)) || cluster_backup_removed(c, vm->uuid, target) ||
	       (run && strcmp(run->target, target) == 0 &&
		(run->verb == VERB(READ) || run->verb == VERB(COMMIT) || run->source));
}

static void name_jobs(const struct cluster *c, const struct vm *vm, struct buffer *text)
{
	const struct trashed_vm *t = cluster_trashed_vm(c, vm->uuid);

	if (t && t->leaving)
		return;
	for (size_t i = 0; gate_open(c, GATE_BACKUP_JOBS) && i < c->backups.n_jobs; i++) {
		const struct backup_job *job = &c->backups.jobs[i];

		if ((vm->backup.named & backup_job_bit(job)) && text->len < HV_TEXT_MAX / 2)
			buffer_join(text, "; ",
				    "backup job %s no longer names it, also if it is restored",
				    job->name);
	}
}

char *backup_removed_add(struct cluster *c, const struct vm *vm)
{
	const struct backup_target *first = NULL;
	struct buffer text = {0};

	for (size_t i = 0; gate_open(c, GATE_BACKUP_ROOM) && i < c->backups.n_targets; i++) {
		const struct backup_target *t = &c->backups.targets[i];
		const struct backup_record *r = backup_record_find(vm, t->name);

		if (!was_backed_up(c, vm, t->name)) {
			count_as_other(c, t->name, r ? r->bytes : 0);
			continue;
		}
		remember(c, vm, t->name, r ? r->bytes : 0);
		if (t->keep_removed_days &&
		    (!first || t->keep_removed_days < first->keep_removed_days))
			first = t;
	}
	if (first)
		buffer_printf(&text, "its backups on %s expire in %u day%s, unless they are pinned",
			      first->name, first->keep_removed_days,
			      first->keep_removed_days == 1 ? "" : "s");
	name_jobs(c, vm, &text);
	return text.len ? buffer_take(&text) : NULL;
}

/* ---- expiry */

uint64_t backup_removed_due_us(const struct cluster *c, const struct backup_removed *r)
{
	uint64_t due_us = r->removed_us + days_of(c, r) * BACKUP_DAY_US;

	if (!days_of(c, r) || cluster_vm(c, r->uuid))
		return 0;
	return due_us > r->retry_us ? due_us : r->retry_us;
}

/* A cluster that was rebuilt for a drill has the id of one that may still back the VM up. */
uint64_t backup_expiry_date_s(const struct cluster *c, const struct backup_run *run)
{
	const struct backup_removed *r = cluster_backup_removed(c, run->uuid, run->target);

	if (run->expire_before_s != BACKUP_EXPIRE_ALL_S)
		return run->expire_before_s;
	return r ? r->removed_s + CLOCK_SLACK_S : 0;
}

static bool revoke_for_vm(const struct cluster *c, struct backup_run *run)
{
	const struct backup_removed *r;
	bool holds;

	if (!run->expire_before_s)
		return false;
	r = cluster_backup_removed(c, run->uuid, run->target);
	if (run->expire_before_s == BACKUP_EXPIRE_ALL_S)
		holds = r && days_of(c, r) &&
			r->removed_us + days_of(c, r) * BACKUP_DAY_US <= c->now_us;
	else
		holds = !r || r->removed_s <= run->expire_before_s;
	if (holds && !cluster_vm(c, run->uuid))
		return false;
	run->expire_before_s = 0;
	return true;
}

bool backup_expiry_revoke(const struct cluster *c, struct backup_run *run)
{
	bool for_job = run->expired_job && !removed_job_of(c, run);

	if (for_job)
		free(steal_ptr(run->expired_job));
	return revoke_for_vm(c, run) || for_job;
}

/* A pinned point expires at a later try, once it is unpinned. */
void backup_removed_pruned(struct cluster *c, const struct backup_run *run, uint32_t own_points)
{
	struct backup_removed *r =
	    (struct backup_removed *)cluster_backup_removed(c, run->uuid, run->target);

	if (r && !own_points)
		backup_removed_drop(c, r);
	else if (r && run->expire_before_s == BACKUP_EXPIRE_ALL_S)
		r->retry_us = c->now_us + PINNED_RETRY_US;
}
