/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/need_question.h"

#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/save_path.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/snapshot.pb-c.h"
#include "resource/state/state_fields.h"

#include <string.h>

static void *data_of(const struct vm *vm, const ProtobufCMessageDescriptor *type)
{
	const struct content *data = vm->task->data;

	return data ? protobuf_c_message_unpack(type, NULL, data->len, data->data) : NULL;
}

static void add_file(Hv__NeedQuestion *q, const char *path)
{
	if (*path == '/')
		MESSAGE_APPEND(q, files, hv_xstrdup(path));
}

/* ---- which files a step endangers. False: none. */

/* The host knows which files go with the VM. */
static bool of_delete(const struct vm *vm _unused_, Hv__NeedQuestion *q _unused_)
{
	return true;
}

static bool of_change(const struct vm *vm, Hv__NeedQuestion *q)
{
	for (size_t i = 0; i < vm->task->n_claims; i++)
		add_file(q, vm->task->claims[i]);
	return q->n_files;
}

static bool of_detached(const struct vm *vm, Hv__NeedQuestion *q)
{
	_cleanup_message_ Hv__VmChange *change = data_of(vm, &hv__vm_change__descriptor);

	add_file(q, change ? change->old_file : "");
	return q->n_files;
}

static bool of_commit(const struct vm *vm, Hv__NeedQuestion *q)
{
	const struct snapshot_file *overlay = snapshot_next_merge(&vm->snapshots);

	if (overlay) {
		add_file(q, snapshot_file_get(&vm->snapshots, overlay->backing)->path);
		add_file(q, overlay->path);
	}
	return overlay;
}

static bool of_remove(const struct vm *vm, Hv__NeedQuestion *q)
{
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		if (snapshot_file_removable(&vm->snapshots, &vm->snapshots.files[i]))
			add_file(q, vm->snapshots.files[i].path);
	return q->n_files;
}

/* The disks get new overlays on the snapshot's files, and lose their present ones. */
static void play_revert(struct snapshot_tree *t, const struct vm_snapshot *s)
{
	for (size_t k = 0; k < s->n_disks && t->n_files < SNAPSHOT_FILES_MAX; k++) {
		uint32_t root = snapshot_file_root(t, s->disks[k].file);
		struct snapshot_file *overlay;

		for (size_t i = 0; i < t->n_files; i++)
			if (t->files[i].attached && snapshot_file_root(t, t->files[i].id) == root)
				t->files[i].top = t->files[i].attached = false;
		overlay = snapshot_file_add(t, "new", "qcow2", s->disks[k].file);
		overlay->top = overlay->attached = true;
	}
}

static void play_cleanup(struct snapshot_tree *t, Hv__NeedQuestion *q)
{
	while (snapshot_cleanup_due(t)) {
		const struct snapshot_file *overlay;

		for (size_t i = t->n_files; i--;)
			if (snapshot_file_removable(t, &t->files[i])) {
				add_file(q, t->files[i].path);
				snapshot_file_drop(t, &t->files[i]);
			}
		overlay = snapshot_next_merge(t);
		if (!overlay)
			break;
		add_file(q, snapshot_file_get(t, overlay->backing)->path);
		if (!overlay->created)
			break;
		snapshot_merged(t, snapshot_file_get(t, overlay->id));
	}
}

/* Plays the whole task on a copy of the tree, so that a refusal comes before the first change. */
static bool of_snapshot_task(const struct vm *vm, Hv__NeedQuestion *q)
{
	_cleanup_message_ Hv__SnapshotTask *d = data_of(vm, &hv__snapshot_task__descriptor);
	struct record_writer packed = {0};
	struct snapshot_tree t = {0};
	struct vm_snapshot *s;

	if (!d || d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		return false;
	record_put(&packed, &record_snapshot_tree, &vm->snapshots);
	snapshot_tree_decode(packed.data, packed.len, &t);
	free(packed.data);
	s = snapshot_find(&t, d->name);
	if (s && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		play_revert(&t, s);
	if (s && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE)
		snapshot_drop(&t, s);
	while (t.n_items && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE_ALL)
		snapshot_drop(&t, t.items);
	play_cleanup(&t, q);
	record_clear(&record_snapshot_tree, &t);
	return q->n_files;
}

#define KEEP_SNAPSHOTS "leave the snapshots as they are while it is needed"

static const struct row {
	const char *step;
	bool (*endangers)(const struct vm *vm, Hv__NeedQuestion *q);
	enum { ITS_ALL, ITS_SNAPSHOTS, ITS_NONE } own; /* the VM's files that are no obstacle */
	const char *way_out;
} rows[] = {
    {"files-check-delete", of_delete, ITS_ALL, "leave out --delete-disks"},
    {"files-delete", of_delete, ITS_ALL, "leave out --delete-disks"},
    {"change-check", of_change, ITS_NONE, "leave this file as it is"},
    {"change-delete", of_detached, ITS_NONE, "keep the file, which is detached now"},
    {"snapshot-inspect", of_snapshot_task, ITS_SNAPSHOTS, KEEP_SNAPSHOTS},
    {"snapshot-commit", of_commit, ITS_SNAPSHOTS, KEEP_SNAPSHOTS},
    {"snapshot-remove", of_remove, ITS_SNAPSHOTS, KEEP_SNAPSHOTS},
};

/* ---- what the VMs keep */

static void read_vm(const struct vm *vm, struct kept_list *list)
{
	_cleanup_free_ char *joined = NULL, *why = NULL;
	const char *const memory[] = {vm->saved.file, vm->saved.leftover};
	size_t len = vm->xml->len;
	const void *xml =
	    vm->changes && vm_xml(vm, &joined, &len, &why) ? (void *)joined : vm->xml->data;

	kept_read(xml, len, list);
	for (size_t i = 0; i < vm->snapshots.n_files; i++)
		kept_add_disk(vm->snapshots.files[i].path, list);
	for (size_t i = 0; vm->task && i < vm->task->n_claims; i++)
		kept_add_disk(vm->task->claims[i], list);
	for (size_t i = 0; i < ARRAY_SIZE(memory); i++) {
		_cleanup_free_ char *path = memory[i] ? save_path(xml, len, memory[i]) : NULL;

		kept_add_disk(path, list);
	}
}

static void add_other(Hv__NeedQuestion *q, const struct vm *vm, const struct kept *k)
{
	Hv__KeptFile *file;

	if (*k->path != '/' && !*k->pool)
		return;
	file = MESSAGE_NEW(kept_file);
	message_set(&file->vm, vm->name);
	message_set(&file->path, k->path);
	message_set(&file->pool, k->pool);
	file->raw = k->raw;
	file->disk = k->kind == KEPT_DISK || k->kind == KEPT_BASE;
	MESSAGE_APPEND(q, others, file);
}

static bool is_own(const struct row *row, const struct vm *vm, const Hv__NeedQuestion *q,
		   const struct kept *k)
{
	if (row->own == ITS_ALL)
		return true;
	if (row->own == ITS_SNAPSHOTS)
		return snapshot_file_find(&vm->snapshots, k->path) || k->kind == KEPT_BASE;
	for (size_t i = 0; i < q->n_files; i++)
		if (strcmp(q->files[i], k->name) == 0 || strcmp(q->files[i], k->path) == 0)
			return true;
	return false;
}

static void add_kept(const struct cluster *c, const struct vm *asker, const struct row *row,
		     Hv__NeedQuestion *q)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		_cleanup_kept_ struct kept_list list = {0};

		read_vm(vm, &list);
		for (const struct kept *k = list.at; k < list.at + list.count; k++)
			if (vm == asker && is_own(row, vm, q, k))
				MESSAGE_APPEND(q, own, hv_xstrdup(k->path));
			else
				add_other(q, vm, k);
	}
}

Hv__NeedQuestion *need_question(const struct cluster *c, const struct vm *vm)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	for (const struct row *row = rows; row < rows + ARRAY_SIZE(rows); row++) {
		if (strcmp(row->step, vm->task->step) != 0 || !row->endangers(vm, q))
			continue;
		message_set(&q->way_out, row->way_out);
		add_kept(c, vm, row, q);
		return steal_ptr(q);
	}
	return NULL;
}
