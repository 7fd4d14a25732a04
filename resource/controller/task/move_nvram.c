/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/move_nvram.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/controller/task/task.h"

static ProtobufCBinaryData data_of(const struct nvram_move *m)
{
	_cleanup_message_ Hv__DiskMove *d = MESSAGE_NEW(disk_move);
	Hv__MovedVolume *v = MESSAGE_NEW(moved_volume);

	v->kind = HV__MOVED_VOLUME__KIND__NVRAM;
	message_set(&v->device, "nvram");
	message_set(&v->from, m->from);
	message_set(&v->to, m->to);
	message_set(&v->former_firmware, m->former_firmware ? m->former_firmware : "");
	message_set(&v->new_firmware, m->new_firmware ? m->new_firmware : "");
	v->from_shared = m->from_shared;
	MESSAGE_APPEND(d, volumes, v);
	message_set(&d->place, m->place);
	if (*m->place == '/')
		d->folder = path_parent(m->to);
	d->shared = m->shared;
	d->asks_hosts = m->asks_hosts;
	d->keep_old = m->keep_old;
	d->replans_nvram = true;
	return message_pack(&d->base);
}

/* Has the VM's latest task failed, with no attempt to start since? A failed move must not hold up that start. */
static bool has_just_failed(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = c->ops.count; vm->defined_epoch == vm->epoch && i-- > 0;) {
		const struct operation *op = c->ops.items[i];

		if (op->kind == OP_VM_TASK && strcmp(op->vm, vm->uuid) == 0)
			return op->rc != HV_OK;
	}
	return false;
}

/* A failover, or a start from saved memory, refuses any move. The NVRAM then waits for a later start. */
void move_nvram_if_due(struct cluster *c, struct vm *vm)
{
	const struct nvram_move *m = &vm->nvram_move;
	char *claims[] = {m->to, m->from};
	Hv__VmTask cmd;

	if (!m->from || !m->to || !m->place || c->sites.still || !task_may_precede_start(vm))
		return;
	if (vm_copy_host(vm)) /* a move makes the copy anew, which needs a command */
		return;
	if (has_just_failed(c, vm))
		return;
	cmd = (Hv__VmTask)HV__VM_TASK__INIT;
	cmd.name = vm->name;
	cmd.kind = (char *)task_move.name;
	cmd.summary = (char *)"move the NVRAM to the VM's disks";
	cmd.claims = claims;
	cmd.n_claims = ARRAY_SIZE(claims);
	cmd.data = data_of(m);
	task_begin_unasked(c, vm, &cmd);
	free(cmd.data.data);
}
