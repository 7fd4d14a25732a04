/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/prepare_reboot.h"

#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/originals.h"
#include "resource/placement/rule.h"
#include "resource/placement/fitness.h"

enum hv_rc prepare_vm_reboot(const struct cluster *c, const Hv__VmReboot *reboot,
			     struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, reboot->name);

	if (vm && (vm->awaits_start || vm->next_size.mem_mib))
		plan->warning = hv_xasprintf(
		    "a reboot does not apply the changes that wait for the VM's next start: run "
		    "'hvcluster vm restart %s'",
		    vm->name);
	return HV_OK;
}

/* The verdict of the VM's own host, if it misses a file and no other host can start the VM; or NULL. */
static const char *missing_file(const struct cluster *c, const struct vm *vm)
{
	const struct node *own = vm && vm_is_up(vm) ? cluster_node(c, vm->node) : NULL;

	if (!own || !vm_verdict_has(vm, own, CODE_MISSING))
		return NULL;
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (node_reachable(cluster_node_at(c, i)) &&
		    fitness_of(c, vm, cluster_node_at(c, i), NULL) == FITNESS_FIT)
			return NULL;
	return vm_verdict(vm, own);
}

enum hv_rc prepare_vm_restart(const struct cluster *c, const Hv__VmRestart *restart,
			      struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, restart->name);
	const char *missing = missing_file(c, vm);

	if (originals_refuse_stop(c, vm, plan) != HV_OK)
		return HV_REFUSED;
	if (!missing)
		return HV_OK;
	command_plan_text(plan, "VM " SUBJECT " would not start again: %s", vm->name, missing);
	command_plan_hint(plan,
			  "put the file back, and wait a minute; if a disk is gone for good, save "
			  "it while the VM runs: " CMD("hvcluster vm backup %s --wait"),
			  vm->name);
	return HV_REFUSED;
}

/* The first VM that has to stop before `vm`, and is locked; NULL: none. */
static const struct vm *locked_dependent(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct vm *other = rule_holds_stop(vm->rules[i], vm);
		const struct vm *locked = !other || other->lock ? other : locked_dependent(other);

		if (locked)
			return locked;
	}
	return NULL;
}

static char *lock_warning(const struct vm *vm)
{
	const struct vm *locked = vm && vm->node ? locked_dependent(vm) : NULL;

	if (!locked)
		return NULL;
	return hv_xasprintf(
	    "VM %s runs on until VM %s, which needs it and stops first, is unlocked "
	    "(locked: %.200s)",
	    vm->name, locked->name, locked->lock);
}

enum hv_rc prepare_vm_stop(const struct cluster *c, const Hv__VmStop *stop,
			   struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, stop->name);
	const char *missing = missing_file(c, vm);

	if (*stop->reason && !gate_open(c, GATE_STOP_NOTE))
		return command_refuse_closed(c, GATE_STOP_NOTE, plan);
	if (!stop->force && originals_refuse_stop(c, vm, plan) != HV_OK)
		return HV_REFUSED;
	if (!stop->force)
		command_plan_warn(plan, lock_warning(vm));
	if (missing)
		command_plan_warn(plan, hv_xasprintf("it cannot be started again: %s", missing));
	return HV_OK;
}
