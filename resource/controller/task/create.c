/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tasks that add a VM together with its files, and the export of one. */
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/backup/salvage.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/task/clone.h"
#include "resource/controller/task/fill.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/state/level.h"
#include "resource/state/nic_addresses.h"

/* clang-format off */
#define NEW_VM_STEPS(make, where, ...) { \
	{"files-begin", STEP_CANCELLABLE | STEP_ON_NAMED_HOST, "files-check-shared", .on_error = "files-undo"}, \
	{"files-check-shared", STEP_CANCELLABLE | STEP_ON_EVERY_HOST, make, .on_error = "files-undo"}, \
	{make, STEP_CANCELLABLE | (where), .on_error = "files-undo", .timeout_s = STEP_LONG_S}, \
	{"start", .flags = STEP_START}, \
	{"files-undo", .timeout_s = STEP_LONG_S}, \
	{"files-undo-own", .flags = STEP_ON_NAMED_HOST}, \
	__VA_ARGS__ \
}
/* clang-format on */

/* An image or an archive may be a local file of the host that was asked. */
static const struct task_step create_steps[] = NEW_VM_STEPS("files-make", STEP_ON_NAMED_HOST);
/* A clone needs shared storage only, so another host takes over from one that dies. */
static const struct task_step clone_steps[] =
    NEW_VM_STEPS("files-make", 0, {CLONE_TAKE, .next = "files-make", .on_error = "files-undo"},
		 {.name = CLONE_MERGE});
static const struct task_step restore_steps[] = NEW_VM_STEPS("backup-restore", 0);

static const struct task_step export_steps[] = {
    {"files-export", STEP_CANCELLABLE | STEP_ON_NAMED_HOST, .on_error = "files-undo",
     .timeout_s = STEP_LONG_S},
    {"files-undo", .timeout_s = STEP_LONG_S},
};

static const char *begin_create(struct cluster *c, struct vm *vm, const char *next)
{
	vm_attribute_set(c, vm, "guest_panic", "reset");
	vm_attribute_set(c, vm, "guest_watchdog", "reset");
	return next;
}

static const char *begin_clone(struct cluster *c, struct vm *vm, const char *next)
{
	const struct vm *original = vm_get(c, vm->task->other);

	for (size_t i = 0; i < vm_attribute_count(); i++) {
		_cleanup_free_ char *value = vm_attribute_text(original, i);

		/* Labels and addresses come with the command. */
		if (!attribute_is_label(vm_attribute_at(i)->key) &&
		    strcmp(vm_attribute_at(i)->key, NIC_ADDRESSES_KEY) != 0)
			vm_attribute_set(c, vm, vm_attribute_at(i)->key, value);
	}
	/* The clone may have less memory than its original. */
	if (gate_open(c, GATE_TEMPLATES) && vm->memory_ceiling_mib > vm->mem_mib)
		vm_attribute_set(c, vm, "memory_ceiling", "off");
	if (gate_open(c, GATE_TEMPLATES) && vm->memory_floor_mib > vm->mem_mib)
		vm_attribute_set(c, vm, "memory_floor", "off");
	return next;
}

static struct answer admit_restore(const struct cluster *c, const struct vm *vm,
				   const Hv__VmTask *cmd, const void *data)
{
	const Hv__BackupSource *source = ((const Hv__VmFiles *)data)->backup;

	if (!gate_open(c, GATE_BACKUP))
		return answer_closed(gate_level(GATE_BACKUP), gate_what(GATE_BACKUP));
	if (!source || *cmd->other || source->n_attribute_keys != source->n_attribute_values)
		return answer_no(HV_BAD_INPUT, NULL, "the request to restore a VM is malformed");
	if (!cluster_backup_target(c, source->target))
		return answer_no_backup_target(c, source->target);
	return gate_open(c, GATE_REPLACE) ? fill_admit(NULL, data) : answer_ok(0);
}

/*
 * A later release may have made the point, with attributes that this level lacks. A VM with a task
 * must be managed. A copy has lost the disks that were skipped, and new ones may get their names.
 */
static bool is_restored(const struct cluster *c, const Hv__VmFiles *files, const char *key,
			const char *value)
{
	const char *help;

	return vm_attribute_check(key, value, &help) == HV_OK &&
	       vm_attribute_level(key) <= c->feature && strcmp(key, "managed") != 0 &&
	       !attribute_is_label(key) && strcmp(key, NIC_ADDRESSES_KEY) != 0 &&
	       (files->keeps_identity || strcmp(key, "backup_skip") != 0 ||
		(files->from_trash.len && gate_open(c, GATE_WHOLE_UNDO)));
}

void task_restore_attributes(struct cluster *c, struct vm *vm, const Hv__VmFiles *files,
			     const Hv__BackupSource *source)
{
	for (size_t i = 0; i < source->n_attribute_keys; i++)
		if (is_restored(c, files, source->attribute_keys[i], source->attribute_values[i]))
			vm_attribute_set(c, vm, source->attribute_keys[i],
					 source->attribute_values[i]);
}

static const char *begin_restore(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	Hv__BackupSource *source = files->backup;

	task_restore_attributes(c, vm, files, source);
	message_set(&source->target, cluster_backup_target(c, source->target)->name);
	task_set_data(vm, &files->base);
	return next;
}

/* The folder is only a work folder then, on the host that writes the files. */
static bool keeps_no_folder(const struct cluster *c, const Hv__VmFiles *files)
{
	return *files->pool && gate_open(c, GATE_POOL_FILES);
}

/* With --force the folder may be the named host's own, which the other hosts cannot clean up. */
static bool may_have_own_files(const struct cluster *c, const struct vm *vm,
			       const Hv__VmFiles *files)
{
	const struct node *named = cluster_node(c, vm->task->named);

	return gate_open(c, GATE_UNDO_OWN) &&
	       (files->force || keeps_no_folder(c, files) || restore_makes_local_files(c, files)) &&
	       named && named->id != vm->task->node && node_reachable(named);
}

/* A VM with complete files stays, also if its first start fails. */
static const char *take_result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	restore_note_result(c, vm, files, rc);
	if (rc == HV_OK && vm->task->provisional && !keeps_no_folder(c, files) &&
	    restore_makes_local_files(c, files)) {
		vm->fitness.disk_host = vm->task->node;
		if (task_at(vm, "files-begin"))
			return task_step_find(task_kind_find(vm->task->kind), "files-check-shared")
			    ->next;
	}
	if (task_at(vm, "files-check-shared"))
		vm->task->node =
		    vm->task->named; /* the next step prefers the host that made the folder */
	if ((task_at(vm, "files-make") || task_at(vm, "backup-restore")) && rc == HV_OK) {
		vm->task->provisional = false;
		restore_note_run(c, vm, files);
		salvage_record(c, vm, files);
		if (files->keeps_identity)
			replica_decline_former(c, vm);
		if (task_at(vm, "backup-restore") && files->instant && files->backup &&
		    gate_open(c, GATE_REPLACE))
			return fill_begin(c, vm, files);
		return files->start ? "start" : TASK_END;
	}
	if (task_at(vm, "files-undo") && may_have_own_files(c, vm, files))
		return "files-undo-own";
	if (task_at(vm, "start") && rc != HV_OK) {
		_cleanup_free_ char *why = vm->task->text;

		vm->task->text = hv_xasprintf("the VM exists, but does not run yet: %.400s", why);
	}
	return next;
}

static const char *take_clone_result(struct cluster *c, struct vm *vm, enum hv_rc rc,
				     const char *next)
{
	next = take_result(c, vm, rc, next);
	return vm->task->shares_other ? clone_next(c, vm, next) : next;
}

static char *copies_other_disk(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct vm *original = cluster_vm(c, vm->task->other);

	if (task_at(vm, "files-export"))
		return task_lacks_disk(c, vm, n);
	return original && task_at(vm, "files-make") ? task_lacks_disk(c, original, n) : NULL;
}

#define FILES_TASK(table)                                                                          \
	.data = &hv__vm_files__descriptor, .steps = table, .n_steps = ARRAY_SIZE(table)

const struct task_kind task_create = {
    .name = "create",
    .flags = TASK_CREATES,
    FILES_TASK(create_steps),
    .begin = begin_create,
    .result = take_result,
};

const struct task_kind task_import = {
    .name = "import",
    .flags = TASK_CREATES,
    FILES_TASK(create_steps),
    .begin = begin_create,
    .result = take_result,
};

const struct task_kind task_restore = {
    .name = "restore",
    .flags = TASK_CREATES,
    FILES_TASK(restore_steps),
    .admit = admit_restore,
    .begin = begin_restore,
    .result = take_result,
};

const struct task_kind task_clone = {
    .name = "clone",
    .flags = TASK_CREATES,
    FILES_TASK(clone_steps),
    .admit = clone_admit,
    .begin = begin_clone,
    .result = take_clone_result,
    .wrong_host = copies_other_disk,
};

const struct task_kind task_export = {
    .name = "export",
    .flags = TASK_NEEDS_STOPPED | TASK_OWNS_DISKS,
    FILES_TASK(export_steps),
    .wrong_host = copies_other_disk,
};
