/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/room.h"

#include "base/size.h"
#include "proto/configuration_id.h"
#include "resource/controller/backup/project_quota.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#define VERB(name) HV__BACKUP_WORK__VERB__##name
#define WARN_DAYS 7 /* the alert ends at twice as many */
#define GROWTH_US (14 * BACKUP_DAY_US)
#define SURVEY_S (18 * 3600) /* a daily job does not come at the same second */

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static struct backup_target *target_named(struct cluster *c, const char *name)
{
	return (struct backup_target *)cluster_backup_target(c, name);
}

/* ---- figures */

/* The first backup that was counted has stored the changes of about a day. */
static uint64_t daily_bytes(const struct cluster *c, const struct backup_room *r)
{
	uint64_t hours = (c->now_us - r->growth_us) / (BACKUP_DAY_US / 24) + 24;

	return (r->added_bytes - least(r->added_bytes, r->dropped_bytes)) * 24 / hours;
}

struct backup_space backup_target_space(const struct cluster *c, const struct backup_target *t)
{
	const struct backup_room *r = &t->room;
	struct backup_space s = {r->own_bytes + r->other_bytes, r->size_bytes, r->free_bytes,
				 daily_bytes(c, r)};
	uint64_t left = t->capacity_bytes - least(t->capacity_bytes, s.used_bytes);

	if (t->capacity_bytes && (!s.size_bytes || left <= s.free_bytes)) {
		s.size_bytes = t->capacity_bytes;
		s.free_bytes = left;
	}
	return s;
}

static uint32_t used_percent(struct backup_space s)
{
	return s.size_bytes ? (uint32_t)((s.size_bytes - s.free_bytes) * 100 / s.size_bytes) : 0;
}

static bool is_nearly_full(const struct cluster *c, const struct backup_target *t)
{
	const struct storage_sight before = {.full_percent = t->room.nearly_full};
	uint64_t days = t->room.nearly_full ? 2 * WARN_DAYS : WARN_DAYS;
	struct backup_space s = backup_target_space(c, t);

	return t->room.refuses || storage_sees_full(c, &before, used_percent(s)) ||
	       (s.size_bytes && s.free_bytes < days * s.daily_bytes);
}

static char *figures_text(struct backup_space s)
{
	uint64_t days = s.daily_bytes ? s.free_bytes / s.daily_bytes : UINT64_MAX;
	_cleanup_free_ char *lasts =
	    days < 100 ? hv_xasprintf(", which last about %u day%s at %s a day", (unsigned)days,
				      days == 1 ? "" : "s", HV_SIZE_TEXT(s.daily_bytes))
		       : hv_xstrdup("");

	if (!s.size_bytes)
		return hv_xasprintf("its backups take %s", HV_SIZE_TEXT(s.used_bytes));
	return hv_xasprintf("%s of %s are free%s", HV_SIZE_TEXT(s.free_bytes),
			    HV_SIZE_TEXT(s.size_bytes), lasts);
}

char *backup_room_problem(const struct cluster *c, const struct backup_target *t)
{
	_cleanup_free_ char *figures = figures_text(backup_target_space(c, t));

	return hv_xasprintf("%s%s; see 'hvcluster backups usage' and 'hvcluster backups prune'",
			    t->room.refuses ? "a backup has found no room, and " : "", figures);
}

void backup_room_settle(struct cluster *c)
{
	for (size_t i = 0; i < c->backups.n_targets; i++) {
		struct backup_target *t = &c->backups.targets[i];
		_cleanup_free_ char *cause = NULL;

		if (t->room.nearly_full == is_nearly_full(c, t))
			continue;
		t->room.nearly_full = !t->room.nearly_full;
		if (t->room.nearly_full) {
			cause = backup_room_problem(c, t);
			journal(c, SEV_WARNING, "backup target", t->name, "has room", "nearly full",
				cause);
		} else {
			cause = figures_text(backup_target_space(c, t));
			journal(c, SEV_NOTICE, "backup target", t->name, "nearly full", "has room",
				cause);
		}
	}
}

/* ---- results */

/* With an empty record, the VM would count as never backed up. */
struct backup_record *backup_run_record(struct cluster *c, const struct backup_run *run)
{
	struct vm *vm = vm_get(c, run->uuid);

	if (!vm || (run->verb == VERB(PRUNE) && !backup_record_find(vm, run->target)))
		return NULL;
	return backup_record_make(c, vm, run->target);
}

static bool adds_data(const struct backup_run *run)
{
	return run->verb == VERB(READ) || run->verb == VERB(COPY);
}

static void note_growth(const struct cluster *c, struct backup_room *r, uint64_t from, uint64_t to)
{
	uint64_t *sum = to > from ? &r->added_bytes : &r->dropped_bytes;

	if (!r->added_bytes && !r->dropped_bytes)
		r->growth_us = c->now_us;
	while (c->now_us - r->growth_us > GROWTH_US) {
		r->growth_us += (c->now_us - r->growth_us) / 2;
		r->added_bytes /= 2;
		r->dropped_bytes /= 2;
	}
	*sum = least(*sum + (to > from ? to - from : from - to), BACKUP_BYTES_MAX);
}

static void note_repository(struct cluster *c, const struct backup_run *run, struct backup_room *r,
			    const Hv__BackupRoom *room)
{
	struct backup_removed *removed =
	    (struct backup_removed *)cluster_backup_removed(c, run->uuid, run->target);
	struct backup_record *record = backup_run_record(c, run);
	uint64_t *bytes = record ? &record->bytes : removed ? &removed->bytes : NULL;

	if (!bytes) {
		r->other_bytes -= least(r->other_bytes, room->freed_bytes);
		return;
	}
	if (record && removed) { /* the VM has come back */
		record->bytes += removed->bytes;
		removed->bytes = 0;
		if (adds_data(run))
			backup_removed_drop(c, removed);
	}
	/* A survey has counted it so far. */
	if (!*bytes && !*run->job && (!adds_data(run) || (record && record->points)))
		r->other_bytes -= least(r->other_bytes, room->bytes + room->freed_bytes);
	/* A first backup says nothing about the days to come. */
	if (*bytes && record && record->points && (adds_data(run) || run->verb == VERB(COMMIT)))
		note_growth(c, r, *bytes, room->bytes);
	r->own_bytes += room->bytes - *bytes;
	*bytes = room->bytes;
}

/* A repository may have a share of the limit, so that the sum over all of them stays in range. */
static bool room_valid(const Hv__BackupRoom *room)
{
	return room->bytes <= BACKUP_BYTES_MAX >> 8 && room->freed_bytes <= BACKUP_BYTES_MAX >> 8 &&
	       room->other_bytes <= BACKUP_BYTES_MAX;
}

void backup_room_take(struct cluster *c, const struct backup_run *run, const Hv__BackupRoom *room,
		      enum hv_rc rc)
{
	struct backup_room *r = &target_named(c, run->target)->room;

	if (!room || !room_valid(room) || !gate_open(c, GATE_BACKUP_ROOM))
		return;
	/* File systems without a limit claim exabytes. */
	r->size_bytes = room->size_bytes <= BACKUP_BYTES_MAX ? room->size_bytes : 0;
	r->free_bytes = least(room->free_bytes, r->size_bytes);
	r->measured_s = backup_date_s(c);
	if (room->full || room->freed_bytes || (rc == HV_OK && adds_data(run)))
		r->refuses = room->full;
	if (run->verb == VERB(PRUNE))
		r->pruned_bytes += room->freed_bytes;
	if (room->surveyed) {
		r->other_bytes = room->other_bytes;
		r->surveyed_s = backup_date_s(c);
	}
	if (room->measured && strcmp(run->uuid, CONFIGURATION_UUID) != 0)
		note_repository(c, run, r, room);
	if (run->verb != VERB(READ) || rc != HV_OK) /* else retention is still to come */
		quota_watch_backups(c, project_of_uuid(c, run->uuid));
}

void backup_prune_failed(struct cluster *c, const struct backup_run *run, const char *text)
{
	struct backup_target *t = (struct backup_target *)cluster_backup_target(c, run->target);

	if (!t->room.prune_failures++)
		t->room.prune_problem = hv_xasprintf("%s: %.400s", run->name, text);
}

/* ---- surveys and settings */

/* A repository that cannot be listed must not keep the configuration from being stored. */
bool backup_survey_is_due(const struct cluster *c, const struct backup_run *run)
{
	/* A date in the future gives a huge age. */
	uint64_t age_s = backup_date_s(c) - cluster_backup_target(c, run->target)->room.surveyed_s;

	return run->verb == VERB(CONFIGURATION) && !run->failures &&
	       gate_open(c, GATE_BACKUP_ROOM) && age_s >= SURVEY_S;
}

bool backup_room_knows(const struct cluster *c, const struct backup_target *t, const struct vm *vm)
{
	const struct backup_record *r = backup_record_find(vm, t->name);

	for (size_t i = 0; i < c->backups.n_jobs; i++)
		if (backup_job_uses(&c->backups.jobs[i], t->name) &&
		    backup_job_covers(&c->backups.jobs[i], vm))
			return true;
	return (r && r->bytes) || cluster_backup_run(c, vm->uuid);
}

struct answer backup_room_check(const struct cluster *c, const Hv__BackupTargetAdd *cmd)
{
	if (!gate_open(c, GATE_BACKUP_ROOM))
		return answer_ok(0);
	if (cmd->target->as_of_s && (cmd->capacity_bytes || cmd->keep_removed_days))
		return answer_no(HV_BAD_INPUT, SAME_COMMAND " without them",
				 OPT("--capacity") " and " OPT(
				     "--keep-removed") " are not for a read-only target");
	if (cmd->capacity_bytes > BACKUP_BYTES_MAX)
		return answer_no(HV_BAD_INPUT, NULL, OPT("--capacity") " is at most %s",
				 HV_SIZE_TEXT(BACKUP_BYTES_MAX));
	if (cmd->keep_removed_days > BACKUP_KEEP_REMOVED_MAX_DAYS)
		return answer_no(HV_BAD_INPUT, NULL, OPT("--keep-removed") " is at most %u days",
				 BACKUP_KEEP_REMOVED_MAX_DAYS);
	return answer_ok(0);
}

void backup_room_set(struct cluster *c, const Hv__BackupTargetAdd *cmd)
{
	struct backup_target *t = target_named(c, cmd->target->name);
	uint32_t former_days = t->keep_removed_days;

	if (!gate_open(c, GATE_BACKUP_ROOM))
		return;
	t->capacity_bytes = cmd->capacity_bytes;
	t->keep_removed_days = cmd->keep_removed_days;
	if (!t->keep_removed_days || (former_days && former_days <= t->keep_removed_days))
		return;
	/* A day to reconsider, for the points that this setting makes overdue at once. */
	for (size_t i = 0; i < c->backups.n_removed; i++)
		if (strcmp(c->backups.removed[i].target, t->name) == 0)
			c->backups.removed[i].retry_us = c->now_us + BACKUP_DAY_US;
}
