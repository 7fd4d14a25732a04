/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/clone.h"

#include "proto/message.h"
#include "resource/state/level.h"

/* ---- admission */

bool clone_shares(const struct cluster *c, const Hv__VmTask *cmd)
{
	const struct vm *original = cluster_vm_by_name(c, cmd->other);
	_cleanup_message_ Hv__VmFiles *files = NULL;

	if (!original || !gate_open(c, GATE_TEMPLATES) || strcmp(cmd->kind, "clone") != 0)
		return false;
	files = message_unpack(&hv__vm_files__descriptor, cmd->data);
	return original->is_template || (files && (files->live || *files->snapshot));
}

static bool has_file(const struct snapshot_tree *t, const struct vm_snapshot *s, const char *path)
{
	for (size_t i = 0; i < s->n_disks; i++)
		if (strcmp(snapshot_file_get(t, s->disks[i].file)->path, path) == 0)
			return true;
	return false;
}

bool clone_copies_only_snapshot(const struct vm *original, const Hv__VmFiles *files)
{
	const struct vm_snapshot *s = snapshot_find(&original->snapshots, files->snapshot);

	for (size_t i = 0; s && i < files->n_files; i++)
		if (files->files[i]->kind == HV__NEW_FILE__KIND__DISK &&
		    !has_file(&original->snapshots, s, files->files[i]->source))
			return false;
	return s;
}

struct answer clone_admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			  const void *data)
{
	const struct vm *original = cluster_vm_by_name(c, cmd->other);
	const Hv__VmFiles *files = data;

	if (!original)
		return answer_no(HV_BAD_INPUT, NULL, "a clone needs an original");
	if (!gate_open(c, GATE_TEMPLATES))
		return answer_ok(0);
	if (files->awaited_op || (files->live && *files->snapshot))
		return answer_no(HV_BAD_INPUT, NULL, "the request to clone a VM is malformed");
	if (files->thin && !original->is_template)
		return answer_no(HV_REFUSED, SAME_WITH("--full"), "VM " SUBJECT " is no template",
				 original->name);
	if (*files->snapshot && !clone_copies_only_snapshot(original, files))
		return answer_no(HV_TRY_AGAIN, SAME_COMMAND " again", CLONE_CHANGED);
	return answer_ok(0);
}

/* ---- the order of steps */

const char *clone_next(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	const struct snapshot_tree *t = &cluster_vm(c, vm->task->other)->snapshots;
	const struct vm_snapshot *s = snapshot_find(t, files->snapshot);
	bool copies = !task_ends(next) && strcmp(next, "files-make") == 0;
	bool is_over = task_ends(next) || strcmp(next, "start") == 0;

	if (copies && s) {
		message_set(&files->snapshot_definition, snapshot_file_get(t, s->definition)->path);
		task_set_data(vm, &files->base);
	}
	if (!files->live || task_at(vm, "start"))
		return next;
	if (task_at(vm, CLONE_MERGE))
		return files->start && !vm->task->rc ? "start" : TASK_END;
	if (copies && !s)
		return CLONE_TAKE;
	if (!is_over || !s)
		return next;
	if (s->running && !s->frozen)
		task_note(vm, "the guest was not frozen, so the clone boots as after a power cut");
	return CLONE_MERGE;
}
