/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copy_takeover.h - may a VM fail over to its host copy (state/host_copy.h), and what would it lose? PURE. */
#ifndef HV_RESOURCE_PLACEMENT_COPY_TAKEOVER_H
#define HV_RESOURCE_PLACEMENT_COPY_TAKEOVER_H

#include "proto/host_copy.h"
#include "resource/state/cluster_priv.h"

/* These take the files at the VM's own paths away. */
#define CHORES_OF_LEAVING (CHORE_TURN | CHORE_SET_ASIDE)

/* NULL, and no chores, also for a VM without a copy. */
struct copy_holder *copy_holder(const struct vm *vm, hv_node_id node);
uint32_t copy_chores(const struct vm *vm, hv_node_id node);
bool copy_found_no_room(const struct vm *vm, hv_node_id node);
static inline bool copy_has_old_disks(const struct copy_holder *h)
{
	return h->has_old_disks || (h->chores & CHORE_SET_ASIDE);
}

/* Has the cluster gone back to a former copy that was whole, and its keeper not reported since? */
static inline bool copy_is_unchecked(const struct host_copy *k)
{
	return !k->former.host && k->former.whole && k->former.term == k->rounds.term;
}

/* Does a host have a whole copy, or may its keeper yet find one? */
static inline bool copy_may_be_whole(const struct host_copy *k)
{
	return k->rounds.whole || k->rounds.whole_s || k->former.host || copy_is_unchecked(k);
}

/* Was the copy's round read after the VM had stopped? */
bool copy_has_all_writes(const struct host_copy *k);
/* From the copy's round to the last moment at which the VM can have written. */
uint64_t copy_loss_ms(const struct cluster *c, const struct host_copy *k, uint64_t now_us);
/* The same now, rounded up. */
unsigned long long copy_loss_s(const struct cluster *c, const struct host_copy *k);
/* The least `max_loss_s` that covers an interval and the proof that this host is off. */
uint32_t copy_least_loss_s(const struct cluster *c, hv_node_id source, uint32_t interval_s);
/* The same with another network_outage_s, apart_grace_s or apart_limit_s. */
uint32_t copy_least_loss_with_s(const struct cluster *c, hv_node_id source, uint32_t interval_s,
				const struct tuning *t);
/* Until when the loss of the VM's host would stay within `max_loss_s`; 0: it would not now. */
uint64_t copy_covered_until_us(const struct cluster *c, const struct host_copy *k);

/* Follows "lacks the writes of ...": " and its 2 snapshots", or "". Malloc'ed. */
char *copy_lacks_snapshots(size_t count);

/* Why the copy can get no round, whatever the VM does (static); or NULL. */
const char *copy_why_unsent(const struct cluster *c, const struct vm *vm);
/* Each returns a cause on the heap, or NULL. Why not even an administrator can fail over: */
char *copy_why_unusable(const struct cluster *c, const struct vm *vm);
/* Why the loss is not accepted: */
char *copy_why_unaccepted(const struct cluster *c, const struct vm *vm);
/* Either of these, or why the VM could not start there: */
char *copy_why_waiting(const struct cluster *c, const struct vm *vm);
bool copy_source_is_off(const struct cluster *c, const struct host_copy *k); /* or removed */
/* Why the copy may be the last good state of the VM (static); or NULL. */
const char *copy_why_last(const struct cluster *c, const struct vm *vm);
/* The same once the VM is stopped: its QEMU may have a deleted disk open. */
const char *copy_why_last_after_stop(const struct cluster *c, const struct vm *vm);
/* It may be, and a failover can reach it. Then nothing else may delete or overwrite it. */
bool copy_is_way_out(const struct cluster *c, const struct vm *vm);
/* Does the VM run nowhere, with its disks on a host that is off? */
bool copy_is_needed(const struct cluster *c, const struct vm *vm);

#endif
