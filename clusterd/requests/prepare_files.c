/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Completes the data of the tasks rename and delete from the cluster's state. */
#include "clusterd/requests/clash.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/need_storages.h"
#include "clusterd/requests/task_prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/kept.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/state/level.h"

#include <string.h>

#define OTHER_FOLDERS_BYTES 16384 /* well below TASK_DATA_MAX */

static void repack(Hv__VmTask *task, const ProtobufCMessage *data)
{
	task->data.data =
	    hv_xrealloc(task->data.data, protobuf_c_message_get_packed_size(data) + 1, 1);
	task->data.len = protobuf_c_message_pack(data, task->data.data);
}

enum hv_rc prepare_rename(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_message_ Hv__VmRename *asked =
	    hv__vm_rename__unpack(NULL, task->data.len, task->data.data);
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	Hv__VmRename rename = HV__VM_RENAME__INIT;
	enum hv_rc rc;
	size_t len;

	if (!vm || !asked || !hv_name_valid(asked->name))
		return HV_OK; /* the brain refuses */
	if (vm->node) {
		command_plan_text(
		    plan,
		    "VM " SUBJECT
		    " is %s, not stopped, and libvirt knows a running guest by its name. Stop it, "
		    "rename it and start it; until then " QUOTED_CMD(
			"hvcluster vm notes") " can give it a name that the page's search finds",
		    vm->name, vm_state_name(vm->state));
		command_plan_hint(plan, "hvcluster vm stop %s --wait", vm->name);
		return HV_REFUSED;
	}
	rc = domain_xml_set_name(vm->xml->data, vm->xml->len, asked->name, &rename.xml, &len,
				 &plan->text);
	if (rc != HV_OK)
		return rc;
	rename.name = asked->name;
	rename.former_xml_sum = (ProtobufCBinaryData){CONTENT_NAME_LEN, vm->xml->name};
	repack(task, &rename.base);
	plan->text = clash_nvram(c, vm, rename.xml);
	free(rename.xml);
	if (vm->tests_replica)
		plan->warning =
		    hv_xstrdup("it stays a test failover, which has no network, and which jobs do "
			       "not back up. 'replica test --end' no longer deletes it; 'hvcluster "
			       "vm clone' makes an ordinary VM of it");
	else if (vm_replica(vm) && vm->replica->ca && role_sends(vm->replica->role))
		plan->warning = hv_xasprintf(
		    "its replica keeps the name %s if site %s has a VM of its own with the new one",
		    vm->name, vm->replica->site);
	if (plan->text)
		plan->hint = "another name: libvirt names the VM's NVRAM file after it";
	return plan->text ? HV_REFUSED : HV_OK;
}

/* Returns the bytes added. */
static size_t add_folder(Hv__VmFiles *files, const char *folder)
{
	if (*folder != '/' || !storage_at_has(folder, CAN_FOLDERS))
		return 0;
	for (size_t i = 0; i < files->n_other_folders; i++)
		if (strcmp(files->other_folders[i], folder) == 0)
			return 0;
	MESSAGE_APPEND(files, other_folders, hv_xstrdup(folder));
	return strlen(folder);
}

/* A host of release 0.4.0 may run the task, and asks no question of need (need_question.h). */
static void add_other_folders(const struct cluster *c, Hv__VmFiles *files)
{
	size_t bytes = 0;

	for (size_t i = 0; i < cluster_vm_count(c) && bytes < OTHER_FOLDERS_BYTES; i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		for (size_t k = 0; k < vm->n_storage; k++)
			bytes += add_folder(files, vm->storage[k]);
	}
}

/* A detached disk outlives the VM, and so does one that it has as read-only or shared by now. */
static bool outlives_vm(const struct snapshot_file *f, const struct kept_list *kept)
{
	const struct kept *k = kept_find(kept, f->path);

	return k && k->kind != KEPT_BASE ? !kept_dies_with_vm(k) : f->top;
}

static void add_snapshot_files(const struct vm *vm, Hv__VmFiles *files)
{
	const struct snapshot_tree *t = &vm->snapshots;
	_cleanup_free_ char *xml = NULL, *why = NULL;
	_cleanup_kept_ struct kept_list kept = {0};
	bool stays[SNAPSHOT_FILES_MAX] = {0};
	size_t len;

	if (t->n_files && vm_xml(vm, &xml, &len, &why))
		kept_read(xml, len, &kept);
	for (size_t i = t->n_files; i-- > 0;) {
		const struct snapshot_file *f = &t->files[i];

		stays[i] |= f->format && outlives_vm(f, &kept);
		if (stays[i] && f->backing)
			stays[snapshot_file_get(t, f->backing) - t->files] = true;
	}
	for (size_t i = 0; i < t->n_files; i++)
		if (!stays[i])
			MESSAGE_APPEND(files, snapshot_files, hv_xstrdup(t->files[i].path));
}

void warn_of_detached_disk(const struct cluster *c, const struct vm *vm, const Hv__VmTask *task,
			   struct command_plan *plan)
{
	const struct snapshot_tree *t = &vm->snapshots;
	_cleanup_free_ char *xml = NULL, *why = NULL;
	_cleanup_kept_ struct kept_list kept = {0};
	size_t len;

	if (!t->n_files || task->purge || !cluster_trash_days(c) || !vm_xml(vm, &xml, &len, &why))
		return;
	kept_read(xml, len, &kept);
	for (const struct snapshot_file *f = t->files; f < t->files + t->n_files; f++) {
		if (!f->format || !f->top || kept_find(&kept, f->path))
			continue;
		command_plan_warn(plan,
				  hv_xasprintf("the snapshots cannot come back from the trash, "
					       "since they have the detached disk %.200s, which "
					       "does not go there: attach it first to keep them",
					       f->path));
		return;
	}
}

static void warn_of_site(const struct vm *vm, struct command_plan *plan)
{
	_cleanup_free_ char *former = steal_ptr(plan->warning);

	plan->warning = hv_xasprintf(
	    "%s%sthe replication ends, and site %s keeps its replica until 'hvcluster vm "
	    "remove %s --delete-disks' there",
	    former ? former : "", former ? "; " : "", vm->replica->site, vm->name);
}

enum hv_rc prepare_delete(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_message_ Hv__VmFiles *files =
	    hv__vm_files__unpack(NULL, task->data.len, task->data.data);
	const struct vm *vm = cluster_vm_by_name(c, task->name);

	if (!vm || !files)
		return HV_OK; /* the brain refuses */
	plan->text = clash_disk_of(c, vm);
	if (plan->text) {
		plan->hint = SAME_WITHOUT("--delete-disks");
		return HV_REFUSED;
	}
	if (vm->saved.file)
		MESSAGE_APPEND(files, more_files, hv_xstrdup(vm->saved.file));
	if (vm->saved.leftover)
		MESSAGE_APPEND(files, more_files, hv_xstrdup(vm->saved.leftover));
	plan->warning = rbd_list_own(c, vm, files);
	command_plan_warn(plan, need_storages_warning(c, vm, THEN_REFUSED));
	warn_of_detached_disk(c, vm, task, plan);
	if (gate_open(c, GATE_WHOLE_REMOVAL))
		add_snapshot_files(vm, files);
	if (vm_replica(vm) && role_may_run(vm->replica->role))
		warn_of_site(vm, plan);
	files->local_files = true; /* a TPM that was taken out is in no definition */
	add_other_folders(c, files);
	repack(task, &files->base);
	return HV_OK;
}
