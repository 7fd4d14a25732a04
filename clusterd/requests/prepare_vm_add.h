/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prepare_vm_add.h - completes a new VM from its domain XML, also that of a task. */
#ifndef HV_CLUSTERD_REQUESTS_PREPARE_VM_ADD_H
#define HV_CLUSTERD_REQUESTS_PREPARE_VM_ADD_H

#include "clusterd/requests/command.h"

enum hv_rc prepare_vm_add(const struct cluster *c, Hv__VmAdd *add, struct command_plan *plan);
enum hv_rc prepare_vm_task(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan);

#endif
