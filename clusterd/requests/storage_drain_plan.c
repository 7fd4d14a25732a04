/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/storage_drain_plan.h"

#include "clusterd/requests/disk_move_plan.h"
#include "clusterd/requests/prepare_vm_add.h"
#include "proto/message.h"
#include "resource/controller/task/task.h"

static Hv__DiskMove *move_of(const Hv__StorageDrain *drain)
{
	Hv__DiskMove *move = MESSAGE_NEW(disk_move);

	message_set(&move->from, drain->storage);
	message_set(&move->to, drain->to);
	move->keep_old = drain->keep_old;
	move->bytes_per_s = drain->bytes_per_s;
	move->force = drain->force;
	return move;
}

enum hv_rc prepare_storage_drain(const struct cluster *c, const Hv__StorageDrain *drain,
				 struct command_plan *plan)
{
	_cleanup_message_ Hv__DiskMove *move = move_of(drain);

	return disk_move_find_place(c, move, plan);
}

static Hv__VmTask *task_of(const struct vm *vm, const Hv__StorageDrain *drain)
{
	_cleanup_message_ Hv__DiskMove *move = move_of(drain);
	Hv__VmTask *task = MESSAGE_NEW(vm_task);

	message_set(&task->name, vm->name);
	message_set(&task->kind, task_move.name);
	task->summary = hv_xasprintf("storage drain %.64s --to %.160s", drain->storage, drain->to);
	hv_text_flatten(task->summary);
	task->data = message_pack(&move->base);
	return task;
}

static void set_refusal(Hv__DrainedVm *words, const char *text, const char *hint)
{
	_cleanup_free_ char *plain = wording_plain(hint ? hint : "");

	message_set(&words->refusal, text ? text : hv_rc_text(HV_REFUSED));
	message_set(&words->hint, plain);
}

static bool has_moves(const struct cluster *c, const struct vm *vm, const Hv__StorageDrain *drain,
		      Hv__DrainedVm *words)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	_cleanup_message_ Hv__DiskMove *move = move_of(drain);

	if (disk_move_find_place(c, move, &plan) == HV_OK &&
	    disk_move_plan(c, vm, move, words, &plan) == HV_OK)
		return move->n_volumes;
	set_refusal(words, plan.text, plan.hint);
	return false;
}

Hv__VmTask *storage_drain_plan(const struct cluster *c, const struct vm *vm,
			       const Hv__StorageDrain *drain, Hv__DrainedVm *words)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	_cleanup_message_ Hv__VmTask *task = task_of(vm, drain);
	struct answer a;

	message_set(&words->name, vm->name);
	if (!has_moves(c, vm, drain, words))
		return NULL;
	if (prepare_vm_task(c, task, &plan) != HV_OK) {
		set_refusal(words, plan.text, plan.hint);
		return NULL;
	}
	if (plan.warning)
		message_set(&words->warning, plan.warning);
	a = task_would_begin(c, task);
	if (a.rc != HV_OK)
		set_refusal(words, a.text, a.hint);
	free(a.text);
	answer_drop_hint(&a);
	return a.rc == HV_OK ? steal_ptr(task) : NULL;
}
