/* SPDX-License-Identifier: GPL-2.0-or-later */
/* drain_deaths.h - the guests that die while their host is drained. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_DRAIN_DEATHS_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_DRAIN_DEATHS_H

#include "resource/state/cluster_priv.h"

/* Call before a VM changes its state: a guest that dies on its way fails the drain. */
void drain_vm_moves(struct cluster *c, const struct vm *vm, enum vm_state to, struct why why);
/* The sentence about the guests that have died in the node's drain; NULL: none has. Malloc'ed. */
char *drain_deaths_text(const struct node *n);
void drain_forget_deaths(struct cluster *c, struct node *n);

#endif
