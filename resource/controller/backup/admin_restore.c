/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to begin a restore of many VMs, to add to its list, and to cancel it. */
#include "base/text.h"
#include "resource/controller/admin.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/controller/task/restore.h"
#include "resource/placement/rule.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define PAGE_PATIENCE_US (180 * HV_US_PER_S)
/* Time to find the cause and repeat the command, and less than would cost each job a run. */
#define RECOVERY_PATIENCE_US (12 * 3600 * HV_US_PER_S)

_Static_assert(2 * HV_MAX_VMS + DOWNTIME_PAGES + TASKS_MAX + RESTORE_PAGES_MAX < HV_MAX_CONTENTS,
	       "pages are contents");

/* ---- items */

/* Another operation that is yet to restore the VM; 0: none. */
static hv_op_id rival_of(const struct cluster *c, const struct operation *op, const char *uuid)
{
	for (size_t i = 0; i < c->backups.restores.count; i++) {
		const struct operation *other = c->backups.restores.items[i];
		const struct restore_item *it = restore_item_find(other->restore, uuid);

		if (other != op && !other->cancel && it && it->stage <= RESTORE_RESTORING)
			return other->id;
	}
	return 0;
}

static bool awaits_itself(const struct restore_list *l, const struct restore_item *it)
{
	const struct restore_item *at = it;

	for (size_t i = 0; at->after && i < l->n_items; i++) {
		at = restore_item_find(l, at->after);
		if (!at)
			return false;
		if (at == it)
			return true;
	}
	return false;
}

/* With `replaces`, the client has seen a restore of this run under way, which may have ended since. */
static void enter_without_point(struct cluster *c, struct operation *op, struct restore_item *it)
{
	const struct vm *vm = vm_get(c, it->uuid);
	_cleanup_free_ char *run = vm && it->replaces ? restore_run_of(vm) : NULL;

	if (it->replaces && (!run || strcmp(run, op->restore->run) != 0)) {
		restore_item_end(c, op, it, HV_FAILED,
				 "its restore has failed meanwhile: repeat the command");
	} else if (it->replaces && restore_is_task_of(vm)) {
		it->stage = RESTORE_RESTORING;
		it->op = vm->task->op;
	} else {
		it->earlier = !it->replaces;
		it->runs = vm && vm_is_up(vm);
		restore_item_restored(c, op, it);
	}
}

static void enter(struct cluster *c, struct operation *op, struct restore_item *it,
		  const Hv__RestoreItem *m)
{
	hv_op_id rival = it->point ? rival_of(c, op, it->uuid) : 0;
	_cleanup_free_ char *busy = hv_xasprintf(
	    "operation %llu is to restore it: cancel that, or use 'hvcluster vm restore'",
	    (unsigned long long)rival);

	if (m->rc)
		restore_item_end(c, op, it, (enum hv_rc)m->rc, m->text);
	else if (rival)
		restore_item_end(c, op, it, HV_BUSY, busy);
	else if (awaits_itself(op->restore, it))
		restore_item_end(c, op, it, HV_BAD_INPUT, "it would wait for itself");
	else if (!it->point)
		enter_without_point(c, op, it);
}

/* Does a repeated command's item take the place of the one in the list? */
static bool supersedes(const Hv__RestoreItem *m, const struct restore_item *old)
{
	if (m->rc)
		return false;
	if (old->stage != RESTORE_OVER)
		return *m->point && old->stage == RESTORE_PLANNED;
	return old->restored ? old->rc || (m->start && !old->runs) : *m->point || !m->replaces;
}

static void add_item(struct cluster *c, struct operation *op, const Hv__RestoreItem *m,
		     uint32_t page, uint32_t task)
{
	struct restore_list *l = op->restore;
	struct restore_item *it = restore_item_find(l, m->uuid);
	uint32_t turn = it ? it->turn : (uint32_t)l->n_items;

	if (it && !supersedes(m, it)) {
		it->start |= m->start && it->stage != RESTORE_OVER;
		restore_item_touch(c, op, it);
		return;
	}
	if (it)
		record_clear(&record_restore_item, it);
	else
		it = record_list_insert(&l->items, &l->n_items, sizeof(*it),
					restore_item_place(l, m->uuid));
	*it = (struct restore_item){.name = hv_xstrdup(m->name),
				    .uuid = hv_xstrdup(m->uuid),
				    .point_wall_ms = m->point_wall_ms,
				    .bytes = m->bytes,
				    .replaces = m->replaces,
				    .as_template = m->as_template,
				    .start = m->start,
				    .ran_here = m->ran_here,
				    .turn = turn,
				    .page = page,
				    .task = task,
				    .wall_ms = c->wall_ms};
	text_set_optional(&it->target, m->target);
	text_set_optional(&it->point, m->point);
	text_set_optional(&it->host, m->host);
	text_set_optional(&it->after, m->after);
	restore_item_touch(c, op, it);
	enter(c, op, it, m);
}

static void add_page(struct cluster *c, struct operation *op, const Hv__BackupRestore *cmd)
{
	struct restore_list *l = op->restore;
	uint32_t page = 0, task = 0;

	while (page < l->n_pages && l->pages[page].tasks)
		page++;
	if (cmd->tasks.len && page == l->n_pages)
		record_list_insert(&l->pages, &l->n_pages, sizeof(*l->pages), page);
	if (cmd->tasks.len)
		l->pages[page].tasks = content_new(cmd->tasks.data, cmd->tasks.len);
	for (size_t i = 0; i < cmd->n_items; i++) {
		add_item(c, op, cmd->items[i], page, task);
		task += *cmd->items[i]->point != '\0';
	}
	restore_release_pages(l);
	l->parallel = cmd->parallel ? cmd->parallel : 1;
	l->bytes_per_s = cmd->bytes_per_s;
	if (*cmd->off)
		text_set_optional(&l->off, cmd->off);
}

/* ---- the operation */

/* A run's name begins with a digest of its command line, and only the latest of each counts. */
static void remember_run(struct backups *b, const struct restore_list *l)
{
	size_t key_len = strcspn(l->run, "-") + 1;
	struct restore_run *run;

	for (size_t i = b->n_restore_runs; i-- > 0;)
		if (strncmp(b->restore_runs[i].name, l->run, key_len) == 0 ||
		    (!i && b->n_restore_runs == RESTORE_RUNS_MAX))
			record_list_remove(b->restore_runs, &b->n_restore_runs, &record_restore_run,
					   &b->restore_runs[i]);
	run = record_list_insert(&b->restore_runs, &b->n_restore_runs, sizeof(*run),
				 b->n_restore_runs);
	*run = (struct restore_run){hv_xstrdup(l->run), l->since_index};
}

static struct operation *begin(struct cluster *c, const char *actor, const Hv__BackupRestore *cmd)
{
	struct operation *op = op_begin(c, &(struct op_spec){.kind = OP_RESTORE}, NULL);

	op->n_restore = 1;
	op->restore = hv_xcalloc(1, sizeof(*op->restore));
	*op->restore = (struct restore_list){
	    .actor = hv_xstrdup(actor),
	    .run = hv_xstrdup(cmd->run),
	    .recovery = cmd->recovery,
	    .since_index =
		cmd->since_index && cmd->since_index < c->index ? cmd->since_index : c->index};
	remember_run(&c->backups, op->restore);
	journal_why(c, SEV_NOTICE, "cluster", "", cmd->recovery ? "recovery" : "restore", "begun",
		    WHY(ADMIN, .subject = actor));
	return op;
}

static struct operation *find(const struct cluster *c, const Hv__BackupRestore *cmd)
{
	for (size_t i = 0; i < c->backups.restores.count; i++) {
		struct operation *op = c->backups.restores.items[i];

		if (cmd->recovery ? op->restore->recovery : strcmp(op->restore->run, cmd->run) == 0)
			return op;
	}
	return NULL;
}

static bool has_room(const struct cluster *c, const struct operation *op,
		     const Hv__BackupRestore *cmd)
{
	size_t pages = cmd->tasks.len > 0, items = op ? op->restore->n_items : 0;

	for (size_t i = 0; i < c->backups.restores.count; i++)
		pages += ((const struct operation *)c->backups.restores.items[i])->restore->n_pages;
	for (size_t i = 0; op && i < cmd->n_items; i++)
		items += !restore_item_find(op->restore, cmd->items[i]->uuid);
	return pages <= RESTORE_PAGES_MAX && items <= HV_MAX_VMS &&
	       (op || (c->backups.restores.count < RESTORES_MAX && op_room(c)));
}

struct answer admin_backup_restore(struct cluster *c, const char *actor,
				   const Hv__BackupRestore *cmd)
{
	struct operation *op = find(c, cmd);

	if (cmd->op && (!op || op->id != cmd->op || op->cancel))
		return answer_no(HV_CANCELLED, SAME_COMMAND " again",
				 "operation %llu was cancelled or has ended meanwhile",
				 (unsigned long long)cmd->op);
	if (op && op->cancel)
		return answer_no(HV_BUSY, "hvcluster op list",
				 "the former restore is still being cancelled");
	if (!has_room(c, op, cmd))
		return answer_no(HV_LIMIT, "hvcluster op list",
				 "too many restores or other operations are in progress");
	if (!op)
		op = begin(c, actor, cmd);
	if (cmd->n_items)
		add_page(c, op, cmd);
	if (cmd->recovery && !cmd->last && !op->restore->complete &&
	    gate_open(c, GATE_RECOVERY_DEADLINE))
		op->restore->page_due_us = c->now_us + RECOVERY_PATIENCE_US;
	else if (cmd->n_items || cmd->last || !cmd->recovery)
		op->restore->page_due_us = cmd->last ? 0 : c->now_us + PAGE_PATIENCE_US;
	op->restore->complete |= !!cmd->last;
	op->restore->steps++;
	op_touch(c, op);
	return answer_ok(op->id);
}

/* A task that is past its last cancellable step goes on to its end. */
struct answer admin_restore_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	op_cancel(c, op);
	for (size_t i = 0; i < op->restore->n_items; i++) {
		const struct restore_item *it = &op->restore->items[i];

		if (it->stage == RESTORE_RESTORING)
			op_cancel(c, op_get(c, it->op));
	}
	return answer_ok(op->id);
}
