/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm remove --delete-disks`: the VM goes after its files, so a crash leaves no orphans. */
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/task/delete_parts.h"
#include "resource/controller/vm/ties.h"
#include "resource/state/level.h"

static const struct task_step steps[] = {
    {"files-check-delete", STEP_CANCELLABLE, .next = "stop"},
    {"stop", STEP_SHUT_DOWN, .next = "files-delete"},
    {"files-delete", .timeout_s = STEP_LONG_S},
    {"firmware-delete", .flags = STEP_ON_EVERY_HOST},
    {DELETE_COPY_STEP, .next = "files-delete"},
};

static struct answer admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			   const void *data)
{
	const Hv__VmFiles *files = data;
	struct answer a = conflicts_check_vm(c, vm, DOES(DELETE), CONFLICTS_LATE);

	if (a.rc != HV_OK)
		return a;
	if (vm->state != VM_STOPPED && !files->stop_first)
		return answer_no(HV_REFUSED, SAME_WITH("--stop"),
				 "VM " SUBJECT " is %s, not stopped", vm->name,
				 vm_state_name(vm->state));
	return delete_parts_admit(c, vm, files);
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	ties_begin_removal(c, vm, vm->task->trashes);
	return next;
}

static const char *take_result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	if (task_at(vm, "files-check-delete"))
		return next;
	if (task_at(vm, "stop") && rc == HV_OK)
		next = delete_end_replica(c, vm, next);
	task_set_intent(c, vm, INTENT_STOPPED);
	if (task_at(vm, "files-delete") && rc == HV_OK && files->local_files &&
	    gate_open(c, GATE_ALL_KEPT))
		return "firmware-delete";
	if ((task_at(vm, "files-delete") && rc == HV_OK) || task_at(vm, "firmware-delete"))
		vm->removing = true;
	return next;
}

const struct task_kind task_delete = {
    .name = "delete",
    .flags = TASK_ALLOWS_SAVED,
    .data = &hv__vm_files__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .asks_need = true,
    .supersedes_fill = true,
    .admit = admit,
    .begin = begin,
    .result = take_result,
    .wrong_host = task_lacks_disk,
};
