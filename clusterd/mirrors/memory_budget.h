/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * memory_budget.h - tells hypervisord which VMs of this host have dynamic memory, and how much they
 * may have together (HvMemory).
 */
#ifndef HV_CLUSTERD_MIRRORS_MEMORY_BUDGET_H
#define HV_CLUSTERD_MIRRORS_MEMORY_BUDGET_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

/* All zero at first. */
struct memory_budget {
	uint64_t index; /* of the state that was compared last */
	Hv__HvMemory sent;
};

/* Frees what was sent, so that a new hypervisord is told again. */
void memory_budget_forget(struct memory_budget *b);
/* Calls `send` if the budget has changed. */
void memory_budget_reconcile(struct memory_budget *b, const struct cluster *c, hv_node_id self,
			     void (*send)(void *user, const Hv__HvRequest *request), void *user);

#endif
