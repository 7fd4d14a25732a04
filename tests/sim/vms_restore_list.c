/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `backups restore` and recoveries with --backups, by clusterd's own restorer.
 *
 * T5: no step that may remove points is at work on a VM that is yet to be restored, and no VM is replaced
 * that was restored since the operation began.
 */
#include "base/deadline.h"
#include "clusterd/background/restorer.h"
#include "proto/message.h"
#include "resource/placement/backup_host.h"
#include "resource/placement/restore_hold.h"
#include "tests/sim/vms_task.h"

static uint64_t propose(void *user, const Hv__Event *ev)
{
	return mind_propose(user, ev, RL_COMMAND, 0);
}

static bool pending(void *user, uint64_t mark)
{
	return proposer_pending(((struct mind *)user)->proposer, mark);
}

void mind_restore_list_look(struct mind *m)
{
	static const struct restorer_ops ops = {propose, pending, NULL};

	if (rl_status(m->h->proc.log)->coordinator == m->h->id)
		m->due_us = deadline_sooner(
		    m->due_us,
		    restorer_reconcile(&m->restorer, m->c, cluster_time_at(&m->time, mind_mono(m)),
				       &ops, m));
}

static void add_vm(struct sim *s, int k, Hv__BackupRestore *page, Hv__RestoreTasks *all)
{
	struct prng *r = sim_stream(s, STREAM_BACKUPS);
	Hv__RestoreItem *item = MESSAGE_NEW(restore_item);

	message_set(&item->name, vms_of(s)->name[k]);
	message_set(&item->uuid, vms_of(s)->uuid[k]);
	if (prng_chance(r, 200))
		message_set(&item->after,
			    vms_of(s)->uuid[prng_range(r, 0, vms_of(s)->max_vms - 1)]);
	item->start = prng_chance(r, 800);
	item->replaces = prng_chance(r, 850);
	if (item->replaces) {
		_cleanup_message_ Hv__VmFiles *files = sim_replace_files(s, k);
		Hv__VmTask *task = MESSAGE_NEW(vm_task);

		message_set(&item->target, files->backup->target);
		message_set(&item->point, files->backup->point);
		message_set(&task->name, item->name);
		message_set(&task->kind, "replace");
		task->data = message_pack(&files->base);
		MESSAGE_APPEND(all, tasks, task);
	}
	MESSAGE_APPEND(page, items, item);
}

void sim_restore_list_ask(struct sim *s, struct host *h)
{
	const struct set *running = &h->proc.mind->c->backups.restores;
	struct prng *r = sim_stream(s, STREAM_BACKUPS);
	_cleanup_message_ Hv__BackupRestore *page = MESSAGE_NEW(backup_restore);
	_cleanup_message_ Hv__RestoreTasks *all = MESSAGE_NEW(restore_tasks);
	Hv__OpCancel cancel = HV__OP_CANCEL__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	for (int k = 0; k < (int)vms_of(s)->max_vms; k++)
		if (prng_chance(r, 400))
			add_vm(s, k, page, all);
	page->run = hv_xasprintf("run%u-1", (unsigned)prng_range(r, 1, 2));
	page->recovery = prng_chance(r, 150);
	page->parallel = (uint32_t)prng_range(r, 1, 3);
	page->tasks = message_pack(&all->base);
	page->last = true;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_RESTORE;
	cmd.backup_restore = page;
	if (running->count && prng_chance(r, 300)) {
		cancel.op = ((const struct operation *)running->items[0])->id;
		cmd.body_case = HV__COMMAND__BODY_OP_CANCEL;
		cmd.op_cancel = &cancel;
	}
	admin_ask(s, h, &cmd, 0);
}

const char *vms_restore_list_started(const struct mind *m, const Hv__Command *cmd)
{
	const Hv__RestoreStep *step =
	    cmd->body_case == HV__COMMAND__BODY_RESTORE_STEP ? cmd->restore_step : NULL;

	for (size_t i = cluster_op_count(m->c); step && step->start && i-- > 0;) {
		const struct operation *op = cluster_op_at(m->c, i);

		if (op->id / 4096 == cluster_index(m->c) && op->parent == step->op)
			return cluster_vm(m->c, step->uuid)->name;
	}
	return NULL;
}

static void check_item(struct mind *m, const struct restore_list *l, const struct restore_item *it)
{
	const struct backup_run *run = cluster_backup_run(m->c, it->uuid);
	const struct vm *vm = cluster_vm(m->c, it->uuid);
	bool restored_since = vm && vm->restored_index > l->since_index;

	if (it->stage == RESTORE_RESTORING && restored_since && vm->restored_index < it->op / 4096)
		sim_fail(m->s, "T5: %s is replaced, although it was restored since", it->name);
	if (it->stage == RESTORE_PLANNED && !restored_since && run && run->step_op &&
	    backup_removes_points(run) &&
	    (*run->job || run->verb != HV__BACKUP_WORK__VERB__COMMIT) &&
	    !cluster_op(m->c, run->step_op)->cancel)
		sim_fail(m->s, "T5: the points of %s may be removed before its restore", it->name);
}

void vms_restore_list_check(struct mind *m)
{
	for (size_t i = 0; i < m->c->backups.restores.count; i++) {
		const struct operation *op = m->c->backups.restores.items[i];

		for (size_t k = 0; k < op->restore->n_items; k++)
			check_item(m, op->restore, &op->restore->items[k]);
	}
}
