/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * last_round.h - a shutdown waits until the copies of its stopped VMs have all writes. PURE.
 *
 * Each stop is followed by a *last round* at once (replica_last_sender()). The accepted loss is for
 * failures, so after a shutdown a host copy without that round starts no VM unasked
 * (placement/copy_takeover.c). The functions take VMs with a copy on a host or at a site.
 */
#ifndef HV_RESOURCE_CONTROLLER_REPLICA_LAST_ROUND_H
#define HV_RESOURCE_CONTROLLER_REPLICA_LAST_ROUND_H

#include "resource/state/cluster_priv.h"

/* For a host copy: notes that the VM's host goes down on purpose, until the VM runs again or has been sent. */
void last_round_note_shutdown(struct cluster *c, struct vm *vm);
/* At the end of a step. */
void last_round_settle(struct cluster *c, struct vm *vm);
/* Until when a shutdown waits for the VM's last round; 0: none does. */
uint64_t last_round_deadline_us(const struct cluster *c, const struct vm *vm);
/* Does the host's shutdown wait for one? */
bool last_rounds_hold(const struct cluster *c, const struct node *n);

#endif
