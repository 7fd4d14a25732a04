/* SPDX-License-Identifier: GPL-2.0-or-later */
/* move_budget.h - how often the cluster moves a VM of its own accord. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_MOVE_BUDGET_H
#define HV_RESOURCE_CONTROLLER_MOVE_BUDGET_H

#include "resource/state/cluster_priv.h"

/*
 * Moves that the cluster begins of its own accord, for rules, balance, other VMs, or back home: a
 * VM has at most MOVES_MAX within an hour, one by stop and start counting as MOVES_COLD. Then it
 * stays for the rest of it, and says so. If the next moves are as many again, that takes four
 * hours, then 16, then 64: rules that want one thing here and another there, or a node that comes
 * and goes, cost less and less, and nothing is given up. What has to leave (drain, bad storage),
 * and what an administrator moves, is not counted.
 */
#define MOVES_MAX 9
#define MOVES_COLD 3
/* All that waits is looked at again when that is over. */
bool moves_enough(struct cluster *c, const struct vm *vm);
/* Is that time still to come? If so, all that waits is looked at again then. */
bool moves_rest_until(struct cluster *c, uint64_t over_us);
/* Has the VM's start failed wherever it was tried? Then it evicts others only after a pause. */
bool moves_pause_evictions(const struct cluster *c, const struct vm *vm);
/* The VM is about to change its state or lose its failures, so that pause needs no timer. */
void moves_end_pause(struct cluster *c, const struct vm *vm);
/* The pause of a VM that was moved too often may be over: if so, looks again at all that waits. */
void moves_tick(struct cluster *c);
/* Its VMs may be moved anew: an administrator has changed what they are moved for. */
void moves_forget(struct cluster *c, const struct rule *r);
/* Such a move begins; the caller has asked moves_enough(). */
void moves_count(struct cluster *c, struct vm *vm);
/* A VM runs now. If it prefers a node where its start has failed, it is not stopped to be tried
 * there again before its time is over. */
void moves_spend(struct cluster *c, struct vm *vm);

#endif
