/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/waiting.h"

#include "resource/controller/backup/room.h"
#include "resource/placement/restore_hold.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define VERB(name) HV__BACKUP_WORK__VERB__##name
#define WAIT_US (BACKUP_WAIT_DAYS * BACKUP_DAY_US)
#define JOB_WAITING_MAX (BACKUP_WAITING_MAX / 2) /* the rest is kept for commands */

bool backup_waiting_has_room(const struct cluster *c, size_t runs)
{
	return c->backups.n_waiting + runs <= BACKUP_WAITING_MAX && op_room(c);
}

/* Moves a run to the end of the other list. */
static struct backup_run *move(struct backups *b, struct backup_run *run, bool aside)
{
	struct backup_run **list = aside ? &b->waiting : &b->runs;
	size_t *count = aside ? &b->n_waiting : &b->n_runs;
	struct backup_run *moved = record_list_insert(list, count, sizeof(*run), *count);

	*moved = *run;
	*run = (struct backup_run){0};
	record_list_remove(aside ? b->runs : b->waiting, aside ? &b->n_runs : &b->n_waiting,
			   &record_backup_run, run);
	return moved;
}

struct backup_run *backup_waiting_begin(struct cluster *c, const char *uuid, const char *name,
					const char *target, uint32_t verb)
{
	struct backups *b = &c->backups;
	struct backup_run *run =
	    record_list_insert(&b->waiting, &b->n_waiting, sizeof(*run), b->n_waiting);

	hv_assert(b->n_waiting <= BACKUP_WAITING_MAX);
	backup_run_init(c, run, uuid, name, target, verb);
	run->give_up_us = c->now_us + WAIT_US;
	return run;
}

void backup_damage_found(struct cluster *c, const Hv__BackupSource *point, const char *name)
{
	const struct backup_target *t = cluster_backup_target(c, point->target);
	const struct backup_run *run = cluster_backup_run(c, point->uuid);
	struct vm *vm = vm_get(c, point->uuid);
	struct backup_record *r;

	if (!gate_open(c, GATE_BACKUP_ROOM) || !t || t->as_of_s || !hv_uuid_valid(point->uuid))
		return;
	r = vm && backup_record_find(vm, t->name) ? backup_record_make(c, vm, t->name) : NULL;
	if (r && r->points && !r->damaged)
		r->damaged = 1;
	if ((run && run->verb == VERB(VERIFY) && strcmp(run->target, t->name) == 0) ||
	    cluster_backup_waiting(c, point->uuid, t->name, VERB(VERIFY)) ||
	    !backup_waiting_has_room(c, 1))
		return;
	name = vm ? vm->name : name;
	journal(c, SEV_NOTICE, "vm", name, "backup", "verifying", "a restore has met damage");
	backup_waiting_begin(c, point->uuid, name, t->name, VERB(VERIFY));
}

/* ---- the end */

static void watch(struct cluster *c, struct backup_run *run)
{
	const struct vm *filling =
	    run->verb == VERB(PRUNE) ? backup_filler(c, run->target, run->uuid) : NULL;
	_cleanup_free_ char *text = NULL;

	if (op_get(c, run->op)->cancel) {
		backup_run_end(c, run, HV_CANCELLED, "cancelled");
	} else if (run->verb == VERB(READ) && !vm_get(c, run->uuid)) {
		backup_run_end(c, run, HV_CANCELLED, "the VM was removed");
	} else if (*run->job && !backup_job_of(c, run)) {
		backup_run_end(c, run, HV_CANCELLED, "its job was removed or changed");
	} else if (filling) {
		text = hv_xasprintf("VM %s fills its disks from these backups", filling->name);
		backup_run_end(c, run, HV_BUSY, text);
	} else if (run->give_up_us <= c->now_us) {
		_cleanup_free_ char *why = backup_run_waits_for(c, run);

		text = hv_xasprintf("it has waited for %u days: %.400s", BACKUP_WAIT_DAYS, why);
		backup_run_end(c, run, HV_TIMEOUT, text);
	}
}

void backup_waiting_watch(struct cluster *c)
{
	for (size_t i = c->backups.n_waiting; i-- > 0;)
		watch(c, &c->backups.waiting[i]);
}

void backup_waiting_drop(struct cluster *c, const char *target)
{
	for (size_t i = c->backups.n_waiting; i-- > 0;)
		if (backup_run_uses(&c->backups.waiting[i], target))
			backup_run_end(c, &c->backups.waiting[i], HV_CANCELLED,
				       "the target was removed or moved");
}

/* ---- going on */

enum rank { URGENT, BY_HAND, BY_JOB };

static enum rank rank_of(const struct backup_run *run, const struct backup_target *t)
{
	if (run->verb == VERB(PRUNE) && t->room.nearly_full)
		return URGENT;
	return *run->job ? BY_JOB : BY_HAND;
}

static bool repository_is_free(const struct cluster *c, const struct backup_run *run,
			       enum rank rank)
{
	const struct vm *vm = cluster_vm(c, run->uuid);

	return !cluster_backup_run(c, run->uuid) &&
	       (rank == URGENT || !vm || !vm->backup.due || !backup_has_reader(c, vm));
}

/* `closed` has a bit for each target and kind of place, so that a long list costs little. */
static bool try_to_send(struct cluster *c, struct backup_run *run, enum rank rank, uint64_t *closed)
{
	const struct backup_target *t = cluster_backup_target(c, run->target);
	uint64_t bit = UINT64_C(1) << (2 * (t - c->backups.targets) + (run->source != NULL));
	hv_node_id node = 0;

	if ((*closed & bit) || run->verb == VERB(READ) || rank_of(run, t) != rank ||
	    run->retry_us > c->now_us)
		return false;
	if (!repository_is_free(c, run, rank) || restore_hold_of_run(c, run) ||
	    (backup_removes_points(run) && backup_restorer(c, run->target, run->uuid)))
		return false;
	if (backup_host(c, run, &node)) {
		*closed |= bit;
		return false;
	}
	run->retry_us = 0;
	backup_expiry_revoke(c, run);
	backup_step_send(c, move(&c->backups, run, false), node);
	return true;
}

static void admit(struct cluster *c, enum rank rank)
{
	struct backups *b = &c->backups;
	uint64_t closed = 0;

	for (size_t i = 0; i < b->n_waiting && b->n_runs < BACKUP_RUNS_MAX;)
		i += !try_to_send(c, &b->waiting[i], rank, &closed);
}

void backup_waiting_admit(struct cluster *c)
{
	admit(c, BY_HAND);
	admit(c, BY_JOB);
	/* A pause that is over must not stay the next deadline. */
	for (size_t i = 0; i < c->backups.n_waiting; i++)
		if (c->backups.waiting[i].retry_us <= c->now_us)
			c->backups.waiting[i].retry_us = 0;
}

/* A job's verification that finds no room stays due, and its place stays noted. */
static void step_aside(struct cluster *c, struct backup_run *run)
{
	struct backups *b = &c->backups;

	if (*run->job && b->n_waiting >= JOB_WAITING_MAX)
		backup_run_finish(c, run, HV_OK, "the verification follows a later backup");
	else if (b->n_waiting < BACKUP_WAITING_MAX)
		move(b, run, true)->give_up_us = c->now_us + WAIT_US;
}

void backup_waiting_make_way(struct cluster *c)
{
	struct backups *b = &c->backups;

	for (size_t i = b->n_runs; gate_open(c, GATE_BACKUP_ROOM) && i-- > 0;)
		if (!b->runs[i].step_op &&
		    (b->runs[i].verb == VERB(VERIFY) || b->runs[i].verb == VERB(PRUNE)))
			step_aside(c, &b->runs[i]);
	for (size_t i = b->n_waiting; i-- > 0 && b->n_runs < BACKUP_RUNS_MAX;)
		if (b->waiting[i].verb == VERB(READ) && !cluster_backup_run(c, b->waiting[i].uuid))
			move(b, &b->waiting[i], false)->give_up_us = c->now_us + BACKUP_PATIENCE_US;
	admit(c, URGENT);
}
