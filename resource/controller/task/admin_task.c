/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to begin and to cancel a VM task. */
#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/task/clone.h"
#include "resource/controller/task/fill.h"
#include "resource/controller/task/task.h"
#include "resource/controller/task/trash.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

/* `needs`: TASK_* of the kind. */
static struct answer check_vm(const struct cluster *c, const char *name, uint64_t effects,
			      uint32_t needs)
{
	const struct vm *vm = cluster_vm_by_name(c, name);
	const struct operation *req = vm ? cluster_op(c, vm->request) : NULL;
	_cleanup_free_ char *explain = hv_xasprintf("hvcluster vm explain %s", name);
	_cleanup_free_ char *start = hv_xasprintf("hvcluster vm start %s --wait", name);
	_cleanup_free_ char *stop = hv_xasprintf("hvcluster vm stop %s --wait", name);
	struct answer a = conflicts_check_vm(c, vm, effects, CONFLICTS_HOLD);

	if (!vm)
		return answer_no_vm(name);
	if (a.rc != HV_OK)
		return a;
	if (vm->node && vm->state != VM_RUNNING && vm->state != VM_PAUSED)
		return answer_no(HV_BUSY, explain, "VM " SUBJECT " is %s", name,
				 vm_state_name(vm->state));
	if (vm->op || vm->removing || (req && vm->node))
		return answer_no(HV_BUSY, explain, "VM " SUBJECT " is busy with another request",
				 name);
	if (vm->node && !node_reachable(cluster_node(c, vm->node)))
		return answer_no(HV_TRY_AGAIN, explain,
				 "%s, where VM " SUBJECT " runs, does not answer now",
				 node_name(c, vm->node), name);
	if ((needs & TASK_NEEDS_STOPPED) && vm->state != VM_STOPPED)
		return answer_no(HV_REFUSED, stop, "VM " SUBJECT " is %s, not stopped", name,
				 vm_state_name(vm->state));
	if ((needs & TASK_NEEDS_RUNNING) && !vm->node)
		return answer_no(HV_REFUSED, start, "VM " SUBJECT " is %s, not running", name,
				 vm_state_name(vm->state));
	return conflicts_check_vm(c, vm, effects, CONFLICTS_DISKS);
}

static struct answer check_late(const struct cluster *c, const Hv__VmTask *cmd)
{
	struct answer a = conflicts_check_vm(c, cluster_vm_by_name(c, cmd->name),
					     effects_of_task(cmd), CONFLICTS_LATE);

	if (a.rc != HV_OK)
		return a;
	return conflicts_check_vm(c, cluster_vm_by_name(c, cmd->other), effects_on_original(c, cmd),
				  CONFLICTS_LATE);
}

static struct answer check_claims(const struct cluster *c, const Hv__VmTask *cmd)
{
	for (size_t i = 0; i < c->tasks.count; i++) {
		const struct vm *vm = c->tasks.items[i];

		for (size_t k = 0; k < vm->task->n_claims; k++)
			for (size_t n = 0; n < cmd->n_claims; n++)
				if (strcmp(vm->task->claims[k], cmd->claims[n]) == 0)
					return answer_no(HV_BUSY, "hvcluster status",
							 "a task of VM " SUBJECT " uses %s",
							 vm->name, cmd->claims[n]);
	}
	return answer_ok(0);
}

static bool task_room(const struct cluster *c)
{
	return c->tasks.count < TASKS_MAX && op_room(c);
}

/* A fill lasts for hours, so fills leave a quarter of the table to the tasks that starts wait for. */
static bool has_room_for(const struct cluster *c, const struct task_kind *kind,
			 const Hv__VmTask *cmd, const void *data)
{
	const struct vm *vm = cluster_vm_by_name(c, cmd->name);

	if (vm && vm_fills(vm) && kind->supersedes_fill)
		return op_room(c);
	if ((kind == &task_restore || kind == &task_replace) && gate_open(c, GATE_REPLACE) &&
	    data && ((const Hv__VmFiles *)data)->instant &&
	    c->tasks.count >= TASKS_MAX - TASKS_MAX / 4)
		return false;
	return task_room(c);
}

static struct answer admit(const struct cluster *c, const struct task_kind *kind,
			   const Hv__VmTask *cmd)
{
	_cleanup_task_data_ void *data =
	    kind->data ? protobuf_c_message_unpack(kind->data, NULL, cmd->data.len, cmd->data.data)
		       : NULL;
	bool creates = kind->flags & TASK_CREATES;
	struct answer a;

	if ((kind->data && !data) || creates != (cmd->create != NULL) ||
	    (!creates && *cmd->other && strcmp(cmd->name, cmd->other) == 0))
		return answer_no(HV_BAD_INPUT, NULL,
				 "the request for task " SUBJECT " is malformed", kind->name);
	if (*cmd->node && !cluster_node_by_name(c, cmd->node))
		return answer_no_node(cmd->node);
	if (!has_room_for(c, kind, cmd, data))
		return answer_no(HV_LIMIT, "hvcluster status", "too many tasks are in progress");
	a = creates ? answer_ok(0) : check_vm(c, cmd->name, effects_of_task(cmd), kind->flags);
	if (a.rc == HV_OK && *cmd->other)
		a = check_vm(c, cmd->other, effects_on_original(c, cmd),
			     clone_shares(c, cmd) ? 0 : TASK_NEEDS_STOPPED);
	if (a.rc == HV_OK)
		a = check_claims(c, cmd);
	if (a.rc == HV_OK && kind->admit)
		a = kind->admit(c, creates ? NULL : cluster_vm_by_name(c, cmd->name), cmd, data);
	return a.rc == HV_OK ? check_late(c, cmd) : a;
}

struct answer task_would_begin(const struct cluster *c, Hv__VmTask *task)
{
	const Hv__Command cmd = {.body_case = HV__COMMAND__BODY_VM_TASK, .vm_task = task};
	struct answer a = conflicts_check(c, &cmd, CONFLICTS_ALL);

	return a.rc == HV_OK ? admit(c, task_kind_find(task->kind), task) : a;
}

static struct vm_task *task_new(struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd)
{
	struct vm_task *t = hv_xcalloc(1, sizeof(*t));
	const struct node *named = node_find_name(c, cmd->node);
	struct vm *other = vm_find_name(c, cmd->other);

	t->kind = hv_xstrdup(cmd->kind);
	t->step = hv_xstrdup("");
	t->summary = hv_xstrdup(*cmd->summary ? cmd->summary : cmd->kind);
	t->data = cmd->data.len ? content_new(cmd->data.data, cmd->data.len) : NULL;
	t->op = op_begin(c, &(struct op_spec){.kind = OP_VM_TASK, .vm = vm}, NULL)->id;
	t->named = named ? named->id : 0;
	t->live = vm->node;
	t->epoch = vm->epoch;
	t->provisional = cmd->create;
	t->trashes = task_trashes(c, cmd);
	t->claims = cmd->n_claims ? hv_xcalloc(cmd->n_claims, sizeof(char *)) : NULL;
	for (; t->n_claims < cmd->n_claims; t->n_claims++)
		t->claims[t->n_claims] = hv_xstrdup(cmd->claims[t->n_claims]);
	t->other = other ? hv_xstrdup(other->uuid) : NULL;
	t->shares_other = clone_shares(c, cmd);
	if (other && !t->shares_other) {
		other->held_by_task = t->op;
		vm_hold_changed(c, other);
	}
	return t;
}

static hv_op_id task_begin(struct cluster *c, struct vm *vm, const Hv__VmTask *cmd, struct why why)
{
	const struct task_kind *kind = task_kind_find(cmd->kind);
	struct vm_task *fill = vm->task;
	hv_op_id op;

	if (fill)
		set_remove(&c->tasks, vm);
	vm->task = task_new(c, vm, cmd);
	vm->n_task = 1;
	set_add(&c->tasks, vm);
	op = vm->task->op;
	journal_why(c, SEV_NOTICE, "vm", vm->name, "task", vm->task->summary, why);
	task_enter(c, vm,
		   kind->begin ? kind->begin(c, vm, kind->steps[0].name) : kind->steps[0].name);
	if (fill)
		fill_supersede(c, vm, fill);
	return op;
}

struct answer admin_vm_task(struct cluster *c, const char *actor, const Hv__VmTask *cmd)
{
	const struct task_kind *kind = task_kind_find(cmd->kind);
	struct answer a;
	struct vm *vm;

	if (!kind)
		return answer_no(HV_BAD_INPUT, "hvcluster upgrade", "there is no task " SUBJECT,
				 cmd->kind);
	a = admit(c, kind, cmd);
	if (a.rc == HV_OK && cmd->create)
		a = admin_vm_insert(c, actor, cmd->create, !cmd->new_uuid);
	if (a.rc != HV_OK)
		return a;
	vm = vm_find_name(c, cmd->create ? cmd->create->name : cmd->name);
	if (cmd->create)
		task_set_intent(c, vm, INTENT_STOPPED);
	replica_task_begun(c, vm, cmd);
	a.op = task_begin(c, vm, cmd, WHY(ADMIN, .subject = actor));
	return a;
}

bool task_may_precede_start(const struct vm *vm)
{
	return !vm->gone && vm->state == VM_PENDING && !vm->task && vm->intent == INTENT_STARTED &&
	       !vm->retry_us && !vm->n_sought && !vm_start_held(vm);
}

bool task_begin_unasked(struct cluster *c, struct vm *vm, Hv__VmTask *cmd)
{
	struct answer a = task_would_begin(c, cmd);

	free(a.text);
	answer_drop_hint(&a);
	if (a.rc == HV_OK)
		task_begin(c, vm, cmd, why_same(&vm->reason));
	return a.rc == HV_OK;
}

static void begin_comparison(struct cluster *c, struct vm *vm)
{
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;
	Hv__VmTask cmd = HV__VM_TASK__INIT;

	d.action = HV__SNAPSHOT_ACTION__SNAPSHOT_COMPARE;
	cmd.kind = (char *)task_snapshot.name;
	cmd.summary = (char *)"compare the snapshots with their files";
	cmd.data = message_pack(&d.base);
	task_begin(c, vm, &cmd, why_same(&vm->reason));
	free(cmd.data.data);
}

void task_compare_if_due(struct cluster *c, struct vm *vm)
{
	if (!vm->compare_snapshots || !task_may_precede_start(vm))
		return;
	if (task_room(c))
		begin_comparison(c, vm);
	else
		vm_set_retry(c, vm, c->now_us + HV_US_PER_S);
}

void task_compare_for_backup(struct cluster *c, struct vm *vm)
{
	if (vm->compare_snapshots && gate_open(c, GATE_COMPARE_FOR_BACKUP) && !vm->find_overlays &&
	    !vm->n_overlays && vm->state == VM_STOPPED && vm->intent == INTENT_STOPPED &&
	    vm->managed && !vm->lock && !vm->task && !vm->op && !vm->request && !vm->gone &&
	    !vm->removing && !vm->n_sought && c->arm == ARMED && task_room(c))
		begin_comparison(c, vm);
}

void task_overrule(struct cluster *c, struct vm *vm, enum vm_intent intent)
{
	const struct task_kind *kind = vm->task ? task_kind_find(vm->task->kind) : NULL;
	bool runs_anyway =
	    intent == INTENT_STARTED && vm->intent == intent && vm->state == VM_RUNNING;
	bool restores = kind == &task_replace || kind == &task_restore;

	if (!kind || runs_anyway || !(restores || (kind->flags & TASK_CREATES)) ||
	    !gate_open(c, restores ? GATE_REPLACE : GATE_NEW_VM_STOP))
		return;
	vm->task->flags |= TASK_OVERRULED;
	vm_touch(c, vm);
}

struct answer admin_task_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	struct vm *vm = vm_get(c, op->vm);
	const struct vm_task *t = vm->task;
	_cleanup_free_ char *hint =
	    hv_xasprintf("hvcluster op show %llu --wait", (unsigned long long)t->op);

	if (vm_fills(vm))
		return answer_held(vm);
	if (t->rc || !(t->flags & STEP_CANCELLABLE))
		return answer_no(HV_REFUSED, hint,
				 "task " SUBJECT " of VM " SUBJECT
				 " cannot be cancelled at step %s",
				 t->summary, vm->name, t->step);
	journal_why(c, SEV_NOTICE, "vm", vm->name, t->kind, "cancelling",
		    WHY(ADMIN, .subject = actor));
	op_cancel(c, op_get(c, t->op));
	return answer_ok(t->op);
}
