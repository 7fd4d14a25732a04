/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * proven_off.h - may a VM be reported as off to somebody who fences it? PURE.
 *
 * A cluster inside guests takes over a member's data on that word. So the VM must run nowhere, have
 * no memory that could go on, and stay off until somebody asks for a start.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_PROVEN_OFF_H
#define HV_RESOURCE_CONTROLLER_FENCE_PROVEN_OFF_H

#include "resource/state/cluster.h"

/* NULL: it is proven off. Else why not, in words that name no other object. */
const char *vm_off_doubt(const struct cluster *c, const struct vm *vm);

#endif
