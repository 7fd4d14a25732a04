/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and changes a task's data, its outcome and its VM's definition. */
#include "resource/controller/reservation.h"
#include "resource/controller/task/task_kind.h"

#include "proto/message.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/task/trash.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/fitness.h"
#include "resource/state/level.h"

void *task_data(const struct vm *vm, const ProtobufCMessageDescriptor *type)
{
	const struct content *data = vm->task->data;
	void *message = data ? protobuf_c_message_unpack(type, NULL, data->len, data->data) : NULL;

	if (!message)
		message = protobuf_c_message_unpack(type, NULL, 0, (const uint8_t *)"");
	hv_assert(message);
	return message;
}

void task_data_freep(void *message)
{
	protobuf_c_message_free_unpacked(*(void **)message, NULL);
}

Hv__TrashReturn *untrash_way(const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__TrashReturn *back =
	    message_unpack(&hv__trash_return__descriptor, files->from_trash);
	const Hv__BackupSource *a = back && back->record ? back->record->attributes : NULL;

	return a && a->n_attribute_keys == a->n_attribute_values && trash_id_valid(back->id) &&
		       hv_uuid_valid(back->uuid)
		   ? steal_ptr(back)
		   : NULL;
}

void task_set_data(struct vm *vm, const ProtobufCMessage *data)
{
	size_t len = protobuf_c_message_get_packed_size(data);
	_cleanup_free_ uint8_t *bytes = hv_xcalloc(1, len + 1);

	protobuf_c_message_pack(data, bytes);
	content_unref(vm->task->data);
	vm->task->data = len ? content_new(bytes, len) : NULL;
}

char *task_disks_apart(const struct cluster *c, const struct vm *vm)
{
	return hv_xasprintf(
	    "VM '%s' has a disk on %s only, and no other host can work on its files. Give the "
	    "command on that host; it must be online and have the VM's storages",
	    vm->name, node_name(c, fitness_disk_host(vm)));
}

char *task_lacks_disk(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return fitness_lacks_disk(c, vm, n) ? task_disks_apart(c, vm) : NULL;
}

void task_fail(struct vm *vm, enum hv_rc rc, const char *text)
{
	struct vm_task *t = vm->task;

	if (t->rc)
		return;
	t->rc = rc;
	t->codes = 0;
	free(t->text);
	t->text = hv_xstrndup(text && *text ? text : hv_rc_text(rc), HV_TEXT_MAX);
}

void task_note(struct vm *vm, const char *fmt, ...)
{
	_cleanup_free_ char *note = NULL, *all = NULL;
	struct vm_task *t = vm->task;
	va_list ap;

	if (t->rc)
		return;
	va_start(ap, fmt);
	note = hv_xvasprintf(fmt, ap);
	va_end(ap);
	all = t->text ? hv_xasprintf("%s; %s", note, t->text) : hv_xstrdup(note);
	free(t->text);
	t->text = hv_xstrndup(all, HV_TEXT_MAX);
}

Hv__VmAttributes *task_attributes(const struct vm *vm)
{
	Hv__VmAttributes *a = MESSAGE_NEW(vm_attributes);

	message_set(&a->vm, vm->name);
	a->memory_floor_mib = vm->memory_floor_mib;
	for (size_t i = 0; i < vm_attribute_count(); i++) {
		/* Later releases have more attributes, and must make the same list. */
		if (!vm_attribute_in_backup(vm, i) || attribute_is_label(vm_attribute_at(i)->key))
			continue;
		MESSAGE_APPEND(a, keys, hv_xstrdup(vm_attribute_at(i)->key));
		MESSAGE_APPEND(a, values, vm_attribute_text(vm, i));
	}
	return a;
}

void task_set_intent(struct cluster *c, struct vm *vm, enum vm_intent intent)
{
	/* The events that follow must not name the user of an earlier command. */
	if (vm->task && vm->reason.code == REASON_ADMIN && gate_open(c, GATE_AUDIT))
		vm_reason(c, vm, vm_held_why(vm));
	vm->intent = intent;
	rules_notice(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void task_set_definition(struct cluster *c, struct vm *vm, const Hv__StepDefinition *d)
{
	struct vm_size size = {(uint32_t)d->mem_mib, d->vcpus, d->pages,
			       gate_open(c, GATE_STOCK) ? d->page_kib : 0};
	struct content *xml = content_new(d->xml, strlen(d->xml));

	content_unref(vm->xml);
	content_unref(steal_ptr(vm->changes));
	vm->xml = xml;
	storage_needs(c, vm, d->storage, d->n_storage, d->media_places);
	vm->next_size = size;
	if (!vm->node || (size.mem_mib == vm->mem_mib && size.vcpus == vm->vcpus &&
			  size.pages == vm->pages && size.page_kib == vm->page_kib))
		vm_set_size(c, vm, size);
	reservation_resized(c, vm);
	vm_touch(c, vm);
}
