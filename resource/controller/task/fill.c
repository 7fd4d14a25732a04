/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/fill.h"

#include "proto/message.h"
#include "proto/new_files.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define DROP "files-drop"

static const struct task_step steps[] = {
    {FILL_STEP, STEP_FILLS, .on_error = FILL_STEP, .timeout_s = STEP_LONG_S},
    {DROP, STEP_YIELDS | STEP_DISPENSABLE, .timeout_s = 600, .optional = true},
};

/* ---- the beginning */

static bool is_replaced(const Hv__Replacement *r, const Hv__Fill *fill, size_t disk)
{
	_cleanup_free_ char *path = fill_path(fill, disk);

	for (size_t i = 0; r && i < r->n_old_files; i++)
		if (strcmp(r->old_files[i], path) == 0)
			return true;
	return false;
}

struct answer fill_admit(const struct vm *vm, const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__Fill *present = vm ? backup_fill_of(vm) : NULL;

	for (size_t i = 0; present && i < present->n_disks; i++)
		if (!is_replaced(files->replacement, present, i))
			return answer_no(HV_REFUSED, "a restore that replaces this disk, too",
					 "disk %s of VM " SUBJECT
					 " is not complete yet, and would stay so",
					 present->disks[i], vm->name);
	if (files->instant &&
	    (!hv_name_valid(files->backup->point) || !hv_uuid_valid(files->backup->uuid)))
		return answer_no(HV_BAD_INPUT, NULL, "the request to restore a VM is malformed");
	return answer_ok(0);
}

/* No such step is sent once the restore has begun (backup_restorer()). */
bool fill_awaits_prune(const struct cluster *c, const struct vm *vm)
{
	_cleanup_task_data_ Hv__VmFiles *files =
	    task_at(vm, "backup-restore") && gate_open(c, GATE_REPLACE)
		? task_data(vm, &hv__vm_files__descriptor)
		: NULL;
	const struct backup_run *run = files && files->instant && files->backup
					   ? cluster_backup_run(c, files->backup->uuid)
					   : NULL;

	return run && run->step_op && backup_removes_points(run) &&
	       strcmp(run->target, files->backup->target) == 0;
}

/* Takes `fill`. */
static const char *turn_into_fill(const struct cluster *c, struct vm *vm, Hv__Fill *fill)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	struct vm_task *t = vm->task;

	files->fill = fill;
	task_set_data(vm, &files->base);
	free(t->kind);
	t->kind = hv_xstrdup(task_fill.name);
	free(t->summary);
	t->summary = hv_xasprintf(WORDED(c, "fill the disks from restore point %s on target %s",
					 "fill the disks from point %s on target %s"),
				  fill->source->point, fill->source->target);
	while (t->n_claims) /* the definition names the files */
		free(t->claims[--t->n_claims]);
	free(steal_ptr(t->claims));
	free(steal_ptr(t->text));
	t->codes = 0;
	t->rc = HV_OK;
	t->flags = 0;
	return FILL_STEP;
}

static Hv__Replacement *former_files(const Hv__Replacement *r)
{
	Hv__Replacement *former = MESSAGE_NEW(replacement);

	message_set(&former->remarks, r->remarks);
	former->shared = r->shared;
	for (size_t i = 0; i < r->n_old_files; i++)
		MESSAGE_APPEND(former, old_files, hv_xstrdup(r->old_files[i]));
	return former;
}

const char *fill_begin(struct cluster *c, struct vm *vm, const Hv__VmFiles *files)
{
	bool is_spread = gate_open(c, GATE_RESTORE_PLACES) && new_folder_at(files, 1);
	Hv__Fill *fill = MESSAGE_NEW(fill);

	fill->source = MESSAGE_NEW(backup_source);
	message_set(&fill->source->target, files->backup->target);
	message_set(&fill->source->uuid, files->backup->uuid);
	message_set(&fill->source->point, files->backup->point);
	message_set(&fill->folder, files->folder);
	for (size_t i = 0; i < files->n_files; i++) {
		const char *name = files->files[i]->name;

		if (files->files[i]->kind != HV__NEW_FILE__KIND__DISK)
			continue;
		MESSAGE_APPEND(fill, disks, hv_xstrndup(name, strcspn(name, ".")));
		if (is_spread)
			MESSAGE_APPEND(fill, folders,
				       hv_xstrdup(new_file_folder(files, files->files[i])));
	}
	fill->former = files->replacement ? former_files(files->replacement) : NULL;
	fill->switch_host = vm->task->named;
	if (files->force) /* the new folder may be this host's own */
		vm->fitness.disk_host = vm->task->node;
	vm_forget_failures(c, vm);
	if (task_start_called_off(vm))
		return turn_into_fill(c, vm, fill);
	task_set_intent(c, vm, INTENT_STARTED);
	if (vm->state == VM_BLOCKED || vm->state == VM_FAILED)
		vm_move(c, vm, VM_PENDING, vm_held_why(vm));
	return turn_into_fill(c, vm, fill);
}

/* ---- superseding */

struct answer fill_check_owner(const struct cluster *c, const Hv__VmTask *task)
{
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	bool supersedes = strcmp(task->kind, "delete") == 0 || strcmp(task->kind, "replace") == 0;
	_cleanup_message_ Hv__Fill *fill = vm && vm_fills(vm) ? backup_fill_of(vm) : NULL;

	if (!fill || !fill->former || !fill->former->n_old_files || !supersedes ||
	    !gate_open(c, GATE_WHOLE_REMOVAL))
		return answer_ok(0);
	return answer_no(HV_REFUSED, "wait for the end of the restore, or ask an administrator",
			 "VM " SUBJECT
			 " is being restored in place, and its former disks would stay behind",
			 vm->name);
}

void fill_supersede(struct cluster *c, struct vm *vm, struct vm_task *former)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	_cleanup_free_ char *text =
	    hv_xasprintf("its place is taken by: %.400s", vm->task->summary);
	struct operation *step = op_get(c, former->step_op);
	struct vm_task *t = vm->task;

	message_freep(&files->fill);
	files->fill = backup_fill_of(&(struct vm){.task = former});
	task_set_data(vm, &files->base);
	t->flags |= TASK_SUPERSEDES_FILL;
	if (step) {
		t->flags |= STEP_AFTER_FILL;
		t->step_op = step->id;
		t->node = step->node;
		step->parent = t->op;
		op_touch(c, step);
		op_cancel(c, step);
	}
	op_end(c, op_get(c, former->op), HV_SUPERSEDED, text);
	record_clear(&record_vm_task, former);
	free(former);
	vm_hold_changed(c, vm);
}

/* The files from before the first restore may be all that is left of the VM. */
void fill_give_up(struct cluster *c, struct vm *vm)
{
	_cleanup_message_ Hv__Fill *fill = backup_fill_of(vm);

	for (size_t i = 0; fill && fill->former && i < fill->former->n_old_files; i++)
		journal(c, SEV_NOTICE, "vm", vm->name, "replaced file", "kept",
			fill->former->old_files[i]);
	if (vm->removing && fill && fill->former && fill->former->n_old_files)
		task_note(vm, "its files from before the restore are kept, such as %.200s",
			  fill->former->old_files[0]);
	vm->task->flags &= ~(uint32_t)TASK_SUPERSEDES_FILL;
}

const char *fill_go_on(struct cluster *c, struct vm *vm)
{
	struct vm_task *t = vm->task;
	const struct operation *op;
	Hv__Fill *fill;

	if (vm->removing)
		fill_give_up(c, vm);
	fill = t->flags & TASK_SUPERSEDES_FILL ? backup_fill_of(vm) : NULL;
	if (!fill)
		return NULL;
	journal(c, SEV_WARNING, "vm", vm->name, t->kind, "not done",
		t->text ? t->text : t->summary);
	t->trashes = cluster_trash_days(c); /* --purge was meant for the task that has failed */
	op = op_begin(c, &(struct op_spec){.kind = OP_VM_TASK, .vm = vm}, NULL);
	if (op) {
		set_remove(&c->tasks, vm);
		op_note(c, op_get(c, t->op), t->codes);
		op_end(c, op_get(c, t->op), t->rc, t->text);
		t->op = op->id;
		set_add(&c->tasks, vm);
	}
	return turn_into_fill(c, vm, fill);
}

/* ---- the task "fill" */

static bool is_valid(const Hv__Fill *fill)
{
	bool valid = fill && fill->source && !fill->former && *fill->folder == '/' &&
		     hv_name_valid(fill->source->point) && hv_uuid_valid(fill->source->uuid);

	for (size_t i = 0; valid && i < fill->n_disks; i++)
		valid = hv_name_valid(fill->disks[i]);
	return valid;
}

/* `hvcluster restore` begins a fill again, for a VM that it has added. A host may run that already. */
static struct answer admit_again(const struct cluster *c, const struct vm *vm,
				 const Hv__VmTask *cmd, const void *data)
{
	const Hv__Fill *fill = ((const Hv__VmFiles *)data)->fill;

	if (!gate_open(c, GATE_REPLACE) || !is_valid(fill) || *cmd->other ||
	    !(vm->restored || vm->node))
		return answer_no(HV_BAD_INPUT, "hvcluster vm restore VM --instant",
				 "only a restore begins a fill");
	if (!cluster_backup_target(c, fill->source->target))
		return answer_no_backup_target(c, fill->source->target);
	return answer_ok(0);
}

static const char *begin_again(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	Hv__BackupSource *source = files->fill->source;

	message_set(&source->target, cluster_backup_target(c, source->target)->name);
	return turn_into_fill(c, vm, steal_ptr(files->fill));
}

/* Outside shared storage, a file of the same name is another disk on another host. */
static bool has_old_file(const Hv__VmFiles *files, hv_node_id host)
{
	return (files->replacement && files->replacement->shared) ||
	       (files->fill && host == files->fill->switch_host);
}

static char *wrong_host(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	if (task_at(vm, FILL_STEP))
		return task_lacks_disk(c, vm, n);
	return has_old_file(files, n->id) ? NULL : hv_xstrdup("the file is on another host");
}

/* No failure is the task's outcome. */
static const char *step_failed(struct vm *vm)
{
	struct vm_task *t = vm->task;

	free(steal_ptr(t->text));
	t->codes = 0;
	t->rc = HV_OK;
	return FILL_STEP;
}

/* From here on the data is as after the switch of a restore in place. */
static const char *filled(struct cluster *c, struct vm *vm, Hv__VmFiles *files)
{
	journal(c, SEV_NOTICE, "vm", vm->name, "disks", "whole", "they need the backup no longer");
	if (!files->fill || !files->fill->former)
		return TASK_END;
	message_freep(&files->backup);
	message_freep(&files->replacement);
	files->backup = steal_ptr(files->fill->source);
	files->replacement = steal_ptr(files->fill->former);
	task_set_data(vm, &files->base);
	if (node_reachable(node_get(c, files->fill->switch_host)))
		vm->task->node = files->fill->switch_host; /* the next step prefers it */
	if (*files->replacement->remarks && !files->replacement->n_old_files)
		task_note(vm, "%s", files->replacement->remarks);
	return files->replacement->n_old_files ? DROP : TASK_END;
}

static const char *take_result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	_cleanup_free_ char *why = reason_sentence(&vm->reason);

	if (task_at(vm, FILL_STEP) && rc != HV_OK)
		return step_failed(vm);
	if (task_at(vm, FILL_STEP) && !task_ends(next))
		return FILL_STEP;
	if (rc == HV_REFUSED && !has_old_file(files, vm->node ? vm->node : vm->task->node))
		rc = HV_NODE_LOST; /* the file was not checked */
	next = task_at(vm, FILL_STEP) ? filled(c, vm, files) : task_replace.result(c, vm, rc, next);
	if (task_ends(next) && (vm->state == VM_FAILED || vm->state == VM_BLOCKED))
		task_note(vm, "the VM does not run: %.300s", why);
	return next;
}

const struct task_kind task_fill = {
    .name = "fill",
    .data = &hv__vm_files__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .asks_need = true,
    .admit = admit_again,
    .begin = begin_again,
    .result = take_result,
    .wrong_host = wrong_host,
};

/* ---- the task "abandon": `vm remove --abandon`, which needs neither the target nor the disks */

static const struct task_step abandon_steps[] = {{"stop", .flags = STEP_SHUT_DOWN}};

static struct answer admit_abandon(const struct cluster *c, const struct vm *vm,
				   const Hv__VmTask *cmd, const void *data)
{
	if (!vm_fills(vm))
		return answer_no(HV_REFUSED, SAME_WITHOUT("--abandon"),
				 "the disks of VM " SUBJECT " do not fill from a backup", vm->name);
	if (vm->state != VM_STOPPED && !((const Hv__VmFiles *)data)->stop_first)
		return answer_no(HV_REFUSED, SAME_WITH("--stop"),
				 "VM " SUBJECT " is %s, not stopped", vm->name,
				 vm_state_name(vm->state));
	return answer_ok(0);
}

static const char *abandoned(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	task_set_intent(c, vm, INTENT_STOPPED);
	vm->removing = true;
	return next;
}

const struct task_kind task_abandon = {
    .name = "abandon",
    .data = &hv__vm_files__descriptor,
    .steps = abandon_steps,
    .n_steps = ARRAY_SIZE(abandon_steps),
    .supersedes_fill = true,
    .admit = admit_abandon,
    .result = abandoned,
};
