/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The task "snapshot": the order of its steps. PURE. At every moment the VM's definition names disks
 * that have all the guest's writes, so the VM may die in any step. (*): changes the definition.
 *
 *   create    inspect, prepare (*), take
 *   revert    inspect, check, branch, stop, switch (*), start, cleanup
 *             with disks on Ceph: ..., stop, claim, switch (*), rollback, start, cleanup
 *   delete    inspect, check, cleanup
 *   compare   inspect
 *   inspect   where a disk's file is no longer the latest (snapshot_compare.h): repoint (*), inspect
 *   cleanup   until nothing is left (snapshot_tree.h), also after a failure:
 *               remove                       unneeded files
 *               commit, pivot (*), resume    merges the overlay that the guest writes to
 *               commit, rebase               merges any other overlay
 *               separate                     makes a detached branch independent
 *   review    at the end of a task that has failed after its checks (snapshot_review.h)
 *
 * Create: the definition names the overlay before QEMU does. An empty overlay reads like its base.
 * Revert: the state that it replaces is a snapshot of its own, until the VM has started.
 * Ceph: take makes RBD snapshots, and the disks keep their names. See also snapshot_rollback.h.
 * Merge: the guest is paused from before the pivot until the definition names the base. Both files
 * have the same data meanwhile.
 */
#include "resource/controller/vm/saved.h"
#include "resource/controller/task/revert.h"
#include "resource/controller/task/snapshot_plan.h"
#include "resource/controller/task/snapshot_review.h"
#include "resource/controller/task/snapshot_rollback.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#include <stdio.h>

#define INSPECT "snapshot-inspect"
#define REPOINT "snapshot-repoint"
#define CHECK "snapshot-check"
#define PREPARE "snapshot-prepare"
#define TAKE "snapshot-take"
#define BRANCH "snapshot-branch"
#define STOP "snapshot-stop"
#define SWITCH "snapshot-switch"
#define CLAIM "snapshot-claim"
#define ROLLBACK "snapshot-rollback"
#define START "snapshot-start"
#define REMOVE "snapshot-remove"
#define COMMIT "snapshot-commit"
#define PIVOT "snapshot-pivot"
#define RESUME "snapshot-resume"
#define REBASE "snapshot-rebase"
#define SEPARATE "snapshot-separate"
#define ABORT "snapshot-abort"
#define CLEANUP REMOVE /* as a successor: cleanup() chooses the step */
#define ACTION(name) HV__SNAPSHOT_ACTION__SNAPSHOT_##name

/* clang-format off */
static const struct task_step steps[] = {
	{INSPECT, STEP_YIELDS, .next = CLEANUP},
	{REPOINT, 0, .next = INSPECT},
	{CHECK, STEP_YIELDS | STEP_CANCELLABLE, .next = CLEANUP, .timeout_s = 3600},
	{PREPARE, STEP_YIELDS, .next = TAKE, .on_error = CLEANUP},
	{TAKE, STEP_PAUSES, .on_error = CLEANUP, .timeout_s = STEP_LONG_S},
	{BRANCH, 0, .next = STOP, .on_error = CLEANUP},
	{STOP, STEP_DESTROY, .next = SWITCH, .on_error = CLEANUP},
	{CLAIM, 0, .next = SWITCH, .on_error = CLEANUP, .timeout_s = 3600},
	{SWITCH, 0, .next = START, .on_error = CLEANUP},
	{ROLLBACK, STEP_CANCELLABLE, .next = START, .on_error = ROLLBACK, .timeout_s = STEP_LONG_S},
	{START, STEP_START, .next = CLEANUP, .on_error = CLEANUP, .on_interrupt = CLEANUP},
	{REMOVE, STEP_YIELDS, .next = CLEANUP, .timeout_s = 3600},
	{COMMIT, STEP_YIELDS | STEP_CANCELLABLE, .next = PIVOT, .on_error = ABORT, .timeout_s = STEP_LONG_S},
	{PIVOT, STEP_PAUSES, .next = RESUME, .on_error = ABORT, .on_interrupt = COMMIT},
	{RESUME, STEP_PAUSES, .next = CLEANUP, .on_error = CLEANUP, .on_interrupt = CLEANUP},
	{REBASE, STEP_YIELDS, .next = CLEANUP},
	{SEPARATE, STEP_YIELDS | STEP_CANCELLABLE, .next = CLEANUP, .on_error = CLEANUP, .timeout_s = STEP_LONG_S, .optional = true},
	{ABORT, STEP_PAUSES, .on_error = ABORT, .on_interrupt = TASK_END},
	REVIEW_STEP,
};
/* clang-format on */

/* ---- admission */

static struct answer admit_create(const struct vm *vm, const Hv__SnapshotTask *d, const char *list)
{
	if (snapshot_find(&vm->snapshots, d->name))
		return answer_no(HV_EXISTS, list,
				 "VM " SUBJECT " has a snapshot " SUBJECT " already", vm->name,
				 d->name);
	if (vm->snapshots.n_items >= VM_SNAPSHOTS_MAX)
		return answer_no(HV_LIMIT, list,
				 "VM " SUBJECT " has the maximum of %d snapshots: delete one",
				 vm->name, VM_SNAPSHOTS_MAX);
	if (strlen(d->description) > SNAPSHOT_DESCRIPTION_MAX)
		return answer_no(HV_TOO_LARGE, "a shorter " OPT("--description"),
				 "a description has at most %d bytes", SNAPSHOT_DESCRIPTION_MAX);
	if (d->memory && vm->devices)
		return answer_device_not_saved(vm, SAME_WITHOUT("--with-memory"));
	if (d->memory && !vm->node)
		return answer_no(HV_REFUSED, SAME_WITHOUT("--with-memory"),
				 "VM " SUBJECT " does not run, so it has no memory to save",
				 vm->name);
	return answer_ok(0);
}

static struct answer admit(const struct cluster *c, const struct vm *vm,
			   const Hv__VmTask *cmd _unused_, const void *data)
{
	const Hv__SnapshotTask *d = data;
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, d->name);
	char list[128];

	snprintf(list, sizeof(list), "hvcluster vm snapshot list %s", vm->name);
	if (d->action == ACTION(DELETE_ALL) || d->action == ACTION(MERGE))
		return answer_ok(0);
	if ((unsigned)d->action > ACTION(MERGE) || !hv_name_valid(d->name))
		return answer_no(HV_BAD_INPUT, list,
				 "the snapshot's name or the action is not valid");
	if (d->action == ACTION(CREATE))
		return admit_create(vm, d, list);
	if (!s)
		return answer_no(HV_NOT_FOUND, list, "VM " SUBJECT " has no snapshot " SUBJECT,
				 vm->name, d->name);
	if (d->action == ACTION(REVERT) && d->memory && s->memory && vm->devices)
		return answer_device_not_saved(vm, SAME_WITH("--without-memory"));
	if (d->action == ACTION(REVERT) && d->memory && s->memory &&
	    strcmp(s->vm_name, vm->name) != 0)
		return answer_no(HV_REFUSED, SAME_WITH("--without-memory"),
				 "the memory of snapshot " SUBJECT
				 " can be restored only while the VM is called " SUBJECT,
				 s->name, s->vm_name);
	if (d->action == ACTION(REVERT) && d->memory && s->memory &&
	    vendor_is_missing(c, vm, s->cpu_vendor))
		return answer_no(HV_REFUSED, SAME_WITH("--without-memory"),
				 "the memory of snapshot " SUBJECT
				 " needs a processor of %s, and no such host can take the VM",
				 s->name, s->cpu_vendor);
	return d->action == ACTION(REVERT) && gate_open(c, GATE_REVERT_NEEDS)
		   ? revert_judge(c, vm, s, d->needs)
		   : answer_ok(0);
}

/* ---- choosing the next step */

static bool is_step(const char *step, const char *name)
{
	return step && strcmp(step, name) == 0;
}

static const char *cleanup(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_file *overlay = snapshot_task_merge(vm);
	bool undoes = d->action == ACTION(CREATE) && overlay && (overlay->attached || !d->compares);

	/* After a failed snapshot QEMU is not on the overlays that the definition names. */
	if (undoes && snapshot_plan_merge(vm, d))
		return COMMIT;
	if (snapshot_plan_remove(vm, d))
		return REMOVE;
	if (snapshot_plan_merge(vm, d))
		return COMMIT;
	if (gate_open(c, GATE_ONE_FILE) && snapshot_plan_separate(vm, d))
		return SEPARATE;
	snapshot_forget_unused(&vm->snapshots);
	return TASK_END;
}

/* The host judges an owner's revert by the snapshot's definition (hypervisor/task/reach.h). */
static bool may_be_judged(struct vm *vm, const Hv__SnapshotTask *d)
{
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, d->name);

	if (!vm->task->by_grant || !d->memory || !s || !s->differs)
		return true;
	return snapshot_fail(vm, HV_REFUSED,
			     "the snapshot was taken while a change waited for the next start: "
			     "revert with --without-memory");
}

static const char *checked(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	if (d->action == ACTION(REVERT))
		return may_be_judged(vm, d) && snapshot_plan_revert(c, vm, d) ? BRANCH : CLEANUP;
	snapshot_drop_asked(&vm->snapshots, d);
	return CLEANUP;
}

static const char *inspected(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	bool moves = false;

	if (d->compares && !snapshot_record_survey(c, vm, d, &moves))
		return TASK_END;
	if (moves)
		return REPOINT;
	if (!snapshot_record_disks(vm, d) || d->action == ACTION(COMPARE))
		return TASK_END;
	if (d->action == ACTION(CREATE))
		return snapshot_plan_create(c, vm, d) ? PREPARE : CLEANUP;
	if (!d->compares)
		return checked(c, vm, d);
	if (d->action == ACTION(REVERT) && !snapshot_find(&vm->snapshots, d->name)) {
		task_fail(
		    vm, HV_NOT_FOUND,
		    "the snapshot's files are gone, so it is off the list now: see 'hvcluster "
		    "vm snapshot list'");
		return TASK_END;
	}
	snapshot_plan_check(vm, d);
	return CHECK;
}

static void repointed(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_disks; i++)
		if (snapshot_path_valid(d->disks[i]->image))
			journal(c, SEV_NOTICE, "vm", vm->name, "disk", "on its latest file",
				d->disks[i]->image);
	snapshot_plan_inspect(vm, d);
}

static bool has_host(const struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d)
{
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, d->name);
	struct answer a =
	    task_need_memory(c, vm, gate_open(c, GATE_SNAPSHOT_REVIEW) ? d->mem_mib : 0);

	if (a.rc == HV_OK && d->judges && s)
		a = revert_judge(c, vm, s, d->needs);
	if (a.rc != HV_OK)
		task_fail(vm, a.rc, a.text);
	free(a.text);
	answer_drop_hint(&a);
	return a.rc == HV_OK;
}

/* The end of a revert's start. */
static void settle_former(struct vm *vm, const Hv__SnapshotTask *d, enum hv_rc rc)
{
	struct vm_snapshot *former = d->compares ? snapshot_find(&vm->snapshots, d->former) : NULL;
	struct vm_task *t = vm->task;
	_cleanup_free_ char *text = NULL;

	if (former && rc == HV_OK)
		snapshot_drop(&vm->snapshots, former);
	if (!former || rc == HV_OK)
		return;
	text =
	    hv_xasprintf("the VM has the disks of snapshot '%s' and did not start, so its former "
			 "state is kept as snapshot '%s': %s",
			 d->name, d->former, t->text ? t->text : hv_rc_text(rc));
	free(t->text);
	t->text = hv_xstrndup(text, HV_TEXT_MAX);
}

/* A `vm stop` that came after the revert has the last word. */
static bool starts(const struct vm *vm, const Hv__SnapshotTask *d)
{
	return vm->intent == INTENT_STARTED ||
	       (*d->memory_file && !(d->compares && d->was_started));
}

static const char *reverted(struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d)
{
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, d->name);

	vm->snapshots.half_reverted = false;
	journal(c, SEV_NOTICE, "vm", vm->name, "disks", "reverted", d->name);
	saved_drop(c, vm);
	if (*d->memory_file && !vm->node)
		saved_set(c, vm, d->memory_file, SAVED_SNAPSHOT, s ? s->cpu_vendor : NULL);
	if (d->judges && vm_is_saved(vm))
		revert_count_memory(c, vm, s, d->needs);
	if (d->judges && starts(vm, d))
		revert_bar_hosts(c, vm, d->needs);
	return starts(vm, d) ? START : CLEANUP;
}

static const char *switched(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	if (!snapshot_find(&vm->snapshots, d->name) || !snapshot_record_overlays(c, vm, d))
		return TASK_END;
	if (starts(vm, d) || (vm->task->trashes && snapshot_has_images(d)))
		snapshot_record_former(c, vm, d);
	snapshot_set_current(&vm->snapshots, d->name);
	if (!snapshot_has_images(d))
		return reverted(c, vm, d);
	vm->snapshots.half_reverted = true;
	return ROLLBACK;
}

/* A cancel that came too late for its step would otherwise hit the rollback. */
static const char *claimed(const struct cluster *c, struct vm *vm)
{
	if (!cluster_op(c, vm->task->op)->cancel)
		return SWITCH;
	task_fail(vm, HV_CANCELLED, "cancelled");
	return CLEANUP;
}

static const char *rolled_back(struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d)
{
	if (!starts(vm, d))
		settle_former(vm, d, HV_OK);
	return reverted(c, vm, d);
}

static const char *rollback_failed(struct vm *vm)
{
	struct vm_task *t = vm->task;
	_cleanup_free_ char *remedy = rollback_remedy(vm);
	_cleanup_free_ char *text =
	    hv_xasprintf("%.200s. The VM cannot start, because " HALF_REVERTED_TEXT ": %s",
			 t->text ? t->text : hv_rc_text(t->rc), remedy);

	free(t->text);
	t->text = hv_xstrndup(text, HV_TEXT_MAX);
	return TASK_END;
}

static const char *succeeded(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d,
			     const char *next)
{
	if (task_at(vm, INSPECT))
		return inspected(c, vm, d);
	if (task_at(vm, REPOINT))
		repointed(c, vm, d);
	if (task_at(vm, CHECK))
		return checked(c, vm, d);
	if (task_at(vm, PREPARE))
		return snapshot_record_overlays(c, vm, d) ? next : TASK_END;
	if (task_at(vm, TAKE))
		return snapshot_record_taken(c, vm, d) ? next : CLEANUP;
	if (task_at(vm, BRANCH))
		return has_host(c, vm, d) ? next : CLEANUP;
	if (task_at(vm, STOP) && snapshot_has_images(d))
		return CLAIM;
	if (task_at(vm, CLAIM))
		return claimed(c, vm);
	if (task_at(vm, ROLLBACK))
		return rolled_back(c, vm, d);
	if (task_at(vm, SWITCH))
		return switched(c, vm, d);
	if (task_at(vm, COMMIT)) {
		const struct snapshot_file *overlay = snapshot_task_merge(vm);

		return overlay && overlay->attached ? PIVOT : REBASE;
	}
	if (task_at(vm, REMOVE))
		snapshot_record_removed(vm);
	/* A pivot that finds no finished commit asks for the commit again. */
	if (task_at(vm, REBASE) || (task_at(vm, PIVOT) && !is_step(next, COMMIT)))
		snapshot_record_merged(c, vm);
	return next;
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);

	d->compares = gate_open(c, GATE_SNAPSHOT_FILES);
	d->takes_images = gate_open(c, GATE_RBD_SNAPSHOTS);
	d->judges = gate_open(c, GATE_REVERT_NEEDS);
	d->was_started = d->compares && vm->intent == INTENT_STARTED;
	snapshot_plan_inspect(vm, d);
	task_set_data(vm, &d->base);
	return next;
}

static const char *advance(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);

	if (rc == HV_OK)
		next = succeeded(c, vm, d, next);
	if (task_at(vm, ROLLBACK) && vm->task->rc)
		next = rollback_failed(vm);
	if (task_at(vm, SEPARATE) && is_step(next, CLEANUP))
		snapshot_record_separated(vm, rc);
	if (task_at(vm, START)) {
		settle_former(vm, d, rc);
		revert_bar_hosts(c, vm, NULL);
	}
	if (d->action == ACTION(COMPARE) && vm->task->rc && vm->state == VM_PENDING)
		vm_give_up(c, vm, WHY(SNAPSHOTS_HELD, .text = vm->task->text));
	/* The backup that has asked for it would ask again at once. */
	if (d->action == ACTION(COMPARE) && vm->task->rc && vm->intent == INTENT_STOPPED &&
	    gate_open(c, GATE_COMPARE_FOR_BACKUP))
		vm->find_overlays |= vm->compare_snapshots;
	if (is_step(next, CLEANUP))
		next = cleanup(c, vm, d);
	task_set_data(vm, &d->base);
	return next;
}

static const char *result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	bool checks = task_at(vm, INSPECT) || task_at(vm, REPOINT) || task_at(vm, CHECK);

	if (task_at(vm, REVIEW))
		return snapshot_review_result(c, vm, rc);
	next = advance(c, vm, rc, next);
	return task_ends(next) && vm->task->rc && !checks ? snapshot_review_begin(c, vm) : next;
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
    .asks_need = true,
    .admit = admit,
    .begin = begin,
    .result = result,
    .interrupted = interrupted,
    .wrong_host = task_lacks_disk,
};
