/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_drain_plan.h - what a drain does with one VM, for the dry run and for the coordinator. */
#ifndef HV_CLUSTERD_REQUESTS_STORAGE_DRAIN_PLAN_H
#define HV_CLUSTERD_REQUESTS_STORAGE_DRAIN_PLAN_H

#include "clusterd/requests/command.h"
#include "proto/control.pb-c.h"

enum hv_rc prepare_storage_drain(const struct cluster *c, const Hv__StorageDrain *drain,
				 struct command_plan *plan);
/*
 * Fills `words`. Returns the VM's move, checked and completed as that of `disk move` is; the caller
 * frees it. NULL: nothing moves.
 */
Hv__VmTask *storage_drain_plan(const struct cluster *c, const struct vm *vm,
			       const Hv__StorageDrain *drain, Hv__DrainedVm *words);

#endif
