/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * switched_off.h - a stop has cut a guest's power, which may damage its data. That is an event, a
 * mark in the VM's history, and a warning in each operation that waits for the stop. PURE.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_SWITCHED_OFF_H
#define HV_RESOURCE_CONTROLLER_VM_SWITCHED_OFF_H

#include "resource/state/cluster.h"

/* Call while the VM still has its host. `text` is that host's, or "". */
void switched_off_tell(struct cluster *c, struct vm *vm, const char *text);
/* NULL: no guest was switched off for the operation. The caller frees. */
char *switched_off_warning(const struct operation *op);

#endif
