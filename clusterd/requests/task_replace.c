/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the definition that a restore in place gives its VM, as that of an edit is checked. */
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/definition_check.h"
#include "clusterd/requests/machine_type.h"
#include "clusterd/requests/need_storages.h"
#include "clusterd/requests/originals.h"
#include "clusterd/requests/project_limits.h"
#include "clusterd/requests/task_prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/domain_xml.h"
#include "proto/message.h"
#include "proto/new_files.h"
#include "proto/storage_kind.h"
#include "proto/volume_name.h"
#include "resource/controller/task/swap.h"

#include <string.h>

static enum hv_rc check_definition(const struct cluster *c, const struct vm *vm,
				   const char *present, Hv__Replacement *r, bool swaps,
				   struct command_plan *plan)
{
	struct domain_info info;
	const struct new_definition d = {
	    vm->uuid,
	    r->xml,
	    &info,
	    vm,
	    present,
	    .may_end_copy = true,
	    .clash_hint = swaps ? SAME_WITHOUT("--swap") ", for a new VM"
				: OPT("--disk") ", which keeps the VM's present definition"};
	enum hv_rc rc = domain_xml_parse(r->xml, strlen(r->xml), &info, &plan->text);

	if (rc != HV_OK)
		return rc;
	if (strcmp(info.uuid, vm->uuid) != 0 || strcmp(info.name, vm->name) != 0) {
		command_plan_text(plan, "the restore point's definition is not that of VM " SUBJECT,
				  vm->name);
		return HV_BAD_INPUT;
	}
	command_plan_warn(plan, project_limits_warning(c, cluster_project(c, vm->project), r->xml));
	r->mem_mib = info.mem_mib;
	return definition_check(c, &d, plan);
}

static bool is_old_file(const Hv__Replacement *r, const char *path)
{
	for (size_t i = 0; i < r->n_old_files; i++)
		if (strcmp(r->old_files[i], path) == 0)
			return true;
	return false;
}

/* Is the file in the chain of a disk that is not replaced, be that attached or not? */
static bool is_needed(const struct snapshot_tree *t, const Hv__Replacement *r, uint32_t id)
{
	for (size_t i = 0; i < t->n_files; i++) {
		const struct snapshot_file *top = &t->files[i];
		const struct snapshot_file *f = top->top && !is_old_file(r, top->path) ? top : NULL;

		while (f && f->id != id)
			f = f->backing ? snapshot_file_get(t, f->backing) : NULL;
		if (f)
			return true;
	}
	return false;
}

/* The brain refuses a swap that does not fit the snapshots. */
static void list_lower_layers(const struct vm *vm, const Hv__VmFiles *files, Hv__Replacement *all)
{
	_cleanup_message_ Hv__Replacement *lower = MESSAGE_NEW(replacement);
	_cleanup_tree_ struct snapshot_tree after = {0};

	free(swap_tree(vm, files, &after, lower));
	while (lower->n_old_files)
		MESSAGE_APPEND(all, old_files, lower->old_files[--lower->n_old_files]);
}

/* The list is deleted from its end, and an overlay has to go before its backing file. */
static void add_snapshot_files(const struct vm *vm, const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__Replacement *all = MESSAGE_NEW(replacement);
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);
	bool snapshots_stay = back && !swap_exchanges_snapshots(back);
	const struct snapshot_tree *t = &vm->snapshots;
	Hv__Replacement *r = files->replacement;

	if (snapshots_stay)
		list_lower_layers(vm, files, all);
	for (size_t i = 0; i < t->n_files; i++) {
		const struct snapshot_file *f = &t->files[i];

		if (f->format && snapshot_of_file(t, f->id))
			MESSAGE_APPEND(r, snapshot_images, hv_xstrdup(f->path));
		if (!snapshots_stay && !is_old_file(r, f->path) && !is_needed(t, r, f->id))
			MESSAGE_APPEND(all, old_files, hv_xstrdup(f->path));
	}
	for (size_t i = 0; i < r->n_old_files; i++)
		MESSAGE_APPEND(all, old_files, r->old_files[i]);
	free(r->old_files);
	r->old_files = steal_ptr(all->old_files);
	r->n_old_files = all->n_old_files;
	all->n_old_files = 0;
}

/* The brain refuses a VM that does not exist, and malformed data. */
enum hv_rc prepare_replace(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_message_ Hv__VmFiles *files =
	    message_unpack(&hv__vm_files__descriptor, task->data);
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	_cleanup_free_ char *present = NULL;
	enum hv_rc rc;
	size_t len;

	if (!vm || !files || !files->replacement)
		return HV_OK;
	if (!vm_xml(vm, &present, &len, &plan->text))
		return HV_BAD_XML;
	machine_type_pin(c, &files->replacement->xml, present);
	rc = originals_refuse_replace(c, vm, files->replacement->xml, plan);
	if (rc == HV_OK)
		rc = check_definition(c, vm, present, files->replacement, files_swap(files), plan);
	if (rc != HV_OK)
		return rc;
	command_plan_warn(plan, need_storages_warning(c, vm,
						      "the present disks stay as loose files, and "
						      "not in the trash, so no swap undoes this"));
	if (!files_swap(files))
		warn_of_detached_disk(c, vm, task, plan);
	add_snapshot_files(vm, files);
	for (size_t i = 0; i < files->n_files && task->n_claims < TASK_CLAIMS_MAX; i++)
		if (*files->files[i]->image)
			MESSAGE_APPEND(task, claims, volume_name_of_stored(files->files[i]->image));
		else if (!*files->pool)
			MESSAGE_APPEND(task, claims, new_file_path(files, files->files[i]));
	free(task->data.data);
	task->data = message_pack(&files->base);
	return HV_OK;
}
