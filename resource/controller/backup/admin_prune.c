/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Begins prunes: by a request for one repository or many, and for points that have expired. */
#include "proto/configuration_id.h"
#include "resource/controller/admin_check.h"
#include "resource/controller/backup/prune_list.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/waiting.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define PRUNE HV__BACKUP_WORK__VERB__PRUNE
#define CROWDED_RETRY_US (600 * HV_US_PER_S)

static uint32_t count_prunes(const struct backup_run *runs, size_t n, const char *target)
{
	uint32_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += runs[i].verb == PRUNE && strcmp(runs[i].target, target) == 0;
	return count;
}

uint32_t backup_target_prunes(const struct cluster *c, const struct backup_target *t)
{
	const struct operation *list = prune_list_of(c, t->name);

	return (list ? (uint32_t)list->prune->n_items : 0) +
	       count_prunes(c->backups.runs, c->backups.n_runs, t->name) +
	       count_prunes(c->backups.waiting, c->backups.n_waiting, t->name);
}

void backup_prune_reset(struct cluster *c, const struct backup_target *t)
{
	struct backup_room *room = &((struct backup_target *)t)->room;

	if (prune_list_of(c, t->name) || backup_target_prunes(c, t))
		return;
	room->pruned_bytes = room->prune_failures = 0;
	free(steal_ptr(room->prune_problem));
}

struct backup_run *backup_prune_begin(struct cluster *c, const struct backup_target *t,
				      const char *uuid, const char *name, uint64_t expire_before_s)
{
	struct backup_run *run =
	    (struct backup_run *)cluster_backup_waiting(c, uuid, t->name, PRUNE);

	backup_prune_reset(c, t);
	if (!run)
		run = backup_waiting_begin(c, uuid, name, t->name, PRUNE);
	if (expire_before_s > run->expire_before_s)
		run->expire_before_s = expire_before_s;
	return run;
}

void backup_prune_expired(struct cluster *c)
{
	for (size_t i = 0; i < c->backups.n_removed; i++) {
		struct backup_removed *r = &c->backups.removed[i];
		uint64_t due_us = backup_removed_due_us(c, r);
		bool room = backup_waiting_has_room(c, 1);

		if (!due_us || due_us > c->now_us)
			continue;
		r->retry_us = c->now_us + (room ? BACKUP_DAY_US : CROWDED_RETRY_US);
		if (room)
			backup_prune_begin(c, cluster_backup_target(c, r->target), r->uuid, r->name,
					   BACKUP_EXPIRE_ALL_S);
	}
}

static bool is_valid(const Hv__BackupPruned *p)
{
	return hv_uuid_valid(p->uuid) && hv_name_valid(p->name) &&
	       strcmp(p->uuid, CONFIGURATION_UUID) != 0 && p->expire_before_s < BACKUP_EXPIRE_ALL_S;
}

static struct answer begin_runs(struct cluster *c, const struct backup_target *t,
				Hv__BackupPruned *const *each, size_t count)
{
	hv_op_id op = 0;

	if (!backup_waiting_has_room(c, count))
		return answer_no(HV_LIMIT, "hvcluster backups status",
				 "too many prunes and verifications wait already");
	for (size_t i = 0; i < count; i++) {
		const struct vm *vm = vm_get(c, each[i]->uuid);

		if (!op_room(c))
			return answer_no(HV_LIMIT, "hvcluster op list",
					 "too many operations run, so only %zu prunes have begun",
					 i);
		op = backup_prune_begin(c, t, each[i]->uuid, vm ? vm->name : each[i]->name,
					each[i]->expire_before_s)
			 ->op;
	}
	return answer_ok(op);
}

static struct answer prune_each(struct cluster *c, const char *actor, const struct backup_target *t,
				Hv__BackupPruned *const *each, size_t count, bool as_list)
{
	_cleanup_free_ char *what = hv_xasprintf("pruning %zu", count);
	struct answer a;

	for (size_t i = 0; i < count; i++)
		if (!is_valid(each[i]))
			return answer_no(HV_BAD_INPUT, NULL, "the request is malformed");
	a = (as_list ? prune_list_add : begin_runs)(c, t, each, count);
	if (a.rc == HV_OK)
		journal_why(c, SEV_NOTICE, "backup target", t->name, "repositories", what,
			    WHY(ADMIN, .subject = actor));
	return a;
}

struct answer admin_backup_prune(struct cluster *c, const char *actor, const Hv__BackupUpkeep *cmd)
{
	const struct backup_target *t = cluster_backup_target(c, cmd->target);
	const struct vm *vm = *cmd->uuid ? NULL : vm_find_name(c, cmd->name);
	Hv__BackupPruned one = HV__BACKUP_PRUNED__INIT, *list = &one;
	struct answer a;

	if (!t)
		return answer_no_backup_target(c, cmd->target);
	a = backup_check_writable(t);
	if (a.rc != HV_OK)
		return a;
	if (restore_recovery(c))
		return answer_restore_holds(c, CONFIGURATION_UUID);
	if (cmd->n_each) {
		bool as_list = gate_open(c, GATE_RESTORE_LIST);

		a = prune_each(c, actor, t, cmd->each, cmd->n_each, as_list);
		return a.rc == HV_OK && !as_list ? answer_ok(0) : a;
	}
	if (!vm && !*cmd->uuid)
		return answer_no_vm(cmd->name);
	one.name = cmd->name;
	one.uuid = vm ? vm->uuid : cmd->uuid;
	one.expire_before_s = cmd->expire_before_s;
	if (backup_filler(c, t->name, one.uuid))
		return answer_held(backup_filler(c, t->name, one.uuid));
	return prune_each(c, actor, t, &list, 1, false);
}
