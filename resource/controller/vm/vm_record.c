/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/vm_record.h"

#include "proto/message.h"
#include "proto/redact.h"
#include "resource/placement/backup_host.h"
#include "resource/placement/local_disks.h"
#include "resource/state/name_list.h"
#include "resource/state/state_fields.h"
#include "resource/state/vm_ties.h"

static Hv__KeyValue *attribute_of(const struct vm *vm, size_t i)
{
	Hv__KeyValue *pair = MESSAGE_NEW(key_value);

	pair->key = hv_xstrdup(vm_attribute_at(i)->key);
	pair->value = vm_attribute_text(vm, i);
	return pair;
}

Hv__VmAdd *vm_add_of(const struct vm *vm)
{
	Hv__VmAdd *add = MESSAGE_NEW(vm_add);
	struct record_writer tree = {0};

	add->restored = true;
	add->is_template = vm->is_template;
	add->template_id = vm->is_template ? vm->template_id : 0;
	add->name = hv_xstrdup(vm->name);
	add->uuid = hv_xstrdup(vm->uuid);
	add->xml = hv_xstrdup((const char *)vm->xml->data);
	if (vm->changes)
		add->changes = hv_xstrdup((const char *)vm->changes->data);
	record_put(&tree, &record_snapshot_tree, &vm->snapshots);
	add->snapshots = (ProtobufCBinaryData){tree.len, tree.data};
	add->mem_mib = vm->mem_mib;
	add->vcpus = vm->vcpus;
	add->live_migration = hv_xstrdup(vm->live_migration ? "on" : "off");
	for (size_t i = 0; i < vm_attribute_count(); i++)
		if (vm_attribute_in_backup(vm, i))
			MESSAGE_APPEND(add, attributes, attribute_of(vm, i));
	return add;
}

Hv__StorageAdd *storage_add_of(const struct storage *s)
{
	Hv__StorageAdd *add = MESSAGE_NEW(storage_add);

	add->name = hv_xstrdup(s->name);
	add->kind = hv_xstrdup(storage_kind_name(s->kind));
	add->place = hv_xstrdup(s->place);
	add->source = hv_xstrdup(s->source ? s->source : "");
	add->key = hv_xstrdup(s->key ? s->key : "");
	add->blocklist = s->blocklist;
	add->full_size = s->full_size;
	add->unmaps = s->unmaps;
	message_set(&add->zone, s->zone ? s->zone : "");
	texts_set(&add->former_sources, &add->n_former_sources, s->former_sources,
		  s->n_former_sources);
	for (size_t i = 0; i < s->n_hosts; i++)
		MESSAGE_APPEND(add, hosts, hv_xstrdup(s->hosts[i]));
	return add;
}

/* The files that it has replaced are left out, so that an old backup or record deletes none. */
Hv__Fill *vm_lasting_fill(const struct vm *vm)
{
	Hv__Fill *fill = backup_fill_of(vm);

	if (!fill)
		return NULL;
	message_freep(&fill->former);
	fill->former = NULL;
	fill->switch_host = fill->failed_at = 0;
	return fill;
}

Hv__VmRecord__Role vm_record_role(const struct vm *vm)
{
	if (vm_is_replica_copy(vm) || vm->tests_replica)
		return RECORD_ROLE(COPY);
	return vm_replica(vm) && vm->replica->role == ROLE(SUPERSEDED) ? RECORD_ROLE(SUPERSEDED)
								       : RECORD_ROLE(VM);
}

/* Automatic storages come back with their VMs. */
static void add_storages(const struct cluster *c, const struct vm *vm, Hv__VmRecord *r)
{
	_cleanup_name_list_ struct name_list names = {0};

	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(c, vm->storage[i]);

		if (s && !s->automatic)
			name_list_add(&names, s->name);
	}
	for (size_t i = 0; i < names.count; i++)
		MESSAGE_APPEND(r, storages,
			       storage_add_of(cluster_storage_by_name(c, names.at[i])));
}

/* Other tasks leave the disks' files alone, and naming them would cost two writes each. */
static void add_task(const struct vm *vm, Hv__VmRecord *r)
{
	static char *const kinds[] = {"snapshot", "move", "replace", "fill"};
	const struct vm_task *t = vm->task;

	if (!t)
		return;
	r->unfinished = t->provisional && !(t->flags & STEP_START);
	if (r->unfinished || texts_have(kinds, ARRAY_SIZE(kinds), t->kind))
		message_set(&r->task, t->kind);
	r->fill = vm_lasting_fill(vm);
}

Hv__VmRecord *vm_record_of(const struct cluster *c, const struct vm *vm)
{
	Hv__VmRecord *r = MESSAGE_NEW(vm_record);
	const char *host = local_host_name(c, vm);

	r->role = vm_record_role(vm);
	r->vm = vm_add_of(vm);
	r->vm->started = vm->intent == INTENT_STARTED && vm->managed;
	message_set(&r->vm->disk_host, host ? host : "");
	if (vm->project) {
		message_set(&r->vm->project, vm->project);
		r->vm->disks = MESSAGE_NEW(disk_total);
		r->vm->disks->mib = vm->disk_mib;
		r->vm->disks->complete = vm->disks_measured;
	}
	r->ties = vm_ties_of(c, vm);
	add_storages(c, vm, r);
	add_task(vm, r);
	return r;
}

static bool is_display_password(const char *xml, size_t at)
{
	while (at && xml[at] != '<')
		at--;
	return text_starts(xml + at, "<graphics");
}

static void name_secrets(const char *before, const char *after, struct name_list *names)
{
	for (size_t i = 1; before[0] && before[i]; i++)
		if (before[i] != after[i] && after[i - 1] != '*')
			name_list_add(names, is_display_password(before, i)
						 ? "the password of its display"
						 : "a password or token in its domain XML");
}

/* The digests of `apply` would let a reader of the storage try passwords. Without them it sets these again. */
static void drop_digests(Hv__VmAdd *add)
{
	size_t kept = 0;

	for (size_t i = 0; i < add->n_attributes; i++)
		if (name_suggests_secret(add->attributes[i]->key))
			message_freep(&add->attributes[i]);
		else
			add->attributes[kept++] = add->attributes[i];
	add->n_attributes = kept;
}

void vm_record_redact(Hv__VmRecord *r)
{
	_cleanup_free_ char *xml = hv_xstrdup(r->vm->xml), *changes = hv_xstrdup(r->vm->changes);
	_cleanup_name_list_ struct name_list names = {0};

	drop_digests(r->vm);
	redact_message(&r->base, &(struct redaction){0});
	name_secrets(xml, r->vm->xml, &names);
	name_secrets(changes, r->vm->changes, &names);
	texts_set(&r->left_out, &r->n_left_out, names.at, names.count);
}
