/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/proven_off.h"

#include "resource/controller/task/task_kind.h"

/* A revert may bring memory back, which no `vm stop` prevents. */
static bool is_revert(const struct vm *vm)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);

	return d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT;
}

static bool task_may_start(const struct vm *vm)
{
	const struct task_kind *kind = task_kind_find(vm->task->kind);

	if (kind == &task_snapshot)
		return is_revert(vm);
	for (size_t i = 0; i < kind->n_steps; i++)
		if (kind->steps[i].flags & STEP_START)
			return !task_start_called_off(vm);
	return false;
}

static bool may_run_at_other_site(const struct vm_replica *r)
{
	return !role_may_run(r->role) || r->waits || replica_is_overtaken(r);
}

const char *vm_off_doubt(const struct cluster *c, const struct vm *vm)
{
	if (vm->intent == INTENT_STARTED || (vm->replica && vm->replica->start_due))
		return "it is meant to run";
	if (!vm->managed)
		return "it is not managed, so it may be started by hand";
	if (c->arm != ARMED)
		return "the cluster is disarmed";
	if (vm->state == VM_RECOVERING || (vm->state == VM_FROZEN && vm->node))
		return "its host is away, and is not proven off";
	if (vm->state != VM_STOPPED)
		return "its host has not reported its end";
	if (cluster_barrier(c)) /* the lost hosts may have a newer log */
		return "lost hosts are not yet proven off";
	if (vm->n_sought)
		return "a host has not said whether it runs it";
	if (vm->stale_ops)
		return "a copy on another host is still being destroyed";
	if (vm->replica && may_run_at_other_site(vm->replica))
		return "another site may run it";
	if (vm->task && task_may_start(vm))
		return "its task may start it";
	return vm_is_saved(vm) ? "its next start would bring its saved memory back" : NULL;
}
