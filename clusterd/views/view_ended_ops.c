/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The latest operations that have ended, for `op list --all` and the page's list of tasks. */
#include "clusterd/views/view_items.h"

#include "clusterd/grants/sight.h"
#include "proto/message.h"
#include "resource/state/journal.h"

#include <stdlib.h>
#include <string.h>

#define LISTED 20

static int newest_first(const void *left, const void *right)
{
	const struct operation *a = *(const struct operation *const *)left;
	const struct operation *b = *(const struct operation *const *)right;

	if (a->ended_us != b->ended_us)
		return a->ended_us > b->ended_us ? -1 : 1;
	return (a->id < b->id) - (a->id > b->id);
}

/* As among the running ones, "start of web1" stands for the request that it served. */
static bool is_listed(const struct cluster *c, const struct operation *op,
		      const struct operation *const *ended, size_t count)
{
	const struct operation *parent = op->parent ? cluster_op(c, op->parent) : NULL;

	if (op->kind == OP_FENCE_TEST) /* the cluster repeats them every few minutes */
		return op->rc != HV_OK;
	if (op->vm && op->rc == HV_OK && !cluster_vm(c, op->vm)) /* only its UUID is left */
		return false;
	for (size_t i = 0; op->kind == OP_VM_REQUEST && op->rc == HV_OK && i < count; i++)
		if (ended[i]->parent == op->id)
			return false;
	return !op->parent || (parent && parent->kind == OP_VM_REQUEST);
}

/* A task's words end with it, and so does the VM of a failed creation. The journal has both. */
static void describe_task(const struct cluster *c, const struct operation *op, Hv__OpInfo *info)
{
	for (uint64_t id = cluster_journal_next(c); id-- > cluster_journal_first(c);) {
		const struct journal_line *line = cluster_journal(c, id);
		const char *name;

		if (line->at_us != op->ended_us ||
		    (*line->uuid && strcmp(line->uuid, op->vm) != 0) ||
		    strcmp(line->to, op->rc ? "not done" : "done") != 0)
			continue;
		name = journal_subject(line->object).vm;
		if (cluster_vm(c, op->vm) ? strcmp(name, info->vm) != 0 : !*name)
			continue;
		message_set(&info->summary, op->text ? line->from : line->cause);
		message_set(&info->vm, name);
		return;
	}
}

void view_ended_ops(const struct view *v, struct view_budget *b, Hv__StatusResponse *s)
{
	size_t total = cluster_op_count(v->c), count = 0;
	_cleanup_free_ const struct operation **ended =
	    hv_xcalloc(total + 1, sizeof(struct operation *));

	for (size_t i = 0; i < total; i++)
		if (cluster_op_at(v->c, i)->state != OP_RUNNING &&
		    sight_has_op(v, cluster_op_at(v->c, i)))
			ended[count++] = cluster_op_at(v->c, i);
	qsort(ended, count, sizeof(struct operation *), newest_first);
	for (size_t i = 0; i < count && s->n_ended_ops < LISTED; i++) {
		Hv__OpInfo *info;

		if (!is_listed(v->c, ended[i], ended, count))
			continue;
		info = view_op_info(v, ended[i]);
		if (ended[i]->kind == OP_VM_TASK)
			describe_task(v->c, ended[i], info);
		if (!view_add(b, &s->ended_ops, &s->n_ended_ops, info))
			return;
	}
}
