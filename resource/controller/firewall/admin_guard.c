/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings guard= and addresses= of `nic add` and `nic set`. */
#include "resource/controller/admin.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/state/journal.h"

struct answer nic_guard_check(const struct cluster *c, const Hv__NicGuard *cmd)
{
	const struct vm *vm = cluster_vm_by_name(c, cmd->name);
	_cleanup_vm_firewall_ struct vm_firewall f = {0};
	_cleanup_free_ char *fault = NULL;

	if (!vm)
		return answer_no_vm(hv_name_valid(cmd->name) ? cmd->name : "?");
	vm_firewall_copy(&f, &vm->firewall);
	fault = nic_guards_change(&f, cmd);
	if (fault)
		return answer_no(HV_BAD_INPUT, "hvcluster help nic set", "%s", fault);
	/* The list of MAC addresses may lack a NIC that this task adds. */
	if (vm->task && strcmp(vm->task->kind, "change") == 0)
		return answer_held(vm);
	return conflicts_check_vm(c, vm, DOES(SET), CONFLICTS_ALL);
}

struct answer admin_nic_guard(struct cluster *c, const char *actor, const Hv__NicGuard *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->name);
	const uint64_t before = firewall_vm_hash(vm);
	_cleanup_free_ char *fault = nic_guards_change(&vm->firewall, cmd);
	_cleanup_free_ char *what =
	    hv_xasprintf("nic_guards=%.400s", vm->firewall.nics ? vm->firewall.nics : "none");

	hv_assert(!fault);
	vm_touch(c, vm);
	if (firewall_vm_hash(vm) != before)
		journal_why(c, SEV_NOTICE, "vm", vm->name, "set", what,
			    WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}
