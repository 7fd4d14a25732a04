/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/restore.h"

#include "proto/new_files.h"
#include "resource/controller/backup/waiting.h"
#include "resource/controller/task/task_kind.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/rule.h"
#include "resource/state/level.h"

bool restore_makes_local_files(const struct cluster *c, const Hv__VmFiles *files)
{
	const char *folder;

	if (!gate_open(c, GATE_RESTORE_PLACES))
		return local_path(c, files->folder);
	for (size_t i = 0; (folder = new_folder_at(files, i)); i++)
		if (local_path(c, folder))
			return true;
	return false;
}

const struct rule *restore_rule_against(const struct cluster *c, const struct vm *vm,
					const struct node *n)
{
	const struct rule *r = rule_excludes(vm, n->id);
	_cleanup_task_data_ Hv__VmFiles *files = NULL;

	if (!r || vm->node || !gate_open(c, GATE_RECOVERY) ||
	    !(task_at(vm, "files-begin") || task_at(vm, "backup-restore") ||
	      task_at(vm, "replace-switch") || task_at(vm, "files-undo")))
		return NULL;
	files = task_data(vm, &hv__vm_files__descriptor);
	if (!files->backup || (files->replacement && files->replacement->keeps_disks &&
			       fitness_disk_host(vm) == n->id))
		return NULL;
	return !files->force && restore_makes_local_files(c, files) ? r : NULL;
}

void restore_note_run(const struct cluster *c, struct vm *vm, const Hv__VmFiles *files)
{
	if (!gate_open(c, GATE_RESTORE_PLACES))
		return;
	free(vm->restore_run);
	vm->restore_run = hv_name_valid(files->restore_run) ? hv_xstrdup(files->restore_run) : NULL;
	if (files->backup && gate_open(c, GATE_RESTORE_LIST))
		vm->restored_index = c->index;
}

void restore_note_result(struct cluster *c, const struct vm *vm, const Hv__VmFiles *files,
			 enum hv_rc rc)
{
	if (rc == HV_CORRUPT && files->backup && task_at(vm, "backup-restore"))
		backup_damage_found(c, files->backup, vm->name);
}

bool restore_is_task_of(const struct vm *vm)
{
	const struct task_kind *kind = vm->task ? task_kind_find(vm->task->kind) : NULL;

	return kind == &task_restore || kind == &task_replace;
}

void restore_name_writer(struct cluster *c, struct vm *vm, hv_node_id host)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	if (restore_makes_local_files(c, files))
		vm->task->writer = host;
}

/* With --force the new folder may be the host's own. */
bool restore_is_movable(const struct cluster *c, const struct vm *vm)
{
	_cleanup_task_data_ Hv__VmFiles *files = NULL;

	if (!gate_open(c, GATE_RESTORE_MOVES) || !restore_is_task_of(vm) ||
	    !task_at(vm, "backup-restore"))
		return false;
	files = task_data(vm, &hv__vm_files__descriptor);
	return !files->force && !files->instant && !restore_makes_local_files(c, files);
}

char *restore_run_of(const struct vm *vm)
{
	_cleanup_task_data_ Hv__VmFiles *files = NULL;

	if (!restore_is_task_of(vm))
		return hv_xstrdup(vm->restore_run ? vm->restore_run : "");
	files = task_data(vm, &hv__vm_files__descriptor);
	return hv_xstrdup(hv_name_valid(files->restore_run) ? files->restore_run : "");
}
