/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/task_host.h"

#include "clusterd/requests/kind_verbs.h"
#include "clusterd/requests/originals.h"
#include "proto/message.h"
#include "proto/new_files.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"

#include <string.h>

struct needs {
	const struct vm *vm; /* whose disks are read, or get files beside them; may be NULL */
	char *const *files;
	size_t n_files;
};

/* NULL: the host has all. Media do not count: no command here reads them. */
static const struct storage *lacking(const struct cluster *c, const struct needs *needs,
				     const struct node *n)
{
	const struct storage *s = storage_lacking_files(c, needs->files, needs->n_files, n);
	const char *place = NULL;

	if (!s && needs->vm) {
		struct vm stopped = *needs->vm;

		stopped.node = 0;
		place = storage_lacking(c, &stopped, n, NULL);
	}
	return place ? cluster_storage_of(c, place) : s;
}

static bool is_able(const struct cluster *c, const struct needs *needs, const struct node *n)
{
	return node_reachable(n) && !lacking(c, needs, n);
}

static const struct node *first_able(const struct cluster *c, const struct needs *needs)
{
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (is_able(c, needs, cluster_node_at(c, i)))
			return cluster_node_at(c, i);
	return NULL;
}

/* Without a host that answers, the task waits for one as ever. */
static const struct node *any_host(const struct cluster *c, const struct needs *needs)
{
	const struct node *able = first_able(c, needs);

	return able ? able : first_able(c, &(struct needs){0});
}

static enum hv_rc check(const struct cluster *c, const struct needs *needs, const struct node *n,
			struct command_plan *plan)
{
	const struct storage *s = n ? lacking(c, needs, n) : NULL;
	const char *why = s ? storage_standing_text(s, n) : "";
	_cleanup_free_ char *able = NULL;

	if (!s)
		return HV_OK;
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *other = cluster_node_at(c, i);
		_cleanup_free_ char *before = NULL;

		if (!is_able(c, needs, other))
			continue;
		before = able;
		able =
		    hv_xasprintf("%s%s%s", before ? before : "", before ? ", " : "", other->name);
	}
	command_plan_text(
	    plan,
	    "storage " SUBJECT
	    " (%s) cannot be used on %s (%s). Hosts with all that the command needs: %s",
	    s->name, s->place, n->name, *why ? why : "a folder of the VM fails",
	    able ? able : "none");
	command_plan_hint(plan, "hvcluster storage show %s", s->name);
	return HV_REFUSED;
}

/* An image, and an archive outside of shared storage, are files of the host that was asked. */
static bool can_move(const struct cluster *c, const Hv__VmTask *task, const Hv__VmFiles *files)
{
	const struct storage *s = storage_of_path(c, files->archive);

	if (!task->create)
		return s && s->marker;
	if (files->backup)
		return true;
	for (size_t i = 0; !*task->other && i < files->n_files; i++)
		if (*files->files[i]->source)
			return false;
	return !*files->archive;
}

/* create, import, restore, clone and export */
static enum hv_rc check_named(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_message_ Hv__VmFiles *files =
	    message_unpack(&hv__vm_files__descriptor, task->data);
	const struct node *n = cluster_node_by_name(c, task->node), *able;
	struct needs needs = {.vm = cluster_vm_by_name(c, task->create ? task->other : task->name)};
	_cleanup_free_ char *in_pool = NULL, **places = NULL;
	const struct storage *s;

	if (!files || !n)
		return HV_OK; /* the brain refuses */
	able = local_host(c, needs.vm);
	if (able && can_move(c, task, files)) {
		n = able; /* no other host can read the disks */
		message_set(&task->node, n->name);
	}
	in_pool = hv_xasprintf("%s/image", files->pool);
	needs.files = places = hv_xcalloc(files->n_files + 2, sizeof(*places));
	while ((places[needs.n_files] = new_folder_at(files, needs.n_files)))
		needs.n_files++;
	if (*files->pool)
		places[0] = in_pool;
	s = lacking(c, &needs, n);
	able = s && can_move(c, task, files) ? first_able(c, &needs) : NULL;
	if (!able)
		return check(c, &needs, n, plan);
	message_set(&task->node, able->name);
	plan->warning = hv_xasprintf("storage '%s' cannot be used on %s, so %s writes the files",
				     s->name, n->name, able->name);
	return HV_OK;
}

/* A backup or a removal is accepted while its pool hangs or is full. */
static void warn_of_wait(const struct cluster *c, const struct vm *vm, struct command_plan *plan)
{
	const struct needs needs = {.vm = vm};
	const struct node *n = vm && vm->node ? cluster_node(c, vm->node) : any_host(c, &needs);
	const struct storage *s = n ? lacking(c, &needs, n) : NULL;

	if (s && kind_verbs_of(s->kind)->wait_warning && !plan->warning)
		plan->warning = kind_verbs_of(s->kind)->wait_warning(s, n);
}

enum hv_rc prepare_vm_backup(const struct cluster *c, const Hv__VmBackup *backup,
			     struct command_plan *plan)
{
	warn_of_wait(c, cluster_vm_by_name(c, backup->name), plan);
	return HV_OK;
}

/* A change needs only its own files, so that a VM whose storage is gone can be repaired. */
enum hv_rc task_host_check(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	const struct needs needs = {strcmp(task->kind, "snapshot") == 0 ? vm : NULL, task->claims,
				    task->n_claims};

	if (*task->node && strcmp(task->kind, "replace") == 0) /* a swap */
		return check(c, &(struct needs){vm, task->claims, task->n_claims},
			     cluster_node_by_name(c, task->node), plan);
	if (*task->node)
		return check_named(c, task, plan);
	if (!vm)
		return HV_OK;
	if (strcmp(task->kind, "delete") == 0)
		warn_of_wait(c, vm, plan);
	return check(c, &needs, vm->node ? cluster_node(c, vm->node) : any_host(c, &needs), plan);
}

enum hv_rc task_host_check_save(const struct cluster *c, const char *name,
				struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, name);

	if (originals_refuse_stop(c, vm, plan) != HV_OK)
		return HV_REFUSED;
	return vm ? check(c, &(struct needs){.vm = vm}, cluster_node(c, vm->node), plan) : HV_OK;
}
