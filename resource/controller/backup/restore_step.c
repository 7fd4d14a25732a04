/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out the step that the coordinator has proposed for one VM of a restore. */
#include "base/text.h"
#include "proto/restore_remarks.h"
#include "resource/controller/admin.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/task/task_kind.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/rule.h"
#include "resource/state/operation.h"

#define WAITS_MAX 64 /* their pauses add up to ten minutes */

static bool is_task_of(const struct cluster *c, const struct restore_item *it,
		       const Hv__VmTask *task)
{
	const struct task_kind *kind = it->restored   ? &task_template
				       : it->replaces ? &task_replace
						      : &task_restore;

	if (task_kind_find(task->kind) != kind)
		return false;
	return task->create ? strcmp(task->create->uuid, it->uuid) == 0
			    : cluster_vm_by_name(c, task->name) == cluster_vm(c, it->uuid);
}

static struct answer begin_task(struct cluster *c, const struct restore_list *l,
				struct restore_item *it, Hv__VmTask *task)
{
	const Hv__Command cmd = {.actor = l->actor,
				 .grantee = (char *)"",
				 .body_case = HV__COMMAND__BODY_VM_TASK,
				 .vm_task = task};
	const struct node *host = it->host ? cluster_node_by_name(c, it->host) : NULL;
	struct answer a;

	if (!is_task_of(c, it, task))
		return answer_no(HV_REFUSED, NULL, "it was renamed after the plan was made");
	a = admin_carry_out(c, &cmd);
	if (a.rc != HV_OK || it->restored)
		return a;
	it->stage = RESTORE_RESTORING;
	it->wall_ms = c->wall_ms;
	if (host)
		restore_name_writer(c, vm_get(c, it->uuid), host->id);
	return a;
}

static struct answer begin_start(struct cluster *c, const struct restore_list *l,
				 struct restore_item *it)
{
	const struct node *host = it->host ? cluster_node_by_name(c, it->host) : NULL;
	struct vm *vm = vm_get(c, it->uuid);
	Hv__VmStart start = {.name = vm->name, .node = (char *)""};
	const Hv__Command cmd = {.actor = l->actor,
				 .grantee = (char *)"",
				 .body_case = HV__COMMAND__BODY_VM_START,
				 .vm_start = &start};
	struct answer a = admin_carry_out(c, &cmd);

	if (a.rc != HV_OK)
		return a;
	it->stage = RESTORE_STARTING;
	if (host && !vm->node)
		vm_prefer(c, vm, host->id);
	return a;
}

/* The restore itself makes a VM stop and start, when it replaces one that this VM depends on. */
static void refuse(struct cluster *c, struct operation *op, struct restore_item *it, enum hv_rc rc,
		   const char *text, bool passing)
{
	if (!(passing || rc == HV_BUSY || rc == HV_TRY_AGAIN) || ++it->waits >= WAITS_MAX) {
		restore_item_end(c, op, it, rc, text);
		return;
	}
	it->retry_us = c->now_us + backoff_us(HV_US_PER_S, RESTORE_RETRY_US, it->waits);
	text_set_optional(&it->text, text);
}

static void begin(struct cluster *c, struct operation *op, struct restore_item *it,
		  const Hv__RestoreStep *step)
{
	struct answer a;

	if (*step->warning)
		text_set_optional(&it->warning, step->warning);
	if (!step->task && !step->start) {
		if (step->rc == HV_OK)
			it->start = false;
		refuse(c, op, it, (enum hv_rc)step->rc, step->text, step->passing);
		return;
	}
	a = step->task ? begin_task(c, op->restore, it, step->task)
		       : begin_start(c, op->restore, it);
	if (a.rc == HV_OK) {
		it->op = a.op;
		it->retry_us = it->waits = 0;
		op_get(c, a.op)->parent = op->id;
		op_touch(c, op_get(c, a.op)); /* a start may have been asked for already */
	} else {
		refuse(c, op, it, a.rc, a.text, false);
	}
	free(a.text);
	answer_drop_hint(&a);
}

/* Whoever has restored or started the VM in another way has also decided whether it runs. */
static void pass(struct cluster *c, struct operation *op, struct restore_item *it,
		 const struct vm *vm)
{
	if (!vm->restore_run || strcmp(vm->restore_run, op->restore->run) != 0) {
		it->start = it->as_template = false;
		text_set_optional(&it->text,
				  vm->restored_index > op->restore->since_index
				      ? REMARK_RESTORED_SINCE
				      : "it is left as it is, because it has run since the plan");
	}
	it->earlier = true;
	it->runs = vm_is_up(vm);
	restore_item_restored(c, op, it);
}

static void take_turn(struct cluster *c, struct operation *op, struct restore_item *it,
		      const Hv__RestoreStep *step)
{
	const struct vm *vm = vm_get(c, it->uuid);
	const struct restore_item *other = NULL;
	_cleanup_free_ char *text = NULL;

	switch (restore_need_of(c, op->restore, it, &other)) {
	case RESTORE_WAITS:
		break;
	case RESTORE_NEEDS_TASK:
		if (!step->start && (step->task || step->rc))
			begin(c, op, it, step);
		break;
	case RESTORE_NEEDS_START:
		if (!step->task && (step->start || step->rc || *step->text))
			begin(c, op, it, step);
		break;
	case RESTORE_WAS_DONE:
		pass(c, op, it, vm);
		break;
	case RESTORE_WAS_STOPPED:
		text = hv_xasprintf("%s has stopped it since", vm->stopped_by);
		it->start = false;
		restore_item_end(c, op, it, HV_OK, text);
		break;
	case RESTORE_LACKS_VM:
		restore_item_end(c, op, it, HV_NOT_FOUND, "it was removed meanwhile");
		break;
	case RESTORE_LACKS_OTHER:
		text =
		    hv_xasprintf("it depends on VM %s, which was not %s", other->name,
				 other->restored && !other->as_template ? "started" : "restored");
		restore_item_end(c, op, it, HV_HELD, text);
		break;
	}
}

struct answer admin_restore_step(struct cluster *c, const char *actor, const Hv__RestoreStep *cmd)
{
	struct operation *op = op_get(c, cmd->op);
	struct restore_item *it =
	    op && op->restore ? restore_item_find(op->restore, cmd->uuid) : NULL;

	if (!it || op->state != OP_RUNNING || op->restore->steps != cmd->steps ||
	    restore_hindrance(c, op))
		return answer_no(HV_TRY_AGAIN, NULL, "the restore has changed since the plan");
	op->restore->steps++;
	restore_item_touch(c, op, it);
	if (it->waits)
		text_set_optional(&it->text, NULL);
	take_turn(c, op, it, cmd);
	return answer_ok(0);
}
