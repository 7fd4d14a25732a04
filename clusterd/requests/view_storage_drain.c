/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The plan of `storage drain`: what each VM would move out of a storage, and what it would leave. */
#include "clusterd/requests/disk_move_plan.h"
#include "clusterd/requests/view_items.h"
#include "proto/message.h"
#include "resource/controller/task/task.h"
#include "resource/placement/storage.h"

#define PAGE_VMS 50 /* the definition of each is parsed */

static bool uses(const struct cluster *c, const struct vm *vm, const struct storage *s)
{
	for (size_t i = 0; i < vm->n_storage; i++)
		if (cluster_storage_of(c, vm->storage[i]) == s)
			return true;
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (*vm->snapshots.files[i].path == '/' &&
		    storage_of_path(c, vm->snapshots.files[i].path) == s)
			return true;
	return false;
}

static Hv__DiskMove *move_of(const Hv__StorageDrainRequest *req)
{
	Hv__DiskMove *move = MESSAGE_NEW(disk_move);

	message_set(&move->from, req->storage);
	message_set(&move->to, req->to);
	move->force = req->force;
	return move;
}

static void set_refusal(Hv__DrainedVm *item, const char *text, const char *hint)
{
	message_set(&item->refusal, text);
	message_set(&item->hint, hint ? hint : "");
}

static Hv__DrainedVm *plan_vm(const struct cluster *c, const struct vm *vm,
			      const Hv__StorageDrainRequest *req, const char *place)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	_cleanup_message_ Hv__DiskMove *move = move_of(req);
	Hv__DrainedVm *item = MESSAGE_NEW(drained_vm);
	Hv__VmTask task = HV__VM_TASK__INIT;
	struct answer a;

	message_set(&item->name, vm->name);
	message_set(&move->place, place);
	if (disk_move_plan(c, vm, move, item, &plan) != HV_OK)
		set_refusal(item, plan.text, plan.hint);
	else if (plan.warning && move->n_volumes)
		message_set(&item->warning, plan.warning);
	if (*item->refusal || !move->n_volumes)
		return item;
	task.name = vm->name;
	task.kind = (char *)task_move.name;
	task.data = message_pack(&move->base);
	a = task_would_begin(c, &task);
	if (a.rc != HV_OK)
		set_refusal(item, a.text, a.hint);
	free(a.text);
	free(a.hint);
	free(task.data.data);
	return item;
}

enum hv_rc view_storage_drain(const struct view *v, const Hv__StorageDrainRequest *req,
			      Hv__ControlResponse *r)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	_cleanup_message_ Hv__DiskMove *move = move_of(req);
	const struct storage *from = cluster_storage_by_name(v->c, req->storage);
	enum hv_rc rc = disk_move_find_place(v->c, move, &plan);
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__StorageDrainResponse *list;

	if (rc != HV_OK)
		return view_fail(r, rc, plan.hint, "%s", plan.text);
	r->body_case = HV__CONTROL_RESPONSE__BODY_STORAGE_DRAIN;
	r->storage_drain = list = MESSAGE_NEW(storage_drain_response);
	for (size_t i = *req->after ? cluster_vm_lower_bound(v->c, req->after) : 0;
	     from && i < cluster_vm_count(v->c) && !list->more; i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (uses(v->c, vm, from))
			list->more = list->n_vms == PAGE_VMS ||
				     !view_add(&budget, &list->vms, &list->n_vms,
					       plan_vm(v->c, vm, req, move->place));
	}
	return HV_OK;
}
