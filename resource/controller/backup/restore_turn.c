/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which VM of a restore's list has the next turn, and what it needs. */
#include "base/deadline.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/placement/rule.h"

const char *restore_hindrance(const struct cluster *c, const struct operation *op)
{
	if (op->cancel)
		return "it is being cancelled";
	if (!op->restore->complete || op->restore->page_due_us)
		return "its command has not sent the whole list of VMs";
	return storage_drain_hindrance(c);
}

/* A recovery also has VMs that did not run, so the rules alone decide about those that need them. */
static bool lets_start(const struct restore_list *l, const struct restore_item *first,
		       const struct vm *vm)
{
	return first->runs || (first->restored && (l->recovery || vm_is_up(vm)));
}

/* The start order of the rules is not enough: it would take a VM that runs on its bad disks for ready. */
static enum restore_need need_to_start(const struct restore_list *l, const struct vm *vm,
				       const struct restore_item **ret_other)
{
	enum restore_need need = RESTORE_NEEDS_START;

	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		const struct restore_item *first =
		    r->n_vms == 2 && rule_dependent(r, r->members[1]) == vm
			? restore_item_find(l, r->members[1]->uuid)
			: NULL;

		if (first && first->stage != RESTORE_OVER) {
			need = RESTORE_WAITS;
		} else if (first && !lets_start(l, first, r->members[1])) {
			*ret_other = first;
			return RESTORE_LACKS_OTHER;
		}
	}
	return need;
}

enum restore_need restore_need_of(const struct cluster *c, const struct restore_list *l,
				  const struct restore_item *it,
				  const struct restore_item **ret_other)
{
	const struct restore_item *base = it->after ? restore_item_find(l, it->after) : NULL;
	const struct vm *vm = cluster_vm(c, it->uuid);
	bool planned = it->stage == RESTORE_PLANNED;

	if (it->op || it->stage == RESTORE_OVER)
		return RESTORE_WAITS;
	if (planned && vm && vm->restored_index > l->since_index)
		return RESTORE_WAS_DONE;
	/* Its storage has come back, with newer data. A start that is under way will tell. */
	if (planned && vm && l->recovery && (vm->node || vm->downtime.number))
		return vm_is_up(vm) || vm->downtime.number ? RESTORE_WAS_DONE : RESTORE_WAITS;
	if (!vm && (it->replaces || !planned))
		return RESTORE_LACKS_VM;
	if (base && base->stage < RESTORE_RESTORED)
		return RESTORE_WAITS;
	if (base && base->rc && (!base->restored || base->as_template)) {
		*ret_other = base;
		return RESTORE_LACKS_OTHER;
	}
	if (planned || it->stage == RESTORE_TEMPLATING)
		return RESTORE_NEEDS_TASK;
	if (vm->intent == INTENT_STOPPED && vm->stopped_by && vm->stopped_wall_ms > it->wall_ms)
		return RESTORE_WAS_STOPPED;
	return need_to_start(l, vm, ret_other);
}

/* A quarter of the table is left to the tasks that starts wait for. */
static bool has_free_place(const struct cluster *c, const struct restore_list *l)
{
	uint32_t count = 0;

	for (size_t i = 0; i < l->n_items; i++)
		count += l->items[i].stage == RESTORE_RESTORING;
	return count < l->parallel && c->tasks.count < TASKS_MAX - TASKS_MAX / 4;
}

const struct restore_item *restore_next(const struct cluster *c, const struct operation *op,
					uint64_t now_us, uint64_t *due_us)
{
	const struct restore_list *l = op->restore;
	const struct restore_item *next = NULL, *other;
	bool has_place = has_free_place(c, l);

	if (restore_hindrance(c, op))
		return NULL;
	for (size_t i = 0; i < l->n_items; i++) {
		const struct restore_item *it = &l->items[i];

		if (it->stage == RESTORE_OVER || (it->stage == RESTORE_PLANNED && !has_place) ||
		    (next && next->turn < it->turn))
			continue;
		if (it->retry_us > now_us)
			*due_us = deadline_sooner(*due_us, it->retry_us);
		else if (restore_need_of(c, l, it, &other) != RESTORE_WAITS)
			next = it;
	}
	return next;
}
