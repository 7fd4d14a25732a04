/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/prune_list.h"

#include "resource/controller/admin.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/waiting.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define RUNS_AHEAD BACKUP_PARALLEL_MAX /* so that the target never lacks work */

struct operation *prune_list_of(const struct cluster *c, const char *target)
{
	for (size_t i = 0; i < c->backups.prunes.count; i++) {
		struct operation *op = c->backups.prunes.items[i];

		if (strcmp(op->prune->target, target) == 0)
			return op;
	}
	return NULL;
}

/* The operation of run `i`, counted through both lists; NULL: there are no more. */
static struct operation *run_op_at(struct cluster *c, size_t i)
{
	const struct backups *b = &c->backups;

	if (i >= b->n_runs + b->n_waiting)
		return NULL;
	return op_get(c, i < b->n_runs ? b->runs[i].op : b->waiting[i - b->n_runs].op);
}

static uint32_t count_runs(struct cluster *c, const struct operation *op)
{
	const struct operation *run;
	uint32_t count = 0;

	for (size_t i = 0; (run = run_op_at(c, i)); i++)
		count += run->parent == op->id;
	return count;
}

static void add_item(struct operation *op, const Hv__BackupPruned *wanted)
{
	struct prune_list *l = op->prune;
	struct prune_item *it = NULL;

	for (size_t i = 0; !it && i < l->n_items; i++)
		if (strcmp(l->items[i].uuid, wanted->uuid) == 0)
			it = &l->items[i];
	if (!it) {
		it = record_list_insert(&l->items, &l->n_items, sizeof(*it), l->n_items);
		it->name = hv_xstrdup(wanted->name);
		it->uuid = hv_xstrdup(wanted->uuid);
		op->total++;
	}
	if (wanted->expire_before_s > it->expire_before_s)
		it->expire_before_s = wanted->expire_before_s;
}

struct answer prune_list_add(struct cluster *c, const struct backup_target *t,
			     Hv__BackupPruned *const *each, size_t count)
{
	struct operation *op = prune_list_of(c, t->name);

	if (op && op->cancel)
		return answer_no(HV_BUSY, "hvcluster op list",
				 "the former prune of target " SUBJECT " is being cancelled",
				 t->name);
	if (!op_room(c) || count + (op ? op->prune->n_items : 0) > PRUNE_ITEMS_MAX)
		return answer_no(HV_LIMIT, "hvcluster op list",
				 "too many prunes or other operations wait already");
	if (!op) {
		backup_prune_reset(c, t);
		op = op_begin(c, &(struct op_spec){.kind = OP_PRUNE}, NULL);
		op->n_prune = 1;
		op->prune = hv_xcalloc(1, sizeof(*op->prune));
		op->prune->target = hv_xstrdup(t->name);
	}
	for (size_t i = 0; i < count; i++)
		add_item(op, each[i]);
	op_touch(c, op);
	return answer_ok(op->id);
}

void prune_list_drop(struct cluster *c, const char *target, const char *why)
{
	struct operation *op = prune_list_of(c, target), *run;

	if (!op)
		return;
	for (struct prune_list *l = op->prune; l->n_items;) {
		struct prune_item *last = &l->items[l->n_items - 1];

		backup_prune_failed(
		    c, &(struct backup_run){.name = last->name, .target = l->target}, why);
		record_list_remove(l->items, &l->n_items, &record_prune_item, last);
	}
	op_cancel(c, op);
	for (size_t i = 0; (run = run_op_at(c, i)); i++)
		if (run->parent == op->id)
			op_cancel(c, run);
}

struct answer admin_prune_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	prune_list_drop(c, op->prune->target, "cancelled");
	return answer_ok(op->id);
}

/* True: it has begun a run. */
static bool feed(struct cluster *c, struct operation *op)
{
	struct prune_list *l = op->prune;
	const struct backup_target *t = cluster_backup_target(c, l->target);
	uint32_t runs = count_runs(c, op);
	size_t before = l->n_items;

	while (t && l->n_items && runs < RUNS_AHEAD && backup_waiting_has_room(c, 1)) {
		const struct prune_item *it = l->items;
		const struct vm *vm = vm_get(c, it->uuid);
		const struct backup_run *run = backup_prune_begin(
		    c, t, it->uuid, vm ? vm->name : it->name, it->expire_before_s);
		struct operation *child = op_get(c, run->op);

		runs += child->parent != op->id;
		child->parent = op->id;
		op_touch(c, child);
		record_list_remove(l->items, &l->n_items, &record_prune_item, l->items);
		op_touch(c, op);
	}
	return l->n_items < before;
}

/* A run may end at once, as for a VM that fills its disks, and so make room for the next. */
void prunes_feed(struct cluster *c)
{
	for (size_t i = 0; i < c->backups.prunes.count; i++)
		while (feed(c, c->backups.prunes.items[i]))
			backup_waiting_watch(c);
}

static void finish(struct cluster *c, struct operation *op)
{
	const struct backup_target *t = cluster_backup_target(c, op->prune->target);
	_cleanup_free_ char *text = NULL;

	if (op->cancel || !t) {
		op_end(c, op, HV_CANCELLED, "cancelled");
		return;
	}
	if (t->room.prune_failures)
		text = hv_xasprintf("%u of the repositories were not pruned. %s",
				    t->room.prune_failures,
				    t->room.prune_problem ? t->room.prune_problem : "");
	op_end(c, op, text ? HV_FAILED : HV_OK, text);
}

void prunes_settle(struct cluster *c)
{
	for (size_t i = c->backups.prunes.count; i-- > 0;) {
		struct operation *op = c->backups.prunes.items[i];
		uint32_t left = count_runs(c, op) + (uint32_t)op->prune->n_items;

		if (!op->cancel)
			op_progress(c, op, op->total - left, op->total);
		if (!left)
			finish(c, op);
	}
}
