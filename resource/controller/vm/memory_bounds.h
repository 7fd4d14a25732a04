/* SPDX-License-Identifier: GPL-2.0-or-later */
/* memory_bounds.h - checks a new floor and ceiling against the VM and its node. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_VM_MEMORY_BOUNDS_H
#define HV_RESOURCE_CONTROLLER_VM_MEMORY_BOUNDS_H

#include "resource/controller/answer.h"

/* Each pair of `cmd` has passed admin_check_attributes(). */
struct answer memory_bounds_check(const struct cluster *c, const struct vm *vm,
				  const Hv__VmSet *cmd);

#endif
