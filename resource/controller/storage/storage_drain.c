/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/storage/storage_drain.h"

#include "base/plural.h"
#include "base/text.h"
#include "proto/phrases.h"
#include "resource/controller/admin.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/task/task.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"

#define DRAINS_MAX 8 /* at a time */
#define TRIES_MAX 3  /* of one VM's move */
#define MORE "further files are left: see 'hvcluster op history'"

bool vm_uses_storage(const struct cluster *c, const struct vm *vm, const struct storage *s)
{
	for (size_t i = 0; i < vm->n_storage; i++)
		if (cluster_storage_of(c, vm->storage[i]) == s)
			return true;
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (*vm->snapshots.files[i].path == '/' &&
		    storage_of_path(c, vm->snapshots.files[i].path) == s)
			return true;
	return false;
}

/* The cluster forgets an automatic storage when its last VM has left. */
static uint32_t count_users(const struct cluster *c, const char *storage)
{
	const struct storage *s = cluster_storage_by_name(c, storage);
	uint32_t count = 0;

	for (size_t i = 0; s && i < c->vms.count; i++)
		count += vm_uses_storage(c, c->vms.items[i], s);
	return count;
}

const char *storage_drain_hindrance(const struct cluster *c)
{
	if (c->site.phase != SITE_UP)
		return "the site is shut down";
	if (!is_armed(c))
		return "the cluster is disarmed";
	return cluster_barrier(c) ? "a lost host is not proven off" : NULL;
}

/* ---- results */

static void end(struct cluster *c, struct operation *op, enum hv_rc rc, const char *text)
{
	journal(c, rc == HV_OK || rc == HV_CANCELLED ? SEV_NOTICE : SEV_WARNING, "storage",
		op->drain->storage, "draining", rc == HV_OK ? "drained" : "not drained", text);
	op_end(c, op, rc, text);
}

/* A VM may have come, or got a new name, behind the one whose turn it was. */
static void finish(struct cluster *c, struct operation *op)
{
	const struct storage_drain *d = op->drain;
	uint32_t users = count_users(c, d->storage);
	_cleanup_free_ char *text = NULL;

	if (d->n_vms)
		text = hv_xasprintf("it keeps files of %u of its %u VM%s; %s: %.350s", d->staying,
				    op->done, plural(op->done), d->vms[0].name,
				    d->vms[0].text ? d->vms[0].text : "");
	else if (users)
		text = hv_xasprintf("VMs still have files in it (%u): repeat the command", users);
	else
		text = hv_xasprintf("no VM has a disk in it; 'hvcluster storage show %s' tells "
				    "whether backing files are left",
				    d->storage);
	op_progress(c, op, op->done, op->done);
	end(c, op, d->staying || users ? HV_HELD : HV_OK, text);
}

static void end_turn(struct cluster *c, struct operation *op, const char *name)
{
	struct storage_drain *d = op->drain;

	text_set_optional(&d->reached, name);
	text_set_optional(&d->vm, NULL);
	text_set_optional(&d->stays, NULL);
	d->tries = 0;
	d->turn_us = c->now_us;
	op_progress(c, op, op->done + 1, op->total > op->done ? op->total : op->done + 1);
}

static void note_staying(struct storage_drain *d, const Hv__StayingVm *vm, bool moved)
{
	d->staying++;
	if (d->n_vms == DRAIN_STAYING_MAX)
		return;
	d->vms = hv_xrealloc(d->vms, d->n_vms + 1, sizeof(*d->vms));
	d->vms[d->n_vms] = (struct staying_vm){
	    .name = hv_xstrdup(vm->name), .refused = vm->refused, .moved = moved};
	text_set_optional(&d->vms[d->n_vms].text, vm->text);
	text_set_optional(&d->vms[d->n_vms++].hint, vm->hint);
}

/* An old file that is kept, or a new one that could not be removed. */
static void note_leftover(struct storage_drain *d, const struct operation *move)
{
	const char *before = d->remarks ? d->remarks : "";
	_cleanup_free_ char *all = NULL;

	if (!move->text || text_mentions(before, MORE) ||
	    !codes_among(move->codes, CODE_LEFTOVER, move->text))
		return;
	all = hv_xasprintf("%s%svm %s: %s", before, *before ? "; " : "", d->vm, move->text);
	if (strlen(all) + sizeof("; " MORE) > HV_TEXT_MAX) {
		free(all);
		all = hv_xasprintf("%s%s" MORE, before, *before ? "; " : "");
	}
	text_set_optional(&d->remarks, all);
}

static bool was_interrupted(const struct operation *move)
{
	return move->rc == HV_TRY_AGAIN || move->rc == HV_NODE_LOST ||
	       move->rc == HV_HYPERVISOR_DOWN;
}

static void take_move(struct cluster *c, struct operation *op, const struct operation *move)
{
	struct storage_drain *d = op->drain;
	_cleanup_free_ char *name = hv_xstrdup(d->vm);
	Hv__StayingVm stays = {.name = name, .text = d->stays, .refused = move->rc != HV_OK};

	d->move = 0;
	d->turn_us = c->now_us;
	op_touch(c, op);
	note_leftover(d, move);
	if (was_interrupted(move) && d->tries < TRIES_MAX && !op->cancel)
		return;
	if (stays.refused)
		stays.text = move->text ? move->text : (char *)hv_rc_text(move->rc);
	if (stays.text)
		note_staying(d, &stays, !stays.refused);
	d->moved += !stays.refused;
	end_turn(c, op, name);
	if (op->cancel || move->rc == HV_CANCELLED)
		end(c, op, HV_CANCELLED,
		    "cancelled; the VMs that have moved stay where they are now");
}

void storage_drains_settle(struct cluster *c)
{
	for (size_t i = c->storage_drains.count; i-- > 0;) {
		struct operation *op = c->storage_drains.items[i];
		const struct operation *move = op->drain->move ? op_get(c, op->drain->move) : NULL;

		if (move && move->state != OP_RUNNING)
			take_move(c, op, move);
	}
}

/* ---- steps */

static void begin_move(struct cluster *c, struct operation *op, const Hv__StorageDrainStep *step)
{
	const Hv__Command cmd = {.body_case = HV__COMMAND__BODY_VM_TASK, .vm_task = step->move};
	struct storage_drain *d = op->drain;
	struct answer a = conflicts_check(c, &cmd, CONFLICTS_ALL);

	if (a.rc == HV_OK)
		a = admin_vm_task(c, d->actor, step->move);
	if (a.rc == HV_OK) {
		d->tries = d->vm && strcmp(d->vm, step->move->name) == 0 ? d->tries + 1 : 1;
		d->move = a.op;
		op_get(c, a.op)->parent = op->id;
		text_set_optional(&d->vm, step->move->name);
		text_set_optional(&d->stays, step->stays);
	}
	/* After a refusal the coordinator plans again, and then sees its cause. */
	free(a.text);
	answer_drop_hint(&a);
}

struct answer admin_storage_drain_step(struct cluster *c, const char *actor,
				       const Hv__StorageDrainStep *cmd)
{
	struct operation *op = op_get(c, cmd->op);

	(void)actor;
	if (!op || op->state != OP_RUNNING || !op->drain || op->drain->move ||
	    op->drain->steps != cmd->steps || storage_drain_hindrance(c))
		return answer_no(HV_TRY_AGAIN, NULL, "the drain has changed since the plan");
	op->drain->steps++;
	op_touch(c, op);
	for (size_t i = 0; i < cmd->n_passed; i++) {
		note_staying(op->drain, cmd->passed[i], false);
		end_turn(c, op, cmd->passed[i]->name);
	}
	if (cmd->move)
		begin_move(c, op, cmd);
	else if (cmd->last)
		finish(c, op);
	return answer_ok(0);
}

/* ---- the operation */

static bool is_same(const struct storage_drain *d, const Hv__StorageDrain *cmd)
{
	return strcmp(d->storage, cmd->storage) == 0 && strcmp(d->to, cmd->to) == 0 &&
	       d->keep_old == !!cmd->keep_old && d->force == !!cmd->force &&
	       d->bytes_per_s == cmd->bytes_per_s;
}

/* Of the same storage; or one drain would fill what the other one empties. */
static const struct operation *rival_of(const struct cluster *c, const Hv__StorageDrain *cmd)
{
	for (size_t i = 0; i < c->storage_drains.count; i++) {
		const struct operation *op = c->storage_drains.items[i];
		const struct storage_drain *d = op->drain;

		if (strcmp(d->storage, cmd->storage) == 0 || strcmp(d->storage, cmd->to) == 0 ||
		    strcmp(d->to, cmd->storage) == 0)
			return op;
	}
	return NULL;
}

struct answer storage_drain_check_name(const struct cluster *c, const struct storage *s)
{
	const Hv__StorageDrain only = {.storage = s->name, .to = s->name};

	if (!rival_of(c, &only))
		return answer_ok(0);
	return answer_no(HV_BUSY, "hvcluster op list", "storage " SUBJECT " takes part in a drain",
			 s->name);
}

static struct answer join_or_refuse(const struct operation *op, const Hv__StorageDrain *cmd)
{
	_cleanup_free_ char *hint = hv_xasprintf(
	    CMD("hvcluster op show %llu --wait") ", or op cancel", (unsigned long long)op->id);

	if (is_same(op->drain, cmd) && !op->cancel)
		return answer_ok(op->id);
	return answer_no(HV_BUSY, hint, "storage " SUBJECT " is being drained to %.255s",
			 op->drain->storage, op->drain->to);
}

struct answer admin_storage_drain(struct cluster *c, const char *actor, const Hv__StorageDrain *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("to %.255s, requested by %s", cmd->to, actor);
	const struct operation *rival = rival_of(c, cmd);
	struct operation *op = NULL;

	if (rival)
		return join_or_refuse(rival, cmd);
	if (!cluster_storage_by_name(c, cmd->storage))
		return answer_no(HV_NOT_FOUND, "hvcluster storage list",
				 "there is no storage " SUBJECT, cmd->storage);
	if (storage_drain_hindrance(c))
		return answer_no(HV_REFUSED, "hvcluster status", "no disk moves now: %s",
				 storage_drain_hindrance(c));
	if (c->storage_drains.count < DRAINS_MAX)
		op = op_begin(c, &(struct op_spec){.kind = OP_STORAGE_DRAIN}, NULL);
	if (!op)
		return answer_no(HV_LIMIT, "hvcluster op list",
				 "too many drains or other operations are in progress");
	op->n_drain = 1;
	op->drain = hv_xcalloc(1, sizeof(*op->drain));
	*op->drain = (struct storage_drain){.actor = hv_xstrdup(actor),
					    .storage = hv_xstrdup(cmd->storage),
					    .to = hv_xstrdup(cmd->to),
					    .keep_old = cmd->keep_old,
					    .force = cmd->force,
					    .bytes_per_s = cmd->bytes_per_s,
					    .turn_us = c->now_us};
	op_progress(c, op, 0, count_users(c, cmd->storage));
	journal(c, SEV_NOTICE, "storage", cmd->storage, "", "draining", cause);
	return answer_ok(op->id);
}

/* A move that cannot be cancelled now gives up before its next volume. */
struct answer admin_storage_drain_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	_cleanup_free_ char *text = hv_xasprintf("cancelled by %s", actor);

	if (!op->drain->move) {
		end(c, op, HV_CANCELLED, text);
		return answer_ok(0);
	}
	if (!op->cancel)
		journal(c, SEV_NOTICE, "storage", op->drain->storage, "draining", "cancelling",
			text);
	op_cancel(c, op);
	op_cancel(c, op_get(c, op->drain->move));
	return answer_ok(op->id);
}
