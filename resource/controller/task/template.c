/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Templates: VMs that never start, so that thin clones can lie on their disks.
 *
 * The state does not list the clones. Before a template is deleted or becomes a VM again, a host looks
 * for other users of its files, and so also finds the disks of removed clones.
 */
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/task/task_kind.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

/* Undoing a template needs a step; making one only on Ceph. */
static const struct task_step steps[] = {
    {"template-check", .flags = STEP_CANCELLABLE},
    {"template-snapshot", STEP_CANCELLABLE, .on_error = "template-unsnapshot"},
    {.name = "template-unsnapshot"},
};

static struct answer admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			   const void *data)
{
	if (!gate_open(c, GATE_TEMPLATES))
		return answer_closed(gate_level(GATE_TEMPLATES), gate_what(GATE_TEMPLATES));
	if (((const Hv__VmTemplate *)data)->undo)
		return answer_ok(0);
	if (vm->intent != INTENT_STOPPED || vm->n_sought || vm->stale_ops)
		return answer_no(HV_BUSY, "hvcluster status",
				 "VM " SUBJECT " is about to start, or may still run on a host",
				 vm->name);
	return answer_ok(0);
}

void template_renew_id(const struct cluster *c, struct vm *vm)
{
	/* The time keeps it apart from the ids of a former cluster, whose log had the same indices. */
	if (gate_open(c, GATE_RECOVERY))
		vm->template_id = c->now_us + c->index;
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__VmTemplate *d = task_data(vm, &hv__vm_template__descriptor);

	if (d->undo)
		return vm->is_template ? next : TASK_END;
	d->repeated = vm->is_template;
	if (!d->repeated)
		template_renew_id(c, vm);
	vm->is_template = true;
	if (!d->on_ceph || !gate_open(c, GATE_RBD_CLONES))
		return TASK_END;
	task_set_data(vm, &d->base);
	return "template-snapshot";
}

static const char *take_result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	if (task_at(vm, "template-snapshot") && rc != HV_OK) {
		_cleanup_task_data_ Hv__VmTemplate *d = task_data(vm, &hv__vm_template__descriptor);

		vm->is_template = d->repeated;
		if (!vm->is_template)
			projects_forget_template(c, vm->uuid);
		return d->repeated ? TASK_END : next;
	}
	if (rc != HV_OK || !task_at(vm, "template-check"))
		return next;
	vm->is_template = false;
	projects_forget_template(c, vm->uuid);
	if (vm->restored) /* it may have run between the backup and the restore */
		overlay_doubt(c, vm);
	return next;
}

const struct task_kind task_template = {
    .name = "template",
    .flags = TASK_NEEDS_STOPPED,
    .data = &hv__vm_template__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .asks_need = true,
    .admit = admit,
    .begin = begin,
    .result = take_result,
    .wrong_host = task_lacks_disk,
};
