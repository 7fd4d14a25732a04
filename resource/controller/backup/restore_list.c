/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The results of a restore's tasks and starts, and the end of its operation. */
#include "resource/controller/backup/restore_list.h"

#include "base/deadline.h"
#include "base/plural.h"
#include "base/text.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define TRIES_MAX 3	   /* of one VM's task */
#define ENDED_LISTS_MAX 16 /* older operations keep only their result */

struct answer answer_restore_holds(const struct cluster *c, const char *uuid)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf(CMD("hvcluster op show %llu --wait") ", or op cancel",
			 (unsigned long long)restore_holder(c, uuid)->id);

	return answer_no(HV_BUSY, hint, "%s", restore_hold(c, uuid));
}

void restore_item_touch(struct cluster *c, struct operation *op, struct restore_item *it)
{
	it->changed_index = c->index;
	op_touch(c, op);
}

void restore_item_end(struct cluster *c, struct operation *op, struct restore_item *it,
		      enum hv_rc rc, const char *text)
{
	it->stage = RESTORE_OVER;
	it->op = it->retry_us = it->waits = 0;
	it->rc = rc;
	if (text || rc != HV_OK) {
		free(it->text);
		it->text = hv_xstrndup(text && *text ? text : hv_rc_text(rc), HV_TEXT_MAX);
	}
	restore_item_touch(c, op, it);
}

void restore_item_restored(struct cluster *c, struct operation *op, struct restore_item *it)
{
	it->restored = true;
	it->op = it->retry_us = it->waits = 0;
	if (it->as_template)
		it->stage = it->stage == RESTORE_TEMPLATING ? RESTORE_OVER : RESTORE_TEMPLATING;
	else
		it->stage = it->start ? RESTORE_RESTORED : RESTORE_OVER;
	restore_item_touch(c, op, it);
}

void restore_release_pages(struct restore_list *l)
{
	_cleanup_free_ bool *needed = hv_xcalloc(l->n_pages + 1, sizeof(*needed));

	for (size_t i = 0; i < l->n_items; i++) {
		const struct restore_item *it = &l->items[i];

		if (it->point && it->stage <= RESTORE_RESTORING && it->page < l->n_pages)
			needed[it->page] = true;
	}
	for (size_t i = 0; i < l->n_pages; i++)
		if (!needed[i])
			content_unref(steal_ptr(l->pages[i].tasks));
}

/* After a power cut the storages and the target may be back later than the hosts. */
static bool may_pass(const struct restore_list *l, enum hv_rc rc)
{
	return rc == HV_TRY_AGAIN || rc == HV_NODE_LOST || rc == HV_HYPERVISOR_DOWN ||
	       (l->recovery && (rc == HV_IO || rc == HV_TIMEOUT || rc == HV_NOT_FOUND));
}

static void take_result(struct cluster *c, struct operation *op, struct restore_item *it,
			const struct operation *child)
{
	if (it->stage == RESTORE_STARTING) {
		it->runs = child->rc == HV_OK;
		restore_item_end(c, op, it, child->rc, it->runs ? NULL : child->text);
	} else if (child->rc == HV_OK) {
		if (child->text)
			text_set_optional(&it->text, child->text);
		restore_item_restored(c, op, it);
	} else if (it->point && !child->cancel && may_pass(op->restore, child->rc) &&
		   ++it->tries < TRIES_MAX) {
		it->stage = it->restored ? RESTORE_TEMPLATING : RESTORE_PLANNED;
		it->op = 0;
		it->retry_us = c->now_us + it->tries * RESTORE_RETRY_US;
		restore_item_touch(c, op, it);
	} else {
		restore_item_end(c, op, it, child->rc, child->text);
	}
}

static void forget_old_lists(struct cluster *c)
{
	size_t count = 0;

	for (size_t i = c->ended[0].count; i-- > 0;) {
		struct operation *op = c->ended[0].items[i];
		struct restore_list *l = op->restore;

		if (!l || ++count <= ENDED_LISTS_MAX || !l->n_items)
			continue;
		while (l->n_items)
			record_list_remove(l->items, &l->n_items, &record_restore_item,
					   &l->items[l->n_items - 1]);
		op_touch(c, op);
	}
}

/* The backup that has waited would begin at once, and delete the point before a second try. */
static void skip_due_backups(struct cluster *c, const struct restore_list *l,
			     const struct restore_item *it)
{
	struct vm *vm = vm_get(c, it->uuid);

	if (!vm || !restore_item_is_owed(l, it, vm))
		return;
	for (size_t i = 0; i < c->backups.n_jobs; i++) {
		const struct backup_job *job = &c->backups.jobs[i];
		struct backup_record *r = vm->backup.due & backup_job_bit(job)
					      ? backup_record_make(c, vm, job->target)
					      : NULL;

		if (!r || r->outcome == BACKUP_FAILED)
			continue;
		r->outcome = BACKUP_CANCELLED;
		r->codes = codes_at_level(c, CODE_KNOWN);
		text_set(&r->text, "the job has left it out, because it was to be restored");
	}
	vm_set_backup_due(c, vm, 0);
}

static void finish(struct cluster *c, struct operation *op, bool no_list)
{
	struct restore_list *l = op->restore;
	const struct restore_item *first = NULL;
	_cleanup_free_ char *text = NULL;
	size_t failed = 0;
	enum hv_rc rc;

	for (size_t i = 0; i < l->n_items; i++) {
		skip_due_backups(c, l, &l->items[i]);
		failed += l->items[i].rc != HV_OK;
		if (l->items[i].rc && (!first || l->items[i].turn < first->turn))
			first = &l->items[i];
	}
	rc = op->cancel ? HV_CANCELLED
	     : first	? (enum hv_rc)first->rc
	     : no_list	? HV_TIMEOUT
			: HV_OK;
	if (no_list)
		text = hv_xstrdup("the command has ended before it had sent its VMs: repeat it. "
				  "Backup jobs go on");
	else if (first)
		text = hv_xasprintf("%zu of %zu VM%s not restored or not started; %s: %.350s",
				    failed, l->n_items, plural(l->n_items), first->name,
				    first->text ? first->text : "");
	else
		text = hv_xasprintf("%zu VM%s", l->n_items, plural(l->n_items));
	journal(c, rc == HV_OK || op->cancel ? SEV_NOTICE : SEV_WARNING, "cluster", "",
		l->recovery ? "recovery" : "restore",
		op->cancel ? "cancelled"
		: rc	   ? "not done"
			   : "done",
		text);
	restore_release_pages(l);
	op_end(c, op, rc, first || no_list ? text : NULL);
	forget_old_lists(c);
}

/* Before GATE_RECOVERY_DEADLINE a recovery goes on holding the backups. */
static void give_up_pages(struct cluster *c, struct operation *op, bool *ret_no_list)
{
	struct restore_list *l = op->restore;

	l->page_due_us = 0;
	op_touch(c, op);
	if (l->complete || (l->recovery && !gate_open(c, GATE_RECOVERY_DEADLINE)))
		return;
	l->complete = true;
	*ret_no_list = l->recovery && !l->n_items;
	for (size_t i = 0; i < l->n_items; i++)
		if (l->items[i].stage != RESTORE_OVER)
			restore_item_end(
			    c, op, &l->items[i], HV_TIMEOUT,
			    "the command has ended before it had sent all VMs: repeat it");
}

static void settle(struct cluster *c, struct operation *op)
{
	struct restore_list *l = op->restore;
	bool no_list = false;
	uint32_t over = 0;

	if (l->page_due_us && l->page_due_us <= c->now_us)
		give_up_pages(c, op, &no_list);
	for (size_t i = 0; i < l->n_items; i++) {
		struct restore_item *it = &l->items[i];
		const struct operation *child = it->op ? op_get(c, it->op) : NULL;

		if (child && child->state != OP_RUNNING)
			take_result(c, op, it, child);
		if (op->cancel && it->stage == RESTORE_STARTING)
			restore_item_end(c, op, it, HV_CANCELLED, "cancelled; its start goes on");
		else if (op->cancel && !it->op && it->stage != RESTORE_OVER)
			restore_item_end(c, op, it, HV_CANCELLED, NULL);
		over += it->stage == RESTORE_OVER;
	}
	op_progress(c, op, over, (uint32_t)l->n_items);
	if (over == l->n_items && (op->cancel || (l->complete && !l->page_due_us)))
		finish(c, op, no_list);
}

bool restores_settle(struct cluster *c)
{
	bool changed = false;

	for (size_t i = c->backups.restores.count; i-- > 0;) {
		struct operation *op = c->backups.restores.items[i];

		settle(c, op);
		changed |= op->touched;
	}
	return changed;
}

uint64_t restores_deadline_us(const struct cluster *c)
{
	uint64_t first = 0;

	for (size_t i = 0; i < c->backups.restores.count; i++) {
		const struct operation *op = c->backups.restores.items[i];

		first = deadline_sooner(first, op->restore->page_due_us);
	}
	return first;
}
