/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The facts about a VM that a host needs to put it into the trash. */
#include "clusterd/mirrors/trash.h"

#include "base/text.h"
#include "proto/host_copy.h"
#include "proto/message.h"
#include "proto/new_files.h"
#include "proto/text_digest.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/task/trash.h"
#include "resource/placement/storage.h"
#include "resource/state/firewall.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"
#include "resource/state/vm_ties.h"

#include <inttypes.h>

/* A storage that fails is listed too, if the host should have it: a full one needs its watch most. */
Hv__HvTrash *trash_places(const struct cluster *c, hv_node_id host)
{
	const struct node *n = cluster_node(c, host);
	Hv__HvTrash *told = MESSAGE_NEW(hv_trash);

	told->on = cluster_trash_days(c);
	for (size_t i = 0; n && i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);
		bool has_trash = storage_kind_takes_volumes(s->kind, s->source && *s->source);

		if (has_trash && storage_standing(s, n) != STANDING_EXCLUDED)
			MESSAGE_APPEND(told, places, hv_xstrdup(s->place));
	}
	return told;
}

static Hv__TrashOrder *order_of(const struct cluster *c, const struct vm *vm, hv_node_id host)
{
	_cleanup_message_ Hv__HvTrash *told = trash_places(c, host);
	Hv__TrashOrder *order = MESSAGE_NEW(trash_order);
	Hv__TrashEntry *e = order->entry = MESSAGE_NEW(trash_entry);
	Hv__TrashRecord *r = order->record = MESSAGE_NEW(trash_record);

	texts_set(&order->places, &order->n_places, told->places, told->n_places);
	order->days = cluster_trash_days(c);
	order->undoes = gate_open(c, GATE_WHOLE_UNDO);
	message_set(&e->vm, vm->name);
	message_set(&e->uuid, vm->uuid);
	message_set(&e->project, vm->project ? vm->project : "");
	message_set(&e->node, node_name(c, host));
	e->wall_ms = cluster_wall_ms(c);
	r->is_template = vm->is_template;
	r->template_id = vm->template_id;
	r->replicated = vm->replica || vm->was_replicated;
	r->is_copy = vm_is_replica_copy(vm);
	r->attributes = MESSAGE_NEW(backup_source);
	for (size_t i = 0; i < vm_attribute_count(); i++) {
		char *groups = strcmp(vm_attribute_at(i)->key, "firewall") == 0
				   ? firewall_carried(c, vm)
				   : NULL;

		if (!groups && !vm_attribute_in_backup(vm, i))
			continue;
		MESSAGE_APPEND(r->attributes, attribute_keys, hv_xstrdup(vm_attribute_at(i)->key));
		MESSAGE_APPEND(r->attributes, attribute_values,
			       groups ? groups : vm_attribute_text(vm, i));
	}
	return order;
}

static void add_snapshots(Hv__TrashOrder *order, const struct snapshot_tree *t)
{
	struct record_writer tree = {0};

	record_put(&tree, &record_snapshot_tree, t);
	order->record->snapshots = (ProtobufCBinaryData){tree.len, tree.data};
	order->entry->snapshots = (uint32_t)t->n_items;
	for (size_t i = 0; i < t->n_files; i++) {
		MESSAGE_APPEND(order->record, snapshot_files, hv_xstrdup(t->files[i].path));
		if (t->files[i].format && strcmp(t->files[i].format, "qcow2") == 0)
			MESSAGE_APPEND(order, overlays, hv_xstrdup(t->files[i].path));
	}
}

/* The removal has ended the replication and the intent by now. */
static void add_removal(Hv__TrashOrder *order, const struct cluster *c, const struct vm *vm)
{
	const struct trashed_vm *t = cluster_trashed_vm(c, vm->uuid);
	Hv__VmTies *ties;

	if (!t)
		return;
	order->entry->was_running = t->was_started;
	ties = order->record->ties = vm_ties_of(c, vm);
	message_set(&ties->replica_site, t->site ? t->site : "");
	message_set(&ties->replica_host, t->copy_host ? t->copy_host : "");
}

static void add_circumstances(Hv__TrashOrder *order, const struct cluster *c, const struct vm *vm)
{
	const struct task_kind *kind = task_kind_find(vm->task->kind);
	_cleanup_task_data_ Hv__SnapshotTask *revert =
	    kind == &task_snapshot ? task_data(vm, kind->data) : NULL;
	const char *current = revert ? revert->former_parent : vm->snapshots.current;

	order->entry->was_running = revert ? revert->was_started : vm->intent == INTENT_STARTED;
	message_set(&order->record->current_snapshot, current ? current : "");
	if (kind == &task_delete)
		add_removal(order, c, vm);
}

/* The time keeps the ID apart from those of a former cluster, whose operations had the same numbers. */
ProtobufCBinaryData trash_order_of_task(const struct cluster *c, const struct vm *vm,
					hv_node_id host)
{
	const struct vm_task *t = vm->task;
	_cleanup_message_ Hv__TrashOrder *order = NULL;
	_cleanup_message_ Hv__Fill *fill = NULL;
	_cleanup_free_ char *task = NULL, *digest = NULL;

	if (!t->trashes && !cluster_trash_days(c))
		return (ProtobufCBinaryData){0};
	order = order_of(c, vm, host);
	task = hv_xasprintf("%s %" PRIu64 " %" PRIu64, vm->uuid, t->op,
			    cluster_op(c, t->op)->began_us);
	digest = text_digest(task);
	order->entry->id = hv_xstrndup(digest, TRASH_ID_LEN);
	message_set(&order->entry->cause, t->summary);
	if (!t->trashes || !order->days) /* a task ends as it has begun */
		order->days = t->trashes;
	add_snapshots(order, &vm->snapshots);
	add_circumstances(order, c, vm);
	fill = t->flags & TASK_SUPERSEDES_FILL ? backup_fill_of(vm) : NULL;
	for (size_t i = 0; fill && i < fill->n_disks; i++)
		MESSAGE_APPEND(order, unfilled, fill_path(fill, i));
	return message_pack(&order->base);
}

ProtobufCBinaryData trash_order_of_chores(const struct cluster *c, const struct vm *vm,
					  hv_node_id host, uint32_t chores)
{
	_cleanup_message_ Hv__TrashOrder *order = NULL;

	if (!cluster_trash_days(c) || (chores & CHORE_PURGE) ||
	    (vm->task && task_kind_find(vm->task->kind) == &task_delete && !vm->task->trashes))
		return (ProtobufCBinaryData){0};
	order = order_of(c, vm, host);
	return message_pack(&order->base);
}
