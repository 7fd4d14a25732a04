/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refuses the commands that do not suit a VM with a host copy. */
#include "proto/tags.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/placement/fitness.h"

#define IS(body) (cmd->body_case == HV__COMMAND__BODY_##body)

struct answer answer_copy_taken(const struct vm *vm)
{
	return answer_no(HV_BUSY, "hvcluster replica list", "VM '%s' is failing over to its copy",
			 vm->name);
}

static struct answer check_none(const struct cluster *c, const struct vm *vm, const char *so)
{
	_cleanup_free_ char *hint = NULL;

	if (!vm_copy_host(vm))
		return answer_ok(0);
	hint = hv_xasprintf("hvcluster replica remove %s --wait", vm->name);
	return answer_no(HV_REFUSED, hint, "VM '%s' has a replica on %s, so %s", vm->name,
			 node_name(c, vm->copy->host), so);
}

/* Old disks and copies are recorded only in the VM's state, so they must go first. */
static struct answer check_nothing_left(const struct cluster *c, const struct vm *vm,
					const char *so)
{
	const struct copy_holder *h;

	if (!vm || !vm->copy || vm->copy->host || !vm->copy->n_holders)
		return check_none(c, vm, so);
	h = vm->copy->holders;
	return answer_no(
	    HV_REFUSED,
	    copy_has_old_disks(h) && node_is_member(cluster_node(c, h->node))
		? "hvcluster replica discard VM --wait"
		: "wait for that host, or 'hvcluster node remove' if it is gone for good",
	    "%s still has old disks or a copy of VM '%s', so %s", node_name(c, h->node), vm->name,
	    so);
}

static struct answer check_task(const struct cluster *c, const Hv__VmTask *task)
{
	const struct vm *vm = cluster_vm_by_name(c, task->create ? task->other : task->name);

	if (vm_takes_copy(vm))
		return answer_copy_taken(vm);
	if (tags_have("delete,abandon", task->kind))
		return check_nothing_left(c, vm, "it is not removed");
	if (strcmp(task->kind, "snapshot") == 0)
		return check_none(c, vm, "it gets no snapshot: a failover would lose that");
	if (strcmp(task->kind, "template") == 0)
		return check_none(c, vm, "it cannot be a template");
	if (strcmp(task->kind, "move") == 0)
		return check_none(c, vm, "its disks stay on their storage");
	return answer_ok(0);
}

/* A forced start would make the files on that host count. */
static struct answer check_start(const struct cluster *c, const Hv__VmStart *start)
{
	const struct vm *vm = cluster_vm_by_name(c, start->name);
	const struct node *n = cluster_node_by_name(c, start->node);

	if (!vm || !vm->copy || !n)
		return answer_ok(0);
	if (vm_takes_copy(vm))
		return answer_copy_taken(vm);
	if (vm->node || !fitness_lacks_disk(c, vm, n))
		return answer_ok(0);
	return answer_no(HV_REFUSED, "hvcluster replica failover VM, to start it on its copy",
			 "the disks of VM '%s' are on %s", vm->name,
			 node_name(c, vm->copy->source));
}

struct answer copy_guard(const struct cluster *c, const Hv__Command *cmd)
{
	if (IS(VM_START))
		return check_start(c, cmd->vm_start);
	if (IS(VM_TASK))
		return check_task(c, cmd->vm_task);
	if (IS(VM_REMOVE))
		return check_nothing_left(c, cluster_vm_by_name(c, cmd->vm_remove->name),
					  "it is not removed");
	if (IS(REPLICA_ADD) && cluster_peer_site(c, cmd->replica_add->site))
		return check_nothing_left(c, cluster_vm_by_name(c, cmd->replica_add->vm),
					  "it gets none at another site");
	return answer_ok(0);
}
