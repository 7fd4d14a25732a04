/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * obstacle.h - moves that are not begun, because the target cannot run the VM.
 *
 * PURE. A VM's host asks the target before it migrates, saves or stops the VM, and answers
 * HV_OBSTACLE with the VM untouched. Other nodes are tried at once. A node with an obstacle is
 * asked again after start_retry_max_ms or at an administrator's request, by OP_VM_RECHECK, which
 * does not change the VM's state.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_OBSTACLE_H
#define HV_RESOURCE_CONTROLLER_VM_OBSTACLE_H

#include "resource/state/cluster_priv.h"

/* True: the result of the VM's own operation was an obstacle, and is dealt with. */
bool obstacle_result(struct cluster *c, struct vm *vm, const struct operation *op,
		     const Hv__OpResult *res);
void recheck_result(struct cluster *c, struct vm *vm, const struct operation *op,
		    const Hv__OpResult *res);
/* Did each node that was tried in this round have an obstacle? */
bool obstacles_hold(const struct vm *vm);

#endif
