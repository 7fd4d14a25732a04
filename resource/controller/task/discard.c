/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm discard`: gives up a VM's saved memory, then deletes its file. */
#include "proto/compat.pb-c.h"
#include "resource/controller/vm/saved.h"
#include "resource/controller/task/task_kind.h"

static const struct task_step steps[] = {{.name = "discard-memory"}};

static struct answer admit(const struct cluster *c _unused_, const struct vm *vm,
			   const Hv__VmTask *cmd _unused_, const void *data _unused_)
{
	if (vm_is_saved(vm) || vm->saved.leftover)
		return answer_ok(0);
	return answer_no(HV_REFUSED, "hvcluster vm list", "VM " SUBJECT " is not saved", vm->name);
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	Hv__DiscardTask data = HV__DISCARD_TASK__INIT;

	saved_drop(c, vm);
	reason_copy(&vm->reason, WHY(DISCARDED), c->now_us);
	if (!vm->saved.leftover)
		return TASK_END;
	data.file = vm->saved.leftover;
	task_set_data(vm, &data.base);
	return next;
}

static const char *result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	if (rc == HV_OK)
		saved_cleaned_up(c, vm);
	return next;
}

const struct task_kind task_discard = {
    .name = "discard",
    .flags = TASK_NEEDS_STOPPED | TASK_ALLOWS_SAVED,
    .data = &hv__discard_task__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .admit = admit,
    .begin = begin,
    .result = result,
};
