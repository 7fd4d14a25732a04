/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/delete_parts.h"

#include "base/text.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/state/level.h"

#define CAUSE "the VM is being removed"

/* clusterd has made the list before the command was committed. */
static bool fits_tree(const struct snapshot_tree *t, const Hv__VmFiles *files)
{
	for (size_t i = 0; i < files->n_snapshot_files; i++)
		if (!snapshot_file_find(t, files->snapshot_files[i]))
			return false;
	for (size_t i = 0; i < t->n_files; i++)
		if (!t->files[i].format &&
		    !texts_have(files->snapshot_files, files->n_snapshot_files, t->files[i].path))
			return false;
	return true;
}

struct answer delete_parts_admit(const struct cluster *c, const struct vm *vm,
				 const Hv__VmFiles *files)
{
	if (!gate_open(c, GATE_WHOLE_REMOVAL))
		return answer_ok(0);
	if (!fits_tree(&vm->snapshots, files))
		return answer_no(HV_TRY_AGAIN, "repeat the command",
				 "the snapshots of VM " SUBJECT " have changed meanwhile",
				 vm->name);
	return copy_check_delete_all(c, vm);
}

const char *delete_end_replica(struct cluster *c, struct vm *vm, const char *next)
{
	struct answer a;

	if (!gate_open(c, GATE_WHOLE_REMOVAL))
		return next;
	/* A failover may have come while the guest shut down. */
	a = conflicts_check_vm(c, vm, DOES(DELETE), CONFLICTS_ROLE);
	if (a.rc == HV_OK && vm->copy)
		a = copy_delete_all(c, vm, CAUSE);
	if (a.rc != HV_OK)
		task_fail(vm, a.rc, a.text);
	free(a.text);
	answer_drop_hint(&a);
	if (a.rc != HV_OK)
		return TASK_END;
	if (vm_replica(vm) && role_may_run(vm->replica->role))
		replica_end(c, vm, CAUSE);
	return vm->copy ? DELETE_COPY_STEP : next;
}

char *delete_copy_failure(const struct cluster *c, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;

	for (size_t i = 0; k && i < k->n_holders; i++)
		if (k->holders[i].chores || k->holders[i].has_old_disks)
			return hv_xasprintf(
			    "%s has not deleted its replica or old disks, so the VM "
			    "stays, stopped and without a replica: see 'hvcluster "
			    "replica list', and repeat the command",
			    node_name(c, k->holders[i].node));
	return NULL;
}

char *delete_obstacle(const struct cluster *c, const struct vm *vm, bool with_disks)
{
	struct answer a =
	    conflicts_check_vm(c, vm, with_disks ? DOES(DELETE) : DOES(REMOVE), CONFLICTS_ALL);
	_cleanup_free_ char *hint = NULL;
	char *text = NULL;

	if (a.rc == HV_OK && with_disks)
		a = copy_check_delete_all(c, vm);
	hint = wording_hint(a.wording, a.hint);
	if (a.rc != HV_OK && a.rc != HV_TRY_AGAIN && (a.rc != HV_BUSY || vm_fills(vm) || vm->lock))
		text = hv_xasprintf("%s\n%s", a.text, hint ? hint : "");
	free(a.text);
	answer_drop_hint(&a);
	return text;
}
