/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/prepare_reboot.h"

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
