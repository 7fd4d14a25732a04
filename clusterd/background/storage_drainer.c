/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/storage_drainer.h"

#include "proto/message.h"
#include "resource/brain.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/placement/storage.h"

#define PAUSE_US (HV_US_PER_S / 5) /* between plans, which parse definitions in the main loop */
#define LOOK_US HV_US_PER_S	   /* while a VM is waited for */

/* Is the VM on its way to running or to being stopped? Then a refusal will soon be outdated. */
static bool is_unsettled(const struct cluster *c, const struct vm *vm)
{
	if (vm_held(vm))
		return false;
	if (vm->op || vm->stale_ops || (vm->node && !node_reachable(cluster_node(c, vm->node))))
		return true;
	if (vm->node)
		return vm->request || (vm->state != VM_RUNNING && vm->state != VM_PAUSED);
	return vm->state == VM_PENDING || vm->state == VM_RECOVERING;
}

static void set_text(char **field, const char *text)
{
	_cleanup_free_ char *flat = hv_xstrndup(text, HV_TEXT_MAX - 1);

	hv_text_flatten(flat);
	message_set(field, flat);
}

static void pass(Hv__StorageDrainStep *step, const Hv__DrainedVm *words)
{
	Hv__StayingVm *vm = MESSAGE_NEW(staying_vm);

	message_set(&vm->name, words->name);
	vm->refused = *words->refusal;
	set_text(&vm->text, vm->refused	     ? words->refusal
			    : words->n_stays ? words->stays[0]
					     : "it needs a file there that no move takes");
	set_text(&vm->hint, words->hint);
	MESSAGE_APPEND(step, passed, vm);
}

/* The brain would skip the whole step, and the drain would never get past this VM. */
static bool is_malformed(const struct cluster *c, Hv__VmTask *task, const char **ret_why)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = task;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	ev.proposer = cluster_node_at(c, 0)->id;
	ev.at_us = cluster_now_us(c);
	return !event_valid(&ev, ret_why);
}

/* False: the step ends at this VM. */
static bool plan_vm(const struct cluster *c, const struct storage_drain *d, const struct vm *vm,
		    Hv__StorageDrainStep *step, const struct storage_drainer_ops *ops, void *user)
{
	const Hv__StorageDrain order = {.storage = d->storage,
					.to = d->to,
					.keep_old = d->keep_old,
					.bytes_per_s = d->bytes_per_s,
					.force = d->force};
	_cleanup_message_ Hv__DrainedVm *words = MESSAGE_NEW(drained_vm);
	_cleanup_message_ Hv__VmTask *task = ops->plan(user, c, vm, &order, words);
	const char *why = NULL;

	if (task && !is_malformed(c, task, &why)) {
		step->move = steal_ptr(task);
		set_text(&step->stays, words->n_stays ? words->stays[0] : "");
		return false;
	}
	if (why)
		message_set(&words->refusal, why);
	pass(step, words);
	return step->n_passed < DRAIN_PASSED_MAX;
}

static Hv__StorageDrainStep *plan_step(const struct cluster *c, const struct operation *op,
				       uint64_t now_us, const struct storage_drainer_ops *ops,
				       void *user)
{
	const struct storage_drain *d = op->drain;
	const struct storage *from = cluster_storage_by_name(c, d->storage);
	Hv__StorageDrainStep *step = MESSAGE_NEW(storage_drain_step);

	step->op = op->id;
	step->steps = d->steps;
	for (size_t i = d->reached ? cluster_vm_lower_bound(c, d->reached) : 0;
	     from && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (!vm_uses_storage(c, vm, from))
			continue;
		if (is_unsettled(c, vm) &&
		    (step->n_passed || now_us < d->turn_us + DRAINER_PATIENCE_US))
			return step;
		if (!plan_vm(c, d, vm, step, ops, user))
			return step;
	}
	step->last = true;
	return step;
}

static uint64_t propose(Hv__StorageDrainStep *step, const struct storage_drainer_ops *ops,
			void *user)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cmd.body_case = HV__COMMAND__BODY_STORAGE_DRAIN_STEP;
	cmd.storage_drain_step = step;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	return ops->propose(user, &ev);
}

/* The next drain without a move, in turn; NULL: none. */
static const struct operation *next_idle(struct storage_drainer *d, const struct cluster *c)
{
	for (size_t i = 0; i < c->storage_drains.count; i++) {
		const struct operation *op =
		    c->storage_drains.items[d->turn++ % c->storage_drains.count];

		if (!op->drain->move)
			return op;
	}
	return NULL;
}

uint64_t storage_drainer_reconcile(struct storage_drainer *d, const struct cluster *c,
				   uint64_t now_us, const struct storage_drainer_ops *ops,
				   void *user)
{
	_cleanup_message_ Hv__StorageDrainStep *step = NULL;
	const struct operation *op;
	bool waits;

	if (!c->storage_drains.count || storage_drain_hindrance(c) ||
	    (d->mark && ops->pending(user, d->mark)))
		return 0;
	if (now_us < d->not_before_us)
		return d->not_before_us;
	op = next_idle(d, c);
	if (!op)
		return 0;
	step = plan_step(c, op, now_us, ops, user);
	waits = !step->n_passed && !step->move && !step->last;
	if (!waits)
		d->mark = propose(step, ops, user);
	d->not_before_us = now_us + (waits ? LOOK_US : PAUSE_US);
	return d->not_before_us;
}
