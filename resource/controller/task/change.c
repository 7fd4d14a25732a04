/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tasks that change a VM's definition, and the size of a disk (hypervisor/change/). */
#include "proto/change.pb-c.h"
#include "proto/secure_boot.h"
#include "proto/seed.h"
#include "resource/controller/admin.h"
#include "resource/controller/task/snapshot_review.h"
#include "resource/placement/fitness.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

struct answer task_need_memory(const struct cluster *c, const struct vm *vm, uint64_t mem_mib)
{
	uint64_t largest = largest_node_mib(c);

	if (largest && mem_mib > largest && mem_mib > vm->mem_mib)
		return answer_no(HV_NO_CAPACITY, "hvcluster host list",
				 SUBJECT " would need %llu MiB, the largest host has %llu MiB",
				 vm->name, (unsigned long long)mem_mib,
				 (unsigned long long)largest);
	return answer_ok(0);
}

/* ---- change */

/*
 * A start waits for change-apply, because the guest may have written to a disk that this step
 * attached. A file is deleted only after the definition without it is committed.
 */
static const struct task_step change_steps[] = {
    {"change-check", STEP_CANCELLABLE, .next = "change-hosts"},
    {"change-hosts", STEP_CANCELLABLE | STEP_ON_EVERY_HOST, .next = "change-create",
     .timeout_s = 30},
    {"change-create", STEP_CANCELLABLE, .next = "change-apply", .on_error = "change-undo"},
    {"change-apply", 0, .next = "change-delete", .on_error = "change-undo", .timeout_s = 300},
    {"change-delete", STEP_YIELDS, .next = TASK_END},
    {"change-undo", STEP_YIELDS, .next = TASK_END},
    REVIEW_STEP,
};

static struct answer change_admit(const struct cluster *c, const struct vm *vm,
				  const Hv__VmTask *cmd, const void *data)
{
	const Hv__VmChange *change = data;
	struct answer a = task_need_memory(c, vm, change->mem_mib);

	if (a.rc != HV_OK)
		return a;
	if (gate_open(c, GATE_SECURE_BOOT) && strcmp(change->verb, ENROL_VERB) == 0 && vm->node)
		return answer_no(HV_REFUSED, "hvcluster vm stop VM --wait",
				 "VM " SUBJECT " must be stopped for that", vm->name);
	if (snapshot_file_find(&vm->snapshots, change->old_file) ||
	    snapshot_image_find(&vm->snapshots, change->old_file))
		return answer_no(HV_REFUSED,
				 SAME_WITHOUT("--delete") ", or delete the snapshots first",
				 "the disk is part of the snapshots of VM " SUBJECT, vm->name);
	return answer_ok(0);
}

static bool is(const char *step, const char *name)
{
	return step && strcmp(step, name) == 0;
}

/* vCPUs that were plugged in count at once. */
static void count_vcpus(struct cluster *c, struct vm *vm, uint32_t vcpus)
{
	struct vm_size now = {(uint32_t)vm->mem_mib, vm->vcpus, vm->pages, vm->page_kib};
	struct vm_size next = vm->next_size.mem_mib ? vm->next_size : now;

	if (!vm->node || !vcpus || vcpus > HV_MAX_CPUS)
		return;
	now.vcpus = vcpus;
	vm_set_size(c, vm, now);
	if (next.mem_mib != now.mem_mib || next.vcpus != now.vcpus || next.pages != now.pages ||
	    next.page_kib != now.page_kib)
		vm->next_size = next;
}

static bool may_have_detached(const struct vm *vm, const Hv__VmChange *change)
{
	return (is(change->verb, "disk remove") || is(change->verb, "vm edit")) &&
	       (task_at(vm, "change-apply") || task_at(vm, "change-delete"));
}

static bool may_be_local(const struct cluster *c, const char *file)
{
	const struct storage *s = *file ? storage_of_path(c, file) : NULL;

	return gate_open(c, GATE_FITNESS) && *file && !(s && s->marker);
}

/* Has the step worked on a disk that may be local, and not on the host whose local disks count? */
static bool is_apart(const struct cluster *c, const struct vm *vm, const char *file)
{
	hv_node_id home = fitness_disk_host(vm);

	return may_be_local(c, file) && !vm->node && home && home != vm->task->node;
}

/* The check of a local file holds for its host only, so the later steps prefer that host. */
static void stay_with_checker(const struct cluster *c, struct vm *vm, const Hv__VmChange *change)
{
	struct vm_task *t = vm->task;

	if (!may_be_local(c, change->new_file) && !may_be_local(c, change->old_file))
		return;
	if (task_at(vm, "change-check"))
		t->named = t->node;
	else if (task_at(vm, "change-hosts") && t->named)
		t->node = t->named;
}

static char *has_unchecked_file(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	_cleanup_task_data_ Hv__VmChange *change = NULL;
	bool deletes = task_at(vm, "change-delete");
	const char *file;

	if (!vm->task->named || vm->task->named == n->id ||
	    !(deletes || task_at(vm, "change-create") || task_at(vm, "change-undo")))
		return NULL;
	change = task_data(vm, &hv__vm_change__descriptor);
	file = deletes ? change->old_file : change->new_file;
	if (!may_be_local(c, file))
		return NULL;
	return hv_xasprintf("%s was checked on %s, which cannot go on, and may be another file on "
			    "other hosts. The disk is %s: delete the file there if it is left",
			    file, node_name(c, vm->task->named),
			    deletes ? "detached" : "not added");
}

/*
 * A stopped VM follows its first local disk to the host that has made or found it. With a second one
 * on another host it could start nowhere, and a file there is not the one to delete. Returns the next
 * step.
 */
static const char *keep_disks_together(struct cluster *c, struct vm *vm, const Hv__VmChange *change,
				       const char *next)
{
	bool checked = task_at(vm, "change-check"), made = task_at(vm, "change-create");
	bool found = checked && is(change->verb, "disk attach") && !change->skip_hosts;
	const char *file = found	       ? change->source
			   : *change->new_file ? change->new_file
					       : change->old_file;

	if (!(checked || made) || !is_apart(c, vm, file))
		return next;
	if (!fitness_may_have_local_disk(c, vm) && (made || found)) {
		vm->fitness.disk_host = vm->task->node;
		vm_touch(c, vm);
	} else if (fitness_may_have_local_disk(c, vm) && !found) {
		_cleanup_free_ char *why = task_disks_apart(c, vm);

		task_fail(vm, HV_REFUSED, why);
		return made ? "change-undo" : TASK_END;
	}
	return next;
}

/* Skips the steps that this change does not need. */
static const char *change_result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__VmChange *change = NULL;

	if (task_at(vm, REVIEW))
		return snapshot_review_result(c, vm, rc);
	change = task_data(vm, &hv__vm_change__descriptor);
	if (rc == HV_OK && task_at(vm, "change-apply"))
		count_vcpus(c, vm, change->live_vcpus);
	stay_with_checker(c, vm, change);
	if (rc == HV_OK)
		next = keep_disks_together(c, vm, change, next);
	if (is(next, "change-hosts") && change->skip_hosts)
		next = "change-create";
	if (is(next, "change-create") && !*change->new_file)
		next = "change-apply";
	if ((is(next, "change-delete") && !*change->old_file) ||
	    (is(next, "change-undo") && !*change->new_file))
		next = TASK_END;
	return task_ends(next) && may_have_detached(vm, change) ? snapshot_review_begin(c, vm)
								: next;
}

/* A fail-over does not wait for a change that has not touched the VM. */
static const char *change_interrupted(struct cluster *c, struct vm *vm, const char *next)
{
	if (!vm->task->recovering || !(vm->task->flags & STEP_CANCELLABLE))
		return next;
	task_fail(vm, HV_TRY_AGAIN, "the VM ended before it was changed");
	return task_at(vm, "change-create") ? "change-undo" : TASK_END;
}

/* The NVRAM and the seed of a VM with local disks lie beside them. */
static char *change_wrong_host(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	_cleanup_task_data_ Hv__VmChange *change = NULL;

	if (!gate_open(c, GATE_SECURE_BOOT) || !task_at(vm, "change-apply"))
		return has_unchecked_file(c, vm, n);
	change = task_data(vm, &hv__vm_change__descriptor);
	return is(change->verb, ENROL_VERB) ||
		       (gate_open(c, GATE_SEED_CHANGE) && is(change->verb, SEED_VERB))
		   ? task_lacks_disk(c, vm, n)
		   : NULL;
}

const struct task_kind task_change = {
    .name = "change",
    .data = &hv__vm_change__descriptor,
    .steps = change_steps,
    .n_steps = ARRAY_SIZE(change_steps),
    .asks_need = true,
    .admit = change_admit,
    .result = change_result,
    .interrupted = change_interrupted,
    .wrong_host = change_wrong_host,
};

/* ---- resize */

static const struct task_step resize_steps[] = {
    {"resize-measure", STEP_CANCELLABLE | STEP_YIELDS, .next = "resize-grow"},
    {"resize-grow", STEP_YIELDS, .next = TASK_END},
};

const struct task_kind task_resize = {
    .name = "resize",
    .data = &hv__disk_resize__descriptor,
    .steps = resize_steps,
    .n_steps = ARRAY_SIZE(resize_steps),
    .asks_need = true,
    .wrong_host = task_lacks_disk,
};
