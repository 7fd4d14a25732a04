/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The drill's own VMs, which are made and deleted by the commands of an administrator. */
#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/maintenance/drill.h"
#include "resource/state/journal.h"

/* The command that began the drill; NULL in a replay, which lacks contents. The caller frees. */
static Hv__Drill *drill_order(const struct drill *d)
{
	_cleanup_message_ Hv__Drill *order = hv__drill__unpack(NULL, d->order->len, d->order->data);

	return order && order->n_vms == d->n_vms ? steal_ptr(order) : NULL;
}

static void answer_done(struct answer *a)
{
	free(a->text);
	answer_drop_hint(a);
}
#define _cleanup_answer_ _cleanup_(answer_done)

static const char *task_failure(const struct cluster *c, const struct drill_vm *it)
{
	const struct operation *op = cluster_op(c, it->op);

	return op && op->rc && op->text ? op->text : "see 'hvcluster events'";
}

static void let_go(struct drill_vm *it, const char *what, const char *why)
{
	it->made = false;
	free(it->note);
	it->note = hv_xasprintf("%s: %.300s", what, why);
}

/* ---- making them */

static void make(struct cluster *c, struct drill_vm *it, size_t i)
{
	_cleanup_message_ Hv__Drill *order = drill_order(&c->roll.drill);
	_cleanup_answer_ struct answer a =
	    order ? admin_vm_task(c, DRILL_ACTOR, order->vms[i]->create)
		  : answer_no(HV_INTERNAL, NULL, "its definition is missing");

	it->made = a.rc == HV_OK;
	it->op = a.op;
	if (!it->made)
		drill_fault(c, a.rc, "no VM could be made on storage %s: %s", it->storage, a.text);
}

static void start(struct cluster *c, const struct vm *vm, const struct node *n)
{
	const Hv__VmStart cmd = {.name = vm->name, .node = n->name};
	_cleanup_answer_ struct answer a =
	    vm->removing ? answer_ok(0) : conflicts_check_vm(c, vm, DOES(START_ON), CONFLICTS_HOLD);

	if (a.rc == HV_OK)
		a = admin_vm_start(c, DRILL_ACTOR, &cmd);
	if (a.rc != HV_OK)
		drill_fault(c, a.rc, "%s", a.text);
}

static bool runs_on(struct cluster *c, const struct vm *vm, const struct node *n)
{
	_cleanup_free_ char *why = reason_sentence(&vm->reason);

	if (vm->task)
		return false;
	if (vm->intent == INTENT_STOPPED)
		start(c, vm, n);
	else if (vm->state == VM_FAILED || vm->state == VM_BLOCKED ||
		 (vm->node && vm->node != n->id))
		drill_fault(c, HV_FAILED, "vm %s does not start on %s: %s", vm->name, n->name, why);
	return vm->state == VM_RUNNING && vm->node == n->id;
}

/* A storage that takes no files, such as one of ISOs, is left out. */
bool drill_vms_stage(struct cluster *c, const struct node *n)
{
	struct drill *d = &c->roll.drill;
	bool all = true;

	for (size_t i = 0; i < d->n_vms && !d->rc; i++) {
		struct drill_vm *it = &d->vms[i];
		const struct vm *vm;

		if (!it->op)
			make(c, it, i);
		vm = it->made ? cluster_vm(c, it->uuid) : NULL;
		if (vm)
			all &= runs_on(c, vm, n);
		else if (it->made)
			let_go(it, "not tested", task_failure(c, it));
	}
	if (d->n_vms && !drill_vm_left(c))
		drill_fault(c, HV_FAILED, "no VM could be made: %s", task_failure(c, &d->vms[0]));
	return all;
}

/* ---- deleting them */

static void keep(struct cluster *c, struct drill_vm *it, const struct vm *vm, const char *why)
{
	let_go(it, "not deleted", why);
	it->deleting = true; /* tells it from a VM of the same UUID that the drill has not made */
	journal(c, SEV_WARNING, "vm", vm->name, "drill", "not deleted", why);
	drill_fault(c, HV_FAILED, "vm %s was not deleted: %s", vm->name, why);
}

/* Somebody may have attached a disk, which would be deleted with the VM. */
static bool is_as_made(const struct vm *vm, const Hv__VmAdd *add)
{
	return !vm->changes && !vm->replica && !vm_is_saved(vm) &&
	       vm->xml->len == strlen(add->xml) &&
	       memcmp(vm->xml->data, add->xml, vm->xml->len) == 0;
}

static void stop_or_delete(struct cluster *c, struct drill_vm *it, const struct vm *vm, size_t i)
{
	_cleanup_message_ Hv__Drill *order = drill_order(&c->roll.drill);
	_cleanup_answer_ struct answer a = {0};
	const Hv__VmStop stop = {.name = vm->name, .force = true, .reason = (char *)""};
	Hv__VmTask task = HV__VM_TASK__INIT;

	if (!order || !is_as_made(vm, order->vms[i]->create->create)) {
		keep(c, it, vm, "its definition was changed during the drill");
	} else if (vm->intent == INTENT_STARTED) {
		a = conflicts_check_vm(c, vm, DOES(STOP), CONFLICTS_HOLD);
		if (a.rc == HV_OK)
			a = admin_vm_stop(c, DRILL_ACTOR, &stop);
	} else {
		task.name = vm->name;
		task.kind = (char *)"delete";
		task.purge = true;
		task.data = order->vms[i]->removal;
		a = admin_vm_task(c, DRILL_ACTOR, &task);
		it->deleting = true;
		it->op = a.op;
	}
	if (a.rc != HV_OK)
		keep(c, it, vm, a.text);
}

void drill_vms_tidy(struct cluster *c)
{
	struct roll *r = &c->roll;

	if (r->still || !is_armed(c) || (r->state == ROLL_RUNNING && r->phase != ROLL_CLEANING))
		return;
	for (size_t i = 0; i < r->drill.n_vms; i++) {
		struct drill_vm *it = &r->drill.vms[i];
		const struct vm *vm = it->made ? cluster_vm(c, it->uuid) : NULL;

		it->made = vm != NULL;
		if (!vm || vm_in_task(vm) || vm->removing)
			continue;
		if (it->deleting)
			keep(c, it, vm, task_failure(c, it));
		else if (vm->intent == INTENT_STARTED || (vm->state == VM_STOPPED && !vm->op))
			stop_or_delete(c, it, vm, i);
	}
}

const struct vm *drill_vm_left(const struct cluster *c)
{
	const struct drill *d = &c->roll.drill;
	const struct vm *vm = NULL;

	for (size_t i = 0; i < d->n_vms && !vm; i++)
		vm = d->vms[i].made ? cluster_vm(c, d->vms[i].uuid) : NULL;
	return vm;
}
