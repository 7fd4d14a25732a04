/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refuses a snapshot that the brain of level 4 could not undo safely, and checks what a revert brings back. */
#include "clusterd/network/prepare.h"
#include "clusterd/requests/clash.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/definition_check.h"
#include "clusterd/requests/host_copy.h"
#include "clusterd/requests/need_storages.h"
#include "clusterd/requests/task_prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/kept.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "proto/revert_refusal.h"
#include "proto/snapshot.pb-c.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"

/* The merge of a detached disk waits until the task finds it attached again. */
static bool has_unfinished_merge(const struct vm *vm)
{
	_cleanup_tree_ struct snapshot_tree t = snapshot_tree_copy(&vm->snapshots);
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	if (vm_xml(vm, &xml, &len, &why))
		kept_read(xml, len, &kept);
	for (size_t i = 0; i < t.n_files; i++) {
		const struct kept *k = kept_find(&kept, t.files[i].path);

		t.files[i].attached |= k && k->kind == KEPT_DISK && k->use != KEPT_READ_ONLY;
	}
	return snapshot_next_merge(&t) != NULL;
}

/* A restored tree may name an image that another VM has got since the backup. */
static char *clash_of_revert(const struct cluster *c, const struct vm *vm, const char *name)
{
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, name);
	char *clash = NULL;

	for (size_t i = 0; s && !clash && i < s->n_disks; i++) {
		const char *path = snapshot_file_get(&vm->snapshots, s->disks[i].file)->path;
		_cleanup_free_ char *image = hv_xstrndup(path, strcspn(path, "@"));

		if (storage_at_has(path, CAN_SNAPSHOT))
			clash = clash_files(c, vm->uuid, &image, 1);
	}
	return clash;
}

static enum hv_rc check_reverted(const struct cluster *c, const struct vm *vm,
				 const Hv__RevertNeeds *needs, struct command_plan *plan)
{
	struct new_definition d = {.uuid = vm->uuid,
				   .xml = needs->xml,
				   .vm = vm,
				   .clash_hint = CLASH_HINT,
				   .reverts = true};
	_cleanup_free_ char *present = NULL;
	size_t len;

	if (*needs->refusal) {
		plan->text = hv_xasprintf(REVERT_REFUSAL, needs->refusal);
		return HV_REFUSED;
	}
	if (!*needs->xml)
		return HV_OK;
	if (!vm_xml(vm, &present, &len, &plan->text))
		return HV_BAD_XML;
	d.present = present;
	return definition_check(c, &d, plan);
}

static enum hv_rc prepare_revert(const struct cluster *c, const struct vm *vm, Hv__VmTask *task,
				 Hv__SnapshotTask *d, struct command_plan *plan)
{
	enum hv_rc rc;

	plan->text = clash_of_revert(c, vm, d->name);
	if (plan->text) {
		plan->hint = CLASH_HINT;
		return HV_REFUSED;
	}
	if (!d->needs)
		return HV_OK;
	rc = check_reverted(c, vm, d->needs, plan);
	if (rc == HV_OK && *d->needs->xml)
		rc = prepare_addresses_of_revert(c, vm, task, d->needs->xml, plan);
	if (gate_open(c, GATE_REVERT_NEEDS))
		return rc;
	hv__revert_needs__free_unpacked(steal_ptr(d->needs), NULL);
	free(task->data.data);
	task->data = message_pack(&d->base);
	return rc;
}

void task_drop_reverted_definition(Hv__Command *cmd)
{
	Hv__VmTask *task = cmd->body_case == HV__COMMAND__BODY_VM_TASK ? cmd->vm_task : NULL;
	_cleanup_message_ Hv__SnapshotTask *d =
	    task && strcmp(task->kind, "snapshot") == 0
		? message_unpack(&hv__snapshot_task__descriptor, task->data)
		: NULL;

	if (!d || !d->needs)
		return;
	message_set(&d->needs->xml, "");
	free(task->data.data);
	task->data = message_pack(&d->base);
}

/*
 * After a failed snapshot that brain takes an unfinished merge first, although QEMU still writes to
 * its overlay (resource/controller/task/snapshot_cleanup.c). The guest's later writes would be lost.
 */
enum hv_rc prepare_snapshot(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_message_ Hv__SnapshotTask *d =
	    message_unpack(&hv__snapshot_task__descriptor, task->data);
	const struct vm *vm = cluster_vm_by_name(c, task->name);

	if (vm && d && d->action != HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		command_plan_warn(plan, need_storages_warning(c, vm, THEN_REFUSED));
	if (vm_copy_host(vm) && d && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT &&
	    !task->purge && cluster_trash_days(c))
		command_plan_warn(plan, hv_xstrdup("a failover to the VM's replica deletes the "
						   "reverted state from the trash"));
	if (vm && d && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		return prepare_revert(c, vm, task, d, plan);
	if (vm_copy_host(vm) && d && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		command_plan_warn(plan, hv_xstrdup(COPY_SNAPSHOTS_WARNING));
	if (gate_open(c, GATE_SNAPSHOT_FILES) || !d ||
	    d->action != HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE || !vm || vm->task ||
	    (!vm->node && vm->intent == INTENT_STOPPED) || !has_unfinished_merge(vm))
		return HV_OK;
	command_plan_text(plan,
			  "VM " SUBJECT
			  " has an unfinished merge. Until the cluster's upgrade is finished, a "
			  "snapshot that fails beside it would lose data: run " QUOTED_CMD(
			      "hvcluster vm snapshot merge %s --wait") " first",
			  vm->name, vm->name);
	plan->hint = "that command, or take the snapshot while the VM is stopped";
	return HV_REFUSED;
}
