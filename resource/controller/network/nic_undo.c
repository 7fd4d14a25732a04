/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A NIC's guards and addresses are in force when its task begins, so a task that fails takes them back. */
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/network/network.h"
#include "resource/controller/task/task_kind.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

static const char *or_empty(const char *text)
{
	return text ? text : "";
}

static bool is_changing(const struct vm *vm)
{
	return vm && vm->task && strcmp(vm->task->kind, "change") == 0;
}

void nic_undo_done(struct nic_undo *undo)
{
	free(undo->guards);
	free(undo->addresses);
}

struct nic_undo nic_undo_before(const struct cluster *c, const Hv__Command *cmd)
{
	const struct vm *vm =
	    cmd->body_case == HV__COMMAND__BODY_VM_TASK && gate_open(c, GATE_SUBNETS)
		? cluster_vm_by_name(c, cmd->vm_task->name)
		: NULL;

	return vm ? (struct nic_undo){hv_xstrdup(or_empty(vm->firewall.nics)),
				      hv_xstrdup(or_empty(vm->nic_addresses))}
		  : (struct nic_undo){0};
}

void nic_undo_keep(struct cluster *c, const Hv__Command *cmd, const struct nic_undo *before)
{
	struct vm *vm = before->guards ? vm_find_name(c, cmd->vm_task->name) : NULL;
	_cleanup_task_data_ Hv__VmChange *change = NULL;
	Hv__NicUndo *undo;

	if (!is_changing(vm) || strcmp(cmd->vm_task->kind, "change") != 0)
		return;
	change = task_data(vm, &hv__vm_change__descriptor);
	/* An undo that came with the command is replaced, or its sender could choose any guards. */
	if (!change->nic_undo && strcmp(before->guards, or_empty(vm->firewall.nics)) == 0 &&
	    strcmp(before->addresses, or_empty(vm->nic_addresses)) == 0)
		return;
	message_freep(&change->nic_undo);
	undo = change->nic_undo = MESSAGE_NEW(nic_undo);
	message_set(&undo->former_guards, before->guards);
	message_set(&undo->guards, or_empty(vm->firewall.nics));
	message_set(&undo->former_addresses, before->addresses);
	message_set(&undo->addresses, or_empty(vm->nic_addresses));
	undo->xml_sum = (ProtobufCBinaryData){CONTENT_NAME_LEN, hv_xcalloc(1, CONTENT_NAME_LEN)};
	memcpy(undo->xml_sum.data, vm->xml->name, CONTENT_NAME_LEN);
	task_set_data(vm, &change->base);
}

/* False: another NIC has one of them by now, or a subnet has changed. */
static bool put_addresses(struct cluster *c, struct vm *vm, const char *text)
{
	struct nic_addresses all;

	nic_addresses_read(*text ? text : NULL, &all);
	nic_addresses_store(c, vm, &all);
	return strcmp(or_empty(vm->nic_addresses), text) == 0;
}

static bool is_as_given(const char *now, const char *former, const char *given)
{
	return strcmp(former, given) != 0 && strcmp(or_empty(now), given) == 0;
}

static void tell(struct cluster *c, const struct vm *vm, const char *key, const char *value)
{
	_cleanup_free_ char *what = hv_xasprintf("%s=%.400s", key, *value ? value : "none");

	journal(c, SEV_NOTICE, "vm", vm->name, "set", what, "the change is not done");
}

void nic_undo_if_failed(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__VmChange *change =
	    is_changing(vm) && vm->task->rc && gate_open(c, GATE_SUBNETS)
		? task_data(vm, &hv__vm_change__descriptor)
		: NULL;
	const Hv__NicUndo *u = change ? change->nic_undo : NULL;

	/* A change that is done in part may have attached the NIC. */
	if (!u || u->xml_sum.len != CONTENT_NAME_LEN ||
	    memcmp(u->xml_sum.data, vm->xml->name, CONTENT_NAME_LEN) != 0)
		return;
	if (is_as_given(vm->firewall.nics, u->former_guards, u->guards) &&
	    vm_firewall_put(&vm->firewall, "nic_guards",
			    *u->former_guards ? u->former_guards : "none")) {
		vm_touch(c, vm);
		tell(c, vm, "nic_guards", u->former_guards);
	}
	if (!is_as_given(vm->nic_addresses, u->former_addresses, u->addresses))
		return;
	/* A NIC without an address could use any, so it rather keeps the new one. */
	if (put_addresses(c, vm, u->former_addresses))
		tell(c, vm, NIC_ADDRESSES_KEY, u->former_addresses);
	else
		put_addresses(c, vm, u->addresses);
}
