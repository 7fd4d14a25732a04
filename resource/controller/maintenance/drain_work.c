/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/drain_work.h"

#include "resource/controller/task/restore.h"
#include "resource/state/level.h"

#define LINES_MAX 64 /* they fit into an answer beside the rest */

/* Takes `line`, which may be NULL. */
static void add(char ***lines, size_t *count, char *line)
{
	if (!line)
		return;
	*lines = hv_xrealloc(*lines, *count + 1, sizeof(**lines));
	(*lines)[(*count)++] = line;
}

static char *task_line(const struct cluster *c, const struct node *n, const struct vm *vm)
{
	const struct vm_task *t = vm->task;
	const struct operation *step = cluster_op(c, t->step_op);
	bool works_here = step && step->node == n->id && !(step->flags & OP_F_READ_ONLY);
	unsigned long long op = t->op;

	if ((vm->node != n->id && !works_here) || (t->flags & TASK_LETS_MOVE))
		return NULL;
	if (vm_fills(vm) && vm->node)
		return hv_xasprintf(
		    "vm %s: it moves when its disks are %s (operation %llu), or stop it", vm->name,
		    WORDED(c, "complete", "whole"), op);
	if (vm_fills(vm) || restore_can_leave(c, vm, n))
		return n->admin == NODE_DRAINING
			   ? hv_xasprintf(
				 "vm %s: its restore is to go on on another host (operation %llu)",
				 vm->name, op)
			   : NULL;
	return hv_xasprintf("vm %s: task '%.120s' cannot move; wait for operation %llu%s", vm->name,
			    t->summary ? t->summary : t->kind, op,
			    !t->rc && (t->flags & STEP_CANCELLABLE) ? ", or cancel it" : "");
}

/* These end or move by themselves, so they matter only when no VM is left. */
static void add_rest(const struct cluster *c, const struct node *n, char ***lines, size_t *count)
{
	for (size_t i = 0; i < n->incoming.count; i++)
		add(lines, count,
		    hv_xasprintf("vm %s: it is still migrating to this host",
				 ((const struct vm *)n->incoming.items[i])->name));
	for (size_t i = 0; i < c->backups.n_runs; i++) {
		const struct backup_run *run = &c->backups.runs[i];

		if (run->step_op && run->node == n->id)
			add(lines, count,
			    hv_xasprintf(
				"backups of %s: step '%s' has yet to stop (operation %llu)",
				run->name, backup_verb_name(run->verb),
				(unsigned long long)run->op));
	}
	if (n->keepers)
		add(lines, count,
		    hv_xasprintf("replicas: the host has yet to close the files of %u",
				 n->keepers));
	if (n->nfs_releases)
		add(lines, count, hv_xstrdup("NFS: the host is releasing a fenced host's locks"));
}

void drain_work_describe(const struct cluster *c, const struct node *n, char ***lines,
			 size_t *count)
{
	size_t most = *count + LINES_MAX;

	for (size_t i = 0; i < c->tasks.count && *count < most; i++)
		add(lines, count, task_line(c, n, c->tasks.items[i]));
	if (n->admin == NODE_DRAINING && !n->owned.count)
		add_rest(c, n, lines, count);
}
