/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/original_call.h"

#include "hypervisor/definition/originals.h"
#include "hypervisor/task/files.h"
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"

#include <string.h>

#define LOOK_MS 20000

enum hv_rc originals_prepare(char **xml, char **ret_why)
{
	_cleanup_message_ Hv__VmPlan *named = NULL;
	_cleanup_program_ struct program *p = NULL;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;

	if (!originals_mentioned(*xml, strlen(*xml)))
		return HV_OK;
	plan.xml = *xml;
	p = vm_files_start("originals", &plan.base);
	if (!program_wait(p, LOOK_MS)) {
		*ret_why = hv_xstrdup("the storage of the VM's original does not answer");
		return HV_TIMEOUT;
	}
	named = program_error(p) ? NULL : vm_files_output(p, &hv__vm_plan__descriptor);
	if (!named) {
		*ret_why =
		    hv_xstrdup(program_error(p) ? program_error(p)
						: "the output of vm-files is not understood");
		return vm_files_failure(p);
	}
	free(*xml);
	*xml = hv_xstrdup(named->xml);
	return HV_OK;
}
