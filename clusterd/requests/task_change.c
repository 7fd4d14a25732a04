/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans the task "change", and checks the new definition against the other VMs. */
#include "base/text.h"
#include "clusterd/firewall/prepare.h"
#include "clusterd/network/prepare.h"
#include "clusterd/requests/clash.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/definition_check.h"
#include "clusterd/requests/machine_type.h"
#include "clusterd/requests/network_use.h"
#include "clusterd/requests/originals.h"
#include "clusterd/requests/project_limits.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/task_prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/change/plan.h"
#include "hypervisor/definition/firmware_files.h"
#include "proto/message.h"
#include "proto/secure_boot.h"
#include "proto/seed.h"
#include "resource/controller/task/task_kind.h"
#include "resource/state/level.h"
#include "resource/state/stock.h"

#include <string.h>

/* Claims the files that the VM will write to. */
static void claim_disks(const struct cluster *c, Hv__VmTask *task, const char *old_xml,
			const Hv__VmChange *change)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};

	kept_read(old_xml, strlen(old_xml), &before);
	kept_read(change->xml, strlen(change->xml), &after);
	for (size_t i = 0; i < after.count; i++) {
		const struct kept *k = &after.at[i];

		if (kept_has_like(&before, k))
			continue;
		if (k->use == KEPT_OWN && *k->name == '/')
			MESSAGE_APPEND(task, claims, hv_xstrdup(k->name));
		else if (k->use == KEPT_OWN && rbd_storage_of(c, k->image))
			MESSAGE_APPEND(task, claims, hv_xstrdup(k->volume));
	}
	if (*change->old_file)
		MESSAGE_APPEND(task, claims, hv_xstrdup(change->old_file));
}

static bool has_image_of(const struct kept_list *list, const struct snapshot_file *f)
{
	for (size_t i = 0; i < list->count; i++) {
		const char *image = list->at[i].volume;

		if (image && snapshot_is_of_image(f->path, image))
			return true;
	}
	return false;
}

/* The name of an overlay lasts only until the merge. */
static char *detached_overlay(const struct vm *vm, const char *old_xml, const char *xml)
{
	const struct snapshot_tree *t = &vm->snapshots;
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};

	kept_read(old_xml, strlen(old_xml), &before);
	kept_read(xml, strlen(xml), &after);
	for (size_t i = 0; i < t->n_files; i++) {
		const struct snapshot_file *f = &t->files[i];

		if (has_image_of(&before, f) && !has_image_of(&after, f))
			return hv_xstrdup(
			    "the disk has snapshots: a revert to one of them attaches it "
			    "again, and is refused if that discards its later data");
		if (f->backing && kept_find(&before, f->path) && !kept_find(&after, f->path))
			return hv_xasprintf(
			    "the disk has snapshots: its data is in %s until they are "
			    "deleted, and is then merged into %s",
			    f->path, snapshot_file_get(t, snapshot_file_root(t, f->id))->path);
	}
	return NULL;
}

/* An edit from an old file may name the disk that a move has left behind. */
static char *exchanged_disk(const char *old_xml, const char *xml)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};

	kept_read(old_xml, strlen(old_xml), &before);
	kept_read(xml, strlen(xml), &after);
	for (const struct kept *old = before.at; old < before.at + before.count; old++) {
		if (old->kind != KEPT_DISK || old->use == KEPT_READ_ONLY ||
		    kept_has_like(&after, old))
			continue;
		for (const struct kept *k = after.at; k < after.at + after.count; k++)
			if (k->kind == KEPT_DISK && strcmp(k->target, old->target) == 0)
				return hv_xasprintf("disk %s becomes %.200s. What the guest has "
						    "written so far is in %.200s",
						    k->target, k->name, old->name);
	}
	return NULL;
}

static void hint_at(const Hv__VmChange *change, const char *vm, struct command_plan *plan)
{
	if (strncmp(change->verb, "vm ", 3) == 0)
		command_plan_hint(plan, "hvcluster vm show %s --xml", vm);
	else
		command_plan_hint(plan, "hvcluster %s list %s",
				  strncmp(change->verb, "nic ", 4) == 0 ? "nic" : "disk", vm);
}

/* For a storage that is a folder, storage=NAME becomes file=PATH, which hosts of any level know. */
static void resolve_folder(const struct cluster *c, const struct vm *vm, Hv__VmChange *change)
{
	if (strcmp(change->verb, "disk add") != 0 || change_setting(change, "file"))
		return;
	for (size_t i = 0; i < change->n_settings; i++) {
		Hv__KeyValue *setting = change->settings[i];
		const struct storage *s = cluster_storage_by_name(c, setting->value);
		_cleanup_free_ char *file = NULL;

		if (strcmp(setting->key, "storage") != 0 || !s ||
		    !storage_at_has(s->place, CAN_FOLDERS))
			continue;
		file = hv_xasprintf("%s/%s-%06x.qcow2", s->place, vm->name, plan_random24());
		message_set(&setting->key, "file");
		message_set(&setting->value, file);
	}
}

/* No refusal: the hosts may get their pages before the VM's next start. */
static char *pages_warning(const struct cluster *c, const struct vm *vm, const Hv__VmChange *change)
{
	if (!change->huge_pages ||
	    (change->page_kib == vm->page_kib && change->mem_mib <= vm->mem_mib))
		return NULL;
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (stock_total(cluster_node_at(c, i), change->page_kib) >=
		    (int64_t)change->mem_mib)
			return NULL;
	return hv_xstrdup("no host has enough huge pages of that size, so the VM can neither start "
			  "nor fail over until you reserve them: see 'hvcluster device list'");
}

/* Refuses a change that the cluster's level or a disk's original rules out. */
static enum hv_rc check_possible(const struct cluster *c, const struct vm *vm,
				 const Hv__VmTask *task, const Hv__VmChange *change,
				 struct command_plan *plan)
{
	bool deletes_at_once = change->delete_file && (task->purge || !cluster_trash_days(c));

	if (strcmp(change->verb, ENROL_VERB) == 0 && !gate_open(c, GATE_SECURE_BOOT))
		return command_refuse_closed(c, GATE_SECURE_BOOT, plan);
	if (strcmp(change->verb, SEED_VERB) == 0 && !gate_open(c, GATE_SEED_CHANGE))
		return command_refuse_closed(c, GATE_SEED_CHANGE, plan);
	if (change_setting(change, "image") && !gate_open(c, GATE_INSTANT_IMPORT))
		return command_refuse_closed(c, GATE_INSTANT_IMPORT, plan);
	if (strcmp(change->verb, "disk remove") == 0 && !deletes_at_once)
		return originals_refuse(vm, change->device, plan);
	return HV_OK;
}

static void warn_of_change(const struct cluster *c, const struct vm *vm, const Hv__VmChange *change,
			   const char *xml, struct command_plan *plan)
{
	if (!text_starts(change->verb, "media "))
		command_plan_warn(
		    plan, project_limits_warning(c, cluster_project(c, vm->project), change->xml));
	command_plan_warn(plan, pages_warning(c, vm, change));
	command_plan_warn(plan, change_firmware_warning(xml, change->xml));
	if (strcmp(change->verb, "vm edit") == 0)
		command_plan_warn(plan, exchanged_disk(xml, change->xml));
	if (strcmp(change->verb, "disk remove") == 0)
		command_plan_warn(plan, detached_overlay(vm, xml, change->xml));
}

/* The brain refuses a VM that does not exist, and malformed data. */
enum hv_rc prepare_change(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_free_ char *worded = NULL;
	_cleanup_message_ Hv__VmChange *change =
	    message_unpack(&hv__vm_change__descriptor, task->data);
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	_cleanup_(nic_settings_done) struct nic_settings settings = {0};
	_cleanup_free_ char *xml = NULL;
	enum hv_rc rc;
	size_t len;

	if (!vm || !change)
		return HV_OK;
	rc = check_possible(c, vm, task, change, plan);
	if (rc != HV_OK)
		return rc;
	if (!vm_xml(vm, &xml, &len, &plan->text))
		return HV_BAD_XML;
	if (strcmp(change->verb, "disk set") == 0 && change_setting(change, "bus") &&
	    vm->snapshots.n_files) {
		plan->text = hv_xstrdup("a disk cannot change its bus while the VM has snapshots");
		command_plan_hint(plan, "hvcluster vm snapshot remove %s --all", vm->name);
		return HV_REFUSED;
	}
	change->dynamic_memory = vm->memory_floor_mib != 0;
	if (strcmp(change->verb, "vm edit") == 0)
		machine_type_pin(c, &change->xml, xml);
	if (change->limits) {
		message_freep(&change->limits);
		change->limits = project_limits_of(c, cluster_project(c, vm->project));
	}
	network_resolve_change(c, change);
	nic_guard_take_settings(vm, change, task);
	settings = nic_settings_take(change);
	resolve_folder(c, vm, change);
	rc = rbd_resolve_change(c, change, xml, plan);
	if (rc != HV_OK)
		return rc;
	rc = change_plan(change, xml, vm->node, &plan->text, &worded);
	if (worded)
		plan->wording = wording_new(worded, NULL);
	if (rc == HV_NOT_FOUND || rc == HV_REFUSED || rc == HV_EXISTS)
		hint_at(change, vm->name, plan);
	if (rc == HV_OK && strcmp(change->verb, "vm edit") == 0)
		rc = originals_refuse_edit(vm, change->xml, plan);
	if (rc == HV_OK)
		rc = definition_check(c,
				      &(struct new_definition){vm->uuid, change->xml, .vm = vm,
							       .present = xml,
							       .clash_hint = CLASH_HINT},
				      plan);
	if (rc == HV_OK && vm->node && !change->skip_hosts)
		rc = network_check_mtus(c, xml, change->xml, plan);
	if (rc == HV_OK)
		rc = prepare_task_guard(c, task, change->xml, plan);
	if (rc == HV_OK)
		rc = prepare_addresses_of_change(c, task, change, &settings, plan);
	if (rc != HV_OK)
		return rc;
	claim_disks(c, task, xml, change);
	warn_of_change(c, vm, change, xml, plan);
	free(task->data.data);
	task->data = message_pack(&change->base);
	return HV_OK;
}
