/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * outage.h - decides when an outage of a VM begins and ends, and whether it is planned.
 *
 * PURE. Fills the downtime ledger (resource/state/downtime.h); no decision about a VM depends on
 * it. doc/reference/monitoring.md has the rules.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_OUTAGE_H
#define HV_RESOURCE_CONTROLLER_VM_OUTAGE_H

#include "resource/state/cluster_priv.h"

/* Call before the cluster's clock takes the event's time. `wall_ms`: the event's date. */
void outage_advance_clock(struct cluster *c, const Hv__Event *ev, uint64_t wall_ms);
/* Call at each change of state: the next one in the same step overwrites the VM's reason. */
void outage_update(struct cluster *c, struct vm *vm);
/* The switchover that this event has begun had in fact begun earlier. */
void outage_began_at(struct cluster *c, struct vm *vm, uint64_t at_us);
/* An outage that began with the loss of the VM's host gets the cause of that loss. */
void outage_explain_loss(struct cluster *c, struct vm *vm, struct why why);
/* Call at the end of a step. */
void outage_settle(struct cluster *c, const Hv__Event *ev);
/* Is every member's clusterd newly started? Ask before the view is applied. */
bool is_cold_start(struct cluster *c, const Hv__View *view);

#endif
