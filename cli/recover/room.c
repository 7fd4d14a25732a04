/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the restored disks against the free space of each storage, and of each host's local ones. */
#include "cli/recover/plan.h"

#include "storage/room.h"

static bool is_restored(const struct recovered_vm *vm, size_t file)
{
	return vm->action == RECOVER_RESTORE &&
	       texts_have(vm->found->disks, vm->found->n_disks, vm->remains.files[file]->target);
}

/* The index of the file that tells of the place where this one will be. */
static size_t placed_as(const struct recovered_vm *vm, size_t file)
{
	return vm->to_spare && is_restored(vm, file) ? vm->remains.count - 1 : file;
}

static bool is_needed(const struct recovered_vm *vm, size_t file)
{
	const Hv__Remnant *f = vm->remains.files[file];

	return is_restored(vm, file) ||
	       (f->kind == REMNANT_KIND(DISK) && f->state == REMNANT(PRESENT));
}

bool room_is_local(const struct recovery *r, const struct recovered_vm *vm)
{
	for (size_t i = 0; i < vm->remains.count; i++)
		if (is_needed(vm, i) &&
		    recovery_is_local(r, vm->remains.files[placed_as(vm, i)]->place))
			return true;
	return false;
}

bool room_host_reaches(const struct recovery *r, const struct recovered_vm *vm, size_t host)
{
	const struct host_reply *reply = &vm->remains.hosts.at[host];

	for (size_t i = 0; i < vm->remains.count; i++) {
		const Hv__Remnant *f = remains_on(&vm->remains, host, placed_as(vm, i));

		if (!is_needed(vm, i))
			continue;
		if (!f || recovery_excludes(r, f->place, reply->node) ||
		    (f->state != (is_restored(vm, i) ? REMNANT(MISSING) : REMNANT(PRESENT)) &&
		     !(vm->goes_back && f->state > REMNANT(MISSING) && is_restored(vm, i)) &&
		     !recovery_will_mount(r, f->source)))
			return false;
	}
	return reply->body && (!vm->tied_to || strcmp(vm->tied_to, reply->node) == 0);
}

static const char *add_disks(const struct recovery *r, json_t *taken, const struct recovered_vm *vm,
			     size_t host)
{
	const char *lacking = NULL;

	for (size_t i = 0; i < vm->remains.count; i++) {
		const Hv__Remnant *f = remains_on(&vm->remains, host, placed_as(vm, i));
		_cleanup_free_ char *key = NULL;
		uint64_t bytes;

		if (!f || !is_restored(vm, i) || recovery_will_mount(r, f->source))
			continue;
		key = hv_xasprintf(
		    "%s %s", recovery_is_local(r, f->place) ? vm->remains.hosts.at[host].node : "",
		    f->place);
		bytes = (uint64_t)json_integer_value(json_object_get(taken, key)) +
			stored_vm_disk(vm->stored, vm->remains.files[i]->target)->bytes;
		json_object_set_new(taken, key, json_integer((json_int_t)bytes));
		if (!room_fits((struct space){.bytes = f->size_bytes, .free_bytes = f->free_bytes},
			       bytes, ROOM_ORDINARY))
			lacking = f->place;
	}
	return lacking;
}

const char *room_lacking(const struct recovery *r, json_t *taken, const struct recovered_vm *vm,
			 size_t host)
{
	json_auto_t *trial = json_copy(taken);

	return add_disks(r, trial, vm, host);
}

void recovery_room_take(const struct recovery *r, json_t *taken, const struct recovered_vm *vm,
			size_t host)
{
	add_disks(r, taken, vm, host);
}
