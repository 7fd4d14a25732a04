/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `storage drain` with --tasks, by clusterd's own drainer. The simulated moves leave a VM's places as
 * they are, so a drain visits each VM once, and ends with HV_HELD at best.
 */
#include "proto/diskmove.pb-c.h"
#include "proto/message.h"
#include "resource/controller/task/task.h"
#include "resource/placement/storage.h"
#include "tests/sim/vms_task.h"

static uint64_t propose(void *user, const Hv__Event *ev)
{
	return mind_propose(user, ev, RL_COMMAND, 0);
}

static bool pending(void *user, uint64_t mark)
{
	return proposer_pending(((struct mind *)user)->proposer, mark);
}

static Hv__VmTask *plan(void *user, const struct cluster *c, const struct vm *vm,
			const Hv__StorageDrain *drain, Hv__DrainedVm *words)
{
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	_cleanup_message_ Hv__VmTask *task = MESSAGE_NEW(vm_task);
	Hv__MovedVolume *volume = MESSAGE_NEW(moved_volume);
	struct answer a;

	message_set(&volume->device, "vda");
	message_set(&volume->from, "/old/vda");
	message_set(&volume->to, "/new/vda");
	volume->from_shared = move->shared = true;
	MESSAGE_APPEND(move, volumes, volume);
	message_set(&move->place, drain->to);
	message_set(&task->name, vm->name);
	message_set(&task->kind, "move");
	task->data = message_pack(&move->base);
	message_set(&words->name, vm->name);
	a = task_would_begin(c, task);
	message_set(&words->refusal, a.text ? a.text : "");
	free(a.text);
	answer_drop_hint(&a);
	return a.rc == HV_OK ? steal_ptr(task) : NULL;
}

void mind_storage_drain_look(struct mind *m)
{
	static const struct storage_drainer_ops ops = {propose, pending, plan};
	uint64_t due_us;

	if (rl_status(m->h->proc.log)->coordinator != m->h->id)
		return;
	due_us = storage_drainer_reconcile(&m->drainer, m->c,
					   cluster_time_at(&m->time, mind_mono(m)), &ops, m);
	if (due_us && (!m->due_us || due_us < m->due_us))
		m->due_us = due_us;
}

void sim_storage_drain_ask(struct sim *s, struct host *h, const struct vm *vm, bool cancels)
{
	const struct cluster *c = h->proc.mind->c;
	const struct storage *from = vm->n_storage ? cluster_storage_of(c, vm->storage[0]) : NULL;
	Hv__StorageDrain drain = HV__STORAGE_DRAIN__INIT;
	Hv__OpCancel cancel = HV__OP_CANCEL__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	if (cancels && c->storage_drains.count) {
		cancel.op = ((const struct operation *)c->storage_drains.items[0])->id;
		cmd.body_case = HV__COMMAND__BODY_OP_CANCEL;
		cmd.op_cancel = &cancel;
	} else if (from) {
		drain.storage = from->name;
		drain.to = (char *)"/new";
		cmd.body_case = HV__COMMAND__BODY_STORAGE_DRAIN;
		cmd.storage_drain = &drain;
	} else {
		return;
	}
	admin_ask(s, h, &cmd, 0);
}
