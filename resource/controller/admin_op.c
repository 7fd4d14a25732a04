/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to cancel an operation: op_kind.h says which function answers for which kind. */
#include "resource/controller/admin.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/task/task.h"
#include "resource/state/operation.h"

typedef struct answer cancel_fn(struct cluster *c, const char *actor, struct operation *op);

static struct answer cancel_drain(struct cluster *c, const char *actor, struct operation *op)
{
	drain_cancel(c, node_get(c, op->target), actor);
	return answer_ok(0);
}

static struct answer cancel_shutdown(struct cluster *c, const char *actor, struct operation *op)
{
	if (node_get(c, op->target)->going)
		return answer_going(node_get(c, op->target));
	node_shutdown_cancel(c, node_get(c, op->target), actor);
	return answer_ok(0);
}

static struct answer cancel_roll(struct cluster *c, const char *actor, struct operation *op)
{
	const Hv__RollCancel cancel = HV__ROLL_CANCEL__INIT;

	(void)op;
	return admin_roll_cancel(c, actor, &cancel);
}

/* Its executor is asked to give up. */
static struct answer cancel_job(struct cluster *c, const char *actor, struct operation *op)
{
	(void)actor;
	op_cancel(c, op);
	return answer_ok(op->id);
}

static struct answer refuse_cancel_fence(struct cluster *c, const char *actor, struct operation *op)
{
	(void)c;
	(void)actor;
	(void)op;
	return answer_no(HV_REFUSED, "hvcluster fence confirm HOST",
			 "fencing cannot be cancelled: VMs wait for its proof");
}

static struct answer refuse_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	(void)c;
	(void)actor;
	return answer_no(HV_REFUSED, CMD("hvcluster vm start NAME") ", or vm stop NAME",
			 "a %s cannot be cancelled: give the opposite command",
			 op_kind_name(op->kind));
}

static struct answer refuse_cancel_site(struct cluster *c, const char *actor, struct operation *op)
{
	(void)c;
	(void)actor;
	(void)op;
	return answer_no(HV_REFUSED, "hvcluster startup",
			 "the site's shutdown is called off by a command of its own");
}

static struct answer cancel_remove(struct cluster *c, const char *actor, struct operation *op)
{
	const struct node *n = node_get(c, op->target);
	Hv__NodeResume resume = HV__NODE_RESUME__INIT;

	if (n)
		resume.node = n->name;
	return admin_node_resume(c, actor, &resume);
}

static struct answer refuse_cancel_list(struct cluster *c, const char *actor, struct operation *op)
{
	(void)c;
	(void)actor;
	(void)op;
	return answer_no(HV_REFUSED, "hvcluster host list",
			 "every host must have the same corosync.conf: this is not cancelled");
}

static cancel_fn *const on_cancels[] = {
#define X(kind, name, words, traits, timeout, job, success, states, on_result, on_cancel) on_cancel,
    OP_KIND_LIST(X)
#undef X
};

bool admin_op_cancellable(const struct cluster *c, const struct operation *op)
{
	cancel_fn *cancel = on_cancels[op->kind];

	if (op->state != OP_RUNNING || op->cancel)
		return false;
	if (cancel == admin_task_cancel) {
		const struct vm *vm = cluster_vm(c, op->vm);

		return vm && vm->task && !vm->task->rc && (vm->task->flags & STEP_CANCELLABLE);
	}
	return cancel != refuse_cancel && cancel != refuse_cancel_fence &&
	       cancel != refuse_cancel_list;
}

struct answer admin_op_cancel(struct cluster *c, const char *actor, const Hv__OpCancel *cmd)
{
	struct operation *op = op_get(c, cmd->op);

	if (!op)
		return answer_no(HV_NOT_FOUND, "hvcluster status",
				 "there is no operation %llu, or it ended long ago",
				 (unsigned long long)cmd->op);
	if (op->state != OP_RUNNING)
		return answer_no(HV_REFUSED, NULL, "operation %llu has ended already",
				 (unsigned long long)cmd->op);
	return on_cancels[op->kind](c, actor, op);
}
