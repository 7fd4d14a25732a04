/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/task.h"

#include "resource/controller/access/quota.h"
#include "resource/controller/network/network.h"
#include "resource/controller/task/fill.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/task/trash.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define RETRY_US (5 * HV_US_PER_S)

const struct task_step *task_step_of(const struct vm *vm)
{
	return task_step_find(task_kind_find(vm->task->kind), vm->task->step);
}

/* A history that begins in the middle of a task lacks its data: `replay` follows the table. */
static bool has_data(const struct vm_task *t)
{
	return !t->data || !t->data->missing;
}

static void set_text(struct vm_task *t, uint32_t codes, const char *text)
{
	if (t->rc)
		return;
	free(t->text);
	t->text = hv_xstrndup(text, HV_TEXT_MAX);
	t->codes = codes;
}

/* `error` NULL: the task has got on. */
static void count_repeat(struct vm_task *t, const char *error)
{
	t->repeats = error ? t->repeats + 1 : 0;
	free(t->last_error);
	t->last_error = error ? hv_xstrndup(*error ? error : "no answer", HV_TEXT_MAX) : NULL;
}

static void release_vm(struct cluster *c, struct vm *vm, const struct vm_task *t)
{
	if (!vm->node)
		vm->defined_epoch = vm->epoch;
	if (t->paused && vm->state == VM_PAUSED && vm->reason.code == REASON_TASK)
		vm->arriving = true;
	if (vm->reason.code == REASON_TASK)
		vm_reason(c, vm, WHY(TASK_ENDED, .text = t->summary));
	if (t->rc && t->provisional) {
		request_end(c, vm, t->rc, t->text);
		vm->removing = true;
		task_set_intent(c, vm, INTENT_STOPPED);
	}
	vm_hold_changed(c, vm);
}

static void end(struct cluster *c, struct vm *vm)
{
	struct vm_task *t = vm->task;
	struct vm *other = vm_get(c, t->other);

	trash_end_answer(c, vm);
	nic_undo_if_failed(c, vm);
	journal(c, t->rc ? SEV_WARNING : SEV_NOTICE, "vm", vm->name, t->kind,
		t->rc ? "not done" : "done", t->text ? t->text : t->summary);
	op_note(c, op_get(c, t->op), t->codes);
	op_end(c, op_get(c, t->op), t->rc, t->text);
	set_remove(&c->tasks, vm);
	vm->task = NULL;
	vm->n_task = 0;
	release_vm(c, vm, t);
	if (other && !t->shares_other) {
		other->held_by_task = 0;
		vm_hold_changed(c, other);
	}
	record_clear(&record_vm_task, t);
	free(t);
}

static void ask_for_start(struct cluster *c, struct vm *vm)
{
	vm->task->epoch = vm->epoch;
	if (task_start_called_off(vm))
		return;
	vm_forget_failures(c, vm);
	task_set_intent(c, vm, INTENT_STARTED);
	if (vm->state == VM_BLOCKED || vm->state == VM_FAILED)
		vm_move(c, vm, VM_PENDING, vm_held_why(vm));
}

void task_enter(struct cluster *c, struct vm *vm, const char *step)
{
	struct vm_task *t = vm->task;
	const struct task_kind *kind = task_kind_find(t->kind);
	const struct task_step *row = step ? task_step_find(kind, step) : NULL;

	hv_assert(!t->step_op);
	if (!row) {
		if (step && strcmp(step, TASK_END) != 0)
			task_fail(vm, HV_INTERNAL,
				  "a step has named a successor that does not exist");
		step = fill_go_on(c, vm);
		if (step)
			task_enter(c, vm, step);
		else
			end(c, vm);
		return;
	}
	free(t->step);
	t->step = hv_xstrdup(row->name);
	t->flags = kind->flags | row->flags | (t->flags & (TASK_SUPERSEDES_FILL | TASK_OVERRULED));
	t->visited = 0;
	if (row->flags & (STEP_SHUT_DOWN | STEP_DESTROY | STEP_START))
		t->live = t->recovering = false;
	if (row->flags & STEP_START)
		ask_for_start(c, vm);
	vm_hold_changed(c, vm);
}

void task_step_ended(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *text,
		     const char *next)
{
	task_step_ended_with(c, vm, rc, 0, text, next);
}

void task_step_ended_with(struct cluster *c, struct vm *vm, enum hv_rc rc, uint32_t codes,
			  const char *text, const char *next)
{
	struct vm_task *t = vm->task;
	const struct task_kind *kind = task_kind_find(t->kind);
	const struct task_step *row = task_step_of(vm);

	if (!next)
		next = rc == HV_OK ? row->next : row->on_error;
	if (rc != HV_OK && !row->optional && (!next || !task_at(vm, next) || rc == HV_CANCELLED))
		task_fail(vm, rc, text);
	else if (rc == HV_OK && *text)
		set_text(t, codes_at_level(c, codes), text);
	if (kind->result && has_data(t))
		next = kind->result(c, vm, rc, next);
	t->retry_us = rc != HV_OK && next && task_at(vm, next) ? c->now_us + RETRY_US : 0;
	t->begun = true;
	if (vm_fills(vm) && t->retry_us && !t->repeats)
		journal(c, SEV_WARNING, "vm", vm->name, t->kind, "interrupted", text);
	count_repeat(t, t->retry_us ? text : NULL);
	task_enter(c, vm, next);
}

void task_interrupted(struct cluster *c, struct vm *vm)
{
	struct vm_task *t = vm->task;
	const struct task_kind *kind = task_kind_find(t->kind);
	const struct task_step *row = task_step_of(vm);
	const char *next = row->on_interrupt ? row->on_interrupt : row->name;

	if (t->host_lost || !vm_fills(vm))
		journal(c, SEV_WARNING, "vm", vm->name, t->kind, "interrupted",
			t->host_lost ? "the step's host is off" : "the VM has ended");
	t->recovering |= t->live;
	t->live = t->host_lost = t->paused = false;
	t->retry_us = 0;
	if (kind->interrupted && has_data(t))
		next = kind->interrupted(c, vm, next);
	task_enter(c, vm, next);
}

/* ---- results */

/* A call that has not returned may still take effect. */
static bool is_uncertain(const Hv__OpResult *res)
{
	return res->observed == HV__OBSERVED__OBSERVED_UNKNOWN &&
	       (res->rc == HV_TIMEOUT || res->rc == HV_HYPERVISOR_DOWN || res->rc == HV_LIMIT);
}

static void take_observation(struct cluster *c, const struct vm *vm, const Hv__OpResult *res)
{
	Hv__DomainSeen domain = {.uuid = vm->uuid, .observed = res->observed, .cause = res->cause};
	const Hv__VmObserved seen = {.node = res->node, .domain = &domain};

	if (vm->node == res->node && res->observed != HV__OBSERVED__OBSERVED_UNKNOWN)
		vm_observed(c, &seen);
}

/* Returns the successor that the step has named, or NULL. */
static const char *take_changes(struct cluster *c, struct vm *vm, const Hv__StepResult *r)
{
	if (!r)
		return NULL;
	if (r->definition)
		task_set_definition(c, vm, r->definition);
	if (r->definition && r->awaits_start && vm->node && gate_open(c, GATE_AWAITS_START))
		vm->awaits_start = true;
	trash_take_remark(c, vm, r->trash);
	if (r->data.len) {
		content_unref(vm->task->data);
		vm->task->data = content_new(r->data.data, r->data.len);
	}
	return *r->next ? r->next : NULL;
}

static void host_checked(struct cluster *c, struct vm *vm, const Hv__OpResult *res)
{
	_cleanup_free_ char *text = hv_xasprintf("on %s: %s", node_name(c, res->node), res->text);
	const char *next = take_changes(c, vm, res->step);

	if (res->rc != HV_OK && !is_uncertain(res))
		task_step_ended(c, vm, res->rc, text, next);
}

static void end_step(struct cluster *c, struct vm *vm, const Hv__OpResult *res)
{
	const char *next = take_changes(c, vm, res->step);
	_cleanup_free_ char *excess = quota_step_done(c, vm, res->step);

	if (excess)
		task_step_ended(c, vm, HV_LIMIT, excess, NULL);
	else
		task_step_ended_with(c, vm, res->rc, result_codes(res), res->text, next);
}

void task_step_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	struct vm *vm = vm_get(c, op->vm);
	struct vm_task *t = vm->task;

	if (is_uncertain(res) && !(op->flags & OP_F_READ_ONLY)) {
		if (!op->deadline_us)
			op->deadline_us =
			    c->now_us + backoff_us(RETRY_US / 16, RETRY_US, op->attempt);
		count_repeat(t, res->text);
		vm_touch(c, vm);
		op_touch(c, op);
		return;
	}
	op_end(c, op, res->rc, res->text);
	t->step_op = 0;
	if (op->flags & OP_F_READ_ONLY) {
		host_checked(c, vm, res);
		return;
	}
	take_observation(c, vm, res);
	if (vm_fills(vm))
		vm_hold_changed(c, vm);
	/* The step of a fill or a restore has given way. */
	if ((t->flags & STEP_AFTER_FILL) ||
	    (op->cancel && res->rc != HV_OK &&
	     (vm_fills(vm) || (restore_is_movable(c, vm) && !op_get(c, t->op)->cancel)))) {
		task_enter(c, vm, t->step);
		return;
	}
	/* A later pause is somebody else's, and stays. */
	if (res->observed == HV__OBSERVED__OBSERVED_RUNNING && !(t->flags & STEP_PAUSES) &&
	    gate_open(c, GATE_TASK_OUTSIDE))
		t->paused = false;
	/* tasks_settle() tells the kind, once the VM's own operation has ended, too. */
	if (res->rc != HV_OK && t->live && res->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return;
	/* The VM was started by hand: the step is repeated once that is sorted out. */
	if (res->rc == HV_REFUSED && !t->live && res->observed != HV__OBSERVED__OBSERVED_ABSENT) {
		t->retry_us = c->now_us + RETRY_US;
		return;
	}
	end_step(c, vm, res);
}
