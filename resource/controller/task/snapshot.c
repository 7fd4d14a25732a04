/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The task "snapshot": the order of its steps. PURE. At every moment the VM's definition names disks
 * that have all the guest's writes, so the VM may die in any step. (*): changes the definition.
 *
 *   create    inspect, prepare (*), take
 *   revert    inspect, branch, stop, switch (*), start, cleanup
 *   delete    inspect, cleanup
 *   cleanup   until nothing is left (snapshot_tree.h), also after a failure:
 *               remove                       unneeded files
 *               commit, pivot (*), resume    merges the overlay that the guest writes to
 *               commit, rebase               merges any other overlay
 *
 * Create: the definition names the overlay before QEMU does. An empty overlay reads like its base.
 * Merge: the guest is paused from before the pivot until the definition names the base. Both files
 * have the same data meanwhile.
 */
#include "resource/controller/saved.h"
#include "resource/controller/task/snapshot_plan.h"
#include "resource/state/journal.h"

#include <stdio.h>

#define INSPECT "snapshot-inspect"
#define PREPARE "snapshot-prepare"
#define TAKE "snapshot-take"
#define BRANCH "snapshot-branch"
#define STOP "snapshot-stop"
#define SWITCH "snapshot-switch"
#define START "snapshot-start"
#define REMOVE "snapshot-remove"
#define COMMIT "snapshot-commit"
#define PIVOT "snapshot-pivot"
#define RESUME "snapshot-resume"
#define REBASE "snapshot-rebase"
#define ABORT "snapshot-abort"
#define CLEANUP REMOVE /* as a successor: cleanup() chooses the step */
#define ACTION(name) HV__SNAPSHOT_ACTION__SNAPSHOT_##name

/* clang-format off */
static const struct task_step steps[] = {
	{INSPECT, STEP_YIELDS, .next = CLEANUP},
	{PREPARE, STEP_YIELDS, .next = TAKE, .on_error = CLEANUP},
	{TAKE, STEP_PAUSES, .on_error = CLEANUP, .timeout_s = STEP_LONG_S},
	{BRANCH, 0, .next = STOP, .on_error = CLEANUP},
	{STOP, STEP_DESTROY, .next = SWITCH, .on_error = CLEANUP},
	{SWITCH, 0, .next = START, .on_error = CLEANUP},
	{START, STEP_START, .next = CLEANUP, .on_error = CLEANUP, .on_interrupt = CLEANUP},
	{REMOVE, STEP_YIELDS, .next = CLEANUP, .timeout_s = 3600},
	{COMMIT, STEP_YIELDS | STEP_CANCELLABLE, .next = PIVOT, .on_error = ABORT, .timeout_s = STEP_LONG_S},
	{PIVOT, STEP_PAUSES, .next = RESUME, .on_error = ABORT, .on_interrupt = COMMIT},
	{RESUME, STEP_PAUSES, .next = CLEANUP, .on_error = CLEANUP, .on_interrupt = CLEANUP},
	{REBASE, STEP_YIELDS, .next = CLEANUP},
	{ABORT, STEP_PAUSES, .on_error = ABORT, .on_interrupt = TASK_END},
};
/* clang-format on */

/* ---- admission */

static struct answer admit_create(const struct vm *vm, const Hv__SnapshotTask *d, const char *list)
{
	if (snapshot_find(&vm->snapshots, d->name))
		return answer_no(HV_EXISTS, list, "VM '%s' has a snapshot '%s' already", vm->name,
				 d->name);
	if (vm->snapshots.n_items >= VM_SNAPSHOTS_MAX)
		return answer_no(HV_LIMIT, list,
				 "VM '%s' has the maximum of %d snapshots: delete one", vm->name,
				 VM_SNAPSHOTS_MAX);
	if (strlen(d->description) > SNAPSHOT_DESCRIPTION_MAX)
		return answer_no(HV_TOO_LARGE, "a shorter --description",
				 "a description has at most %d bytes", SNAPSHOT_DESCRIPTION_MAX);
	if (d->memory && !vm->node)
		return answer_no(HV_REFUSED, "the same command without --with-memory",
				 "VM '%s' does not run, so it has no memory to save", vm->name);
	return answer_ok(0);
}

static struct answer admit(const struct cluster *c _unused_, const struct vm *vm,
			   const Hv__VmTask *cmd _unused_, const void *data)
{
	const Hv__SnapshotTask *d = data;
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, d->name);
	char list[128];

	snprintf(list, sizeof(list), "hvcluster vm snapshot-list %s", vm->name);
	if (d->action == ACTION(DELETE_ALL) || d->action == ACTION(MERGE))
		return answer_ok(0);
	if ((unsigned)d->action > ACTION(MERGE) || !hv_name_valid(d->name))
		return answer_no(HV_BAD_INPUT, list,
				 "the snapshot's name or the action is not valid");
	if (d->action == ACTION(CREATE))
		return admit_create(vm, d, list);
	if (!s)
		return answer_no(HV_NOT_FOUND, list, "VM '%s' has no snapshot '%s'", vm->name,
				 d->name);
	if (d->action == ACTION(REVERT) && d->memory && s->memory &&
	    strcmp(s->vm_name, vm->name) != 0)
		return answer_no(
		    HV_REFUSED, "the same command with --without-memory",
		    "the memory of snapshot '%s' can be restored only while the VM is called '%s'",
		    s->name, s->vm_name);
	return answer_ok(0);
}

/* ---- choosing the next step */

static bool is_step(const char *step, const char *name)
{
	return step && strcmp(step, name) == 0;
}

static const char *cleanup(struct vm *vm, Hv__SnapshotTask *d)
{
	/* After a failed snapshot QEMU is not on the overlays that the definition names. */
	if (d->action == ACTION(CREATE) && snapshot_plan_merge(vm, d))
		return COMMIT;
	if (snapshot_plan_remove(vm, d))
		return REMOVE;
	if (snapshot_plan_merge(vm, d))
		return COMMIT;
	snapshot_forget_unused(&vm->snapshots);
	return TASK_END;
}

static const char *inspected(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	struct snapshot_tree *t = &vm->snapshots;

	if (!snapshot_record_disks(vm, d))
		return TASK_END;
	if (d->action == ACTION(CREATE))
		return snapshot_plan_create(c, vm, d) ? PREPARE : CLEANUP;
	if (d->action == ACTION(REVERT))
		return snapshot_plan_revert(c, vm, d) ? BRANCH : CLEANUP;
	if (d->action == ACTION(DELETE) && snapshot_find(t, d->name))
		snapshot_drop(t, snapshot_find(t, d->name));
	while (d->action == ACTION(DELETE_ALL) && t->n_items)
		snapshot_drop(t, t->items);
	return CLEANUP;
}

static const char *switched(struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d)
{
	if (!snapshot_find(&vm->snapshots, d->name) || !snapshot_record_overlays(c, vm, d))
		return TASK_END;
	snapshot_set_current(&vm->snapshots, d->name);
	journal(c, SEV_NOTICE, "vm", vm->name, "disks", "reverted", d->name);
	saved_drop(c, vm);
	if (*d->memory_file && !vm->node)
		saved_set(c, vm, d->memory_file, SAVED_SNAPSHOT);
	return *d->memory_file || vm->intent == INTENT_STARTED ? START : CLEANUP;
}

static const char *succeeded(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d,
			     const char *next)
{
	if (task_at(vm, INSPECT))
		return inspected(c, vm, d);
	if (task_at(vm, PREPARE))
		return snapshot_record_overlays(c, vm, d) ? next : TASK_END;
	if (task_at(vm, TAKE))
		return snapshot_record_taken(c, vm, d) ? next : CLEANUP;
	if (task_at(vm, SWITCH))
		return switched(c, vm, d);
	if (task_at(vm, COMMIT)) {
		const struct snapshot_file *overlay = snapshot_next_merge(&vm->snapshots);

		return overlay && overlay->attached ? PIVOT : REBASE;
	}
	if (task_at(vm, REMOVE))
		snapshot_record_removed(vm);
	/* A pivot that finds no finished commit asks for the commit again. */
	if (task_at(vm, REBASE) || (task_at(vm, PIVOT) && !is_step(next, COMMIT)))
		snapshot_record_merged(vm);
	return next;
}

static const char *begin(struct cluster *c _unused_, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);

	snapshot_plan_inspect(vm, d);
	task_set_data(vm, &d->base);
	return next;
}

static const char *result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);

	if (rc == HV_OK)
		next = succeeded(c, vm, d, next);
	if (is_step(next, CLEANUP))
		next = cleanup(vm, d);
	task_set_data(vm, &d->base);
	return next;
}

static const char *interrupted(struct cluster *c, struct vm *vm, const char *next)
{
	return result(c, vm, HV_NODE_LOST, next);
}

const struct task_kind task_snapshot = {
    .name = "snapshot",
    .flags = TASK_OWNS_DISKS,
    .data = &hv__snapshot_task__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .admit = admit,
    .begin = begin,
    .result = result,
    .interrupted = interrupted,
};
