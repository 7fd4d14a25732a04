/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage drain`: its plan for each VM, and what its operation has done. */
#include "clusterd/requests/storage_drain_plan.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/placement/storage.h"

#define PAGE_VMS 25 /* the definition of each is parsed twice */

static Hv__DrainedVm *plan_vm(const struct cluster *c, const struct vm *vm,
			      const Hv__StorageDrain *drain)
{
	Hv__DrainedVm *item = MESSAGE_NEW(drained_vm);
	Hv__VmTask *task = storage_drain_plan(c, vm, drain, item);

	message_freep(&task);
	return item;
}

enum hv_rc view_storage_drain(const struct view *v, const Hv__StorageDrainRequest *req,
			      Hv__ControlResponse *r)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	const Hv__StorageDrain drain = {
	    .storage = req->storage, .to = req->to, .force = req->force};
	const struct storage *from = cluster_storage_by_name(v->c, req->storage);
	enum hv_rc rc = prepare_storage_drain(v->c, &drain, &plan);
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__StorageDrainResponse *list;

	if (rc != HV_OK)
		return view_pass_on(r, rc, plan.hint, plan.text, plan.wording);
	r->body_case = HV__CONTROL_RESPONSE__BODY_STORAGE_DRAIN;
	r->storage_drain = list = MESSAGE_NEW(storage_drain_response);
	for (size_t i = *req->after ? cluster_vm_lower_bound(v->c, req->after) : 0;
	     from && i < cluster_vm_count(v->c) && !list->more; i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (vm_uses_storage(v->c, vm, from))
			list->more =
			    list->n_vms == PAGE_VMS ||
			    !view_add(&budget, &list->vms, &list->n_vms, plan_vm(v->c, vm, &drain));
	}
	return HV_OK;
}

/* ---- the operation */

static Hv__DrainedVm *staying_info(const struct staying_vm *vm)
{
	Hv__DrainedVm *item = MESSAGE_NEW(drained_vm);
	const char *text = vm->text ? vm->text : hv_rc_text(HV_HELD);

	message_set(&item->name, vm->name);
	if (vm->refused)
		message_set(&item->refusal, text);
	else
		MESSAGE_APPEND(item, stays, hv_xstrdup(text));
	message_set(&item->hint, vm->hint ? vm->hint : "");
	item->moved = vm->moved;
	return item;
}

Hv__StorageDrainInfo *view_storage_drain_info(const struct storage_drain *d)
{
	Hv__StorageDrainInfo *info = MESSAGE_NEW(storage_drain_info);

	message_set(&info->storage, d->storage);
	message_set(&info->to, d->to);
	message_set(&info->reached, d->reached ? d->reached : "");
	info->moved = d->moved;
	message_set(&info->remarks, d->remarks ? d->remarks : "");
	info->staying = d->staying;
	for (size_t i = 0; i < d->n_vms; i++)
		MESSAGE_APPEND(info, vms, staying_info(&d->vms[i]));
	return info;
}

void view_storage_drain_op(const struct view *v, const struct operation *op, Hv__OpInfo *info)
{
	const struct storage_drain *d = op->drain;
	const struct operation *move = d->move ? cluster_op(v->c, d->move) : NULL;
	const char *hindrance = info->ended ? NULL : storage_drain_hindrance(v->c);
	_cleanup_free_ char *text = NULL;

	info->summary = hv_xasprintf("storage drain %s --to %s", d->storage, d->to);
	if (move)
		text = hv_xasprintf("vm %s: %u %%", d->vm, view_op_permille(v, move) / 10);
	else if (hindrance)
		text = hv_xasprintf("it waits: %s", hindrance);
	if (text)
		message_set(&info->text, text);
}
