/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_ties.h - a VM's ties: the jobs, rules, groups and replications that it belongs to. PURE. */
#ifndef HV_RESOURCE_STATE_VM_TIES_H
#define HV_RESOURCE_STATE_VM_TIES_H

#include "proto/ties.pb-c.h"
#include "resource/state/cluster.h"

/* Their names. The caller frees. */
Hv__VmTies *vm_ties_of(const struct cluster *c, const struct vm *vm);

#endif
