/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/template.h"

#include "proto/change.pb-c.h"
#include "proto/tags.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/state/overlay_list.h"
#include "resource/state/level.h"

#define IS(body) (cmd->body_case == HV__COMMAND__BODY_##body)

/* ---- what a template refuses */

static struct answer check(const struct vm *vm, const char *consequence)
{
	_cleanup_free_ char *hint = NULL;

	if (!vm || !vm->is_template)
		return answer_ok(0);
	hint = hv_xasprintf("hvcluster vm clone %s NAME, or hvcluster vm untemplate %s", vm->name,
			    vm->name);
	return answer_no(HV_REFUSED, hint, "VM '%s' is a template, so %s", vm->name, consequence);
}

static bool unmanages(const Hv__VmSet *set)
{
	for (size_t i = 0; i < set->n_attributes; i++)
		if (strcmp(set->attributes[i]->key, "managed") == 0 &&
		    strcmp(set->attributes[i]->value, "on") != 0)
			return true;
	return false;
}

struct answer template_guard(const struct cluster *c, const Hv__Command *cmd)
{
	if (IS(VM_START))
		return check(cluster_vm_by_name(c, cmd->vm_start->name), "it cannot be started");
	if (IS(VM_OVERLAY))
		return check(cluster_vm_by_name(c, cmd->vm_overlay->name),
			     "its disks cannot change");
	if (IS(REPLICA_ADD))
		return check(cluster_vm_by_name(c, cmd->replica_add->vm), "it is not replicated");
	if (IS(VM_SET) && unmanages(cmd->vm_set))
		return check(cluster_vm_by_name(c, cmd->vm_set->name), "it stays managed");
	return answer_ok(0);
}

static bool leaves_disks(const Hv__VmChange *change)
{
	static const char *const verbs[] = {"vm set", "nic ", "media "};

	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
		if (strncmp(change->verb, verbs[i], strlen(verbs[i])) == 0)
			return true;
	return false;
}

struct answer template_check_task(const struct vm *vm, const struct task_kind *kind,
				  const void *data)
{
	if (tags_have("carry,delete,export,rename,template", kind->name) ||
	    (strcmp(kind->name, "change") == 0 && leaves_disks(data)))
		return answer_ok(0);
	return check(vm, "its disks cannot change");
}

/* ---- the task: undoing a template needs a step; making one only on Ceph */

static const struct task_step steps[] = {
    {"template-check", .flags = STEP_CANCELLABLE},
    {"template-snapshot", STEP_CANCELLABLE, .on_error = "template-unsnapshot"},
    {.name = "template-unsnapshot"},
};

static struct answer admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			   const void *data)
{
	_cleanup_free_ char *merge =
	    hv_xasprintf("hvcluster vm snapshot-delete %s --all --wait", vm->name);
	_cleanup_free_ char *unlink = hv_xasprintf("hvcluster replica remove %s", vm->name);

	if (!gate_open(c, GATE_TEMPLATES))
		return answer_closed(gate_level(GATE_TEMPLATES), gate_what(GATE_TEMPLATES));
	if (((const Hv__VmTemplate *)data)->undo)
		return answer_ok(0);
	if (vm->intent != INTENT_STOPPED || vm->n_sought || vm->stale_ops)
		return answer_no(HV_BUSY, "hvcluster status",
				 "VM '%s' is about to start, or may still run on a host", vm->name);
	if (vm->find_overlays || vm->n_overlays)
		return answer_disks_in_doubt(vm);
	if (vm->snapshots.n_files)
		return answer_no(HV_REFUSED, merge, "VM '%s' has snapshots", vm->name);
	if (vm->replica)
		return answer_no(HV_REFUSED, unlink, "VM '%s' is replicated", vm->name);
	if (vm->tests_replica)
		return answer_no(HV_REFUSED, "make a clone of it the template",
				 "VM '%s' is a test failover", vm->name);
	return answer_ok(0);
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__VmTemplate *d = task_data(vm, &hv__vm_template__descriptor);

	if (d->undo)
		return vm->is_template ? next : TASK_END;
	d->repeated = vm->is_template;
	vm->is_template = true;
	if (!d->on_ceph || !gate_open(c, GATE_RBD_CLONES))
		return TASK_END;
	task_set_data(vm, &d->base);
	return "template-snapshot";
}

static const char *take_result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	if (task_at(vm, "template-snapshot") && rc != HV_OK) {
		_cleanup_task_data_ Hv__VmTemplate *d = task_data(vm, &hv__vm_template__descriptor);

		vm->is_template = d->repeated;
		return d->repeated ? TASK_END : next;
	}
	if (rc != HV_OK || !task_at(vm, "template-check"))
		return next;
	vm->is_template = false;
	if (vm->restored) /* it may have run between the backup and the restore */
		overlay_doubt(c, vm);
	return next;
}

const struct task_kind task_template = {
    .name = "template",
    .flags = TASK_NEEDS_STOPPED,
    .data = &hv__vm_template__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .asks_need = true,
    .admit = admit,
    .begin = begin,
    .result = take_result,
    .wrong_host = task_lacks_disk,
};
