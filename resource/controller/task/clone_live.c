/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes and deletes the temporary snapshot of a live clone. */
#include "proto/code_list.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/task/clone.h"

#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/task/task.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

static struct answer ask_original(struct cluster *c, const struct vm *vm, const struct vm *original,
				  char *name)
{
	bool takes = task_at(vm, CLONE_TAKE);
	_cleanup_free_ char *actor = hv_xasprintf("clone %s", vm->name);
	_cleanup_free_ char *summary =
	    hv_xasprintf("%s snapshot %s", takes ? "create" : "delete", name);
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	struct answer a;

	d.action =
	    takes ? HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE : HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE;
	d.name = name;
	d.description = actor;
	task.name = original->name;
	task.kind = (char *)task_snapshot.name;
	task.summary = summary;
	task.data = message_pack(&d.base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	a = conflicts_check(c, &cmd, CONFLICTS_ALL);
	if (a.rc == HV_OK)
		a = admin_vm_task(c, actor, &task);
	free(task.data.data);
	return a;
}

/* The clone is whole, so a merge that has failed is only a warning. */
static void end_step(struct cluster *c, struct vm *vm, const Hv__VmFiles *files, enum hv_rc rc,
		     const char *why)
{
	const struct vm *original = cluster_vm(c, vm->task->other);
	_cleanup_free_ char *text = NULL;

	if (task_at(vm, CLONE_TAKE) && rc == HV_OK &&
	    !clone_copies_only_snapshot(original, files)) {
		task_step_ended(c, vm, HV_TRY_AGAIN, CLONE_CHANGED ": repeat the command", NULL);
	} else if (rc == HV_OK) {
		task_step_ended(c, vm, HV_OK, "", NULL);
	} else if (task_at(vm, CLONE_TAKE)) {
		text = hv_xasprintf("no snapshot of VM '%s' was taken: %s", original->name, why);
		task_step_ended(c, vm, rc, text, NULL);
	} else {
		text = hv_xasprintf(
		    HV_WARNING "snapshot %s is not merged, see 'hvcluster vm snapshot list %s': %s",
		    files->snapshot, original->name, why);
		journal(c, SEV_WARNING, "vm", vm->name, "clone", "not cleaned up",
			text + strlen(HV_WARNING));
		task_step_ended_with(c, vm, HV_OK, CODE_WARNS, text, NULL);
	}
}

static void begin_step(struct cluster *c, struct vm *vm, Hv__VmFiles *files)
{
	const struct vm *original = cluster_vm(c, vm->task->other);
	_cleanup_free_ char *name = hv_xasprintf("clone-%llu", (unsigned long long)vm->task->op);
	struct answer a;

	/* A start, as after a failover, comes first. */
	if (!is_armed(c) || (original->state == VM_PENDING && !vm_start_held(original)))
		return;
	a = ask_original(c, vm, original, name);
	if (a.rc == HV_OK) {
		files->awaited_op = a.op;
		message_set(&files->snapshot, name);
		task_set_data(vm, &files->base);
		vm_touch(c, vm);
	} else if (a.rc != HV_BUSY && a.rc != HV_TRY_AGAIN) {
		end_step(c, vm, files, a.rc, a.text);
	}
	free(a.text);
	answer_drop_hint(&a);
}

/* A file becomes the snapshot itself, but an image of Ceph is still written to. */
static void read_from_snapshot(const struct vm *original, Hv__VmFiles *files)
{
	const struct vm_snapshot *s = snapshot_find(&original->snapshots, files->snapshot);

	for (size_t k = 0; s && k < s->n_disks; k++) {
		const char *path = snapshot_file_get(&original->snapshots, s->disks[k].file)->path;

		for (size_t i = 0; *path != '/' && i < files->n_files; i++) {
			size_t len = strlen(files->files[i]->source);

			if (strncmp(path, files->files[i]->source, len) == 0 && path[len] == '@')
				message_set(&files->files[i]->source, path);
		}
	}
}

void clone_settle(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__VmFiles *files = NULL;
	const struct operation *op;

	if (vm->task->data && vm->task->data->missing) /* in `replay` */
		return;
	files = task_data(vm, &hv__vm_files__descriptor);
	op = cluster_op(c, files->awaited_op);
	if (!files->awaited_op) {
		begin_step(c, vm, files);
	} else if (!op || op->state != OP_RUNNING) {
		files->awaited_op = 0;
		if (gate_open(c, GATE_RBD_CLONES))
			read_from_snapshot(cluster_vm(c, vm->task->other), files);
		task_set_data(vm, &files->base);
		end_step(c, vm, files, op ? op->rc : HV_OK, op && op->text ? op->text : "");
	}
}
