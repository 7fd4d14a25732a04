/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VM tasks in `vm show` and `status`. */
#include "clusterd/requests/view_items.h"
#include "proto/message.h"

#define WARNINGS_MAX 16

Hv__TaskInfo *view_task_info(const struct view *v, const struct vm_task *t)
{
	Hv__TaskInfo *info = hv_xcalloc(1, sizeof(*info));

	hv__task_info__init(info);
	info->kind = view_str(t->kind);
	info->step = view_str(t->step);
	info->node = view_str(view_node_name(v, t->step_op ? t->node : 0));
	info->op = t->op;
	info->summary = view_str(t->summary);
	info->undoing = t->rc != HV_OK;
	info->permille = view_op_permille(v, cluster_op(v->c, t->op));
	return info;
}

/* NULL: the task gets on. */
static char *warning_of(const struct view *v, const struct vm *vm)
{
	const struct vm_task *t = vm->task;
	const struct node *n = cluster_node(v->c, t->node);
	bool silent = t->step_op && n && (n->state != NODE_ONLINE || !n->hypervisor_ok);

	if (!n || (!silent && t->repeats < 2))
		return NULL;
	return hv_xasprintf("VM %s is %s, and its task '%s' is stuck at step %s on %s: %s. The "
			    "step is repeated until that is repaired; "
			    "as a last resort, 'hvcluster fence node %s' powers that host off",
			    vm->name, vm_state_name(vm->state), t->summary, t->step, n->name,
			    silent ? "the host or its libvirt does not answer" : t->last_error,
			    n->name);
}

void view_task_warnings(const struct view *v, Hv__StatusResponse *s)
{
	for (size_t i = 0; i < cluster_op_count(v->c); i++) {
		const struct operation *op = cluster_op_at(v->c, i);
		_cleanup_free_ char *text = NULL;

		if (op->kind != OP_VM_TASK || op->state != OP_RUNNING)
			continue;
		s->tasks++;
		text = warning_of(v, cluster_vm(v->c, op->vm));
		if (text && s->tasks_stuck++ < WARNINGS_MAX)
			MESSAGE_APPEND(s, warnings, steal_ptr(text));
	}
}
