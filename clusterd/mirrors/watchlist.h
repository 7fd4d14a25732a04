/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * watchlist.h - what hypervisord has to know of the state beside its jobs: which VMs are the
 * cluster's, which of them may arrive here by migration now (hypervisor/running/permit.h), which
 * storage they need, and whose guest agents are to be asked.
 *
 * Level-triggered: what was sent last is compared with the state after each settled change; after a
 * restart of hypervisord all is sent again. The whole list of VMs is compared WATCHLIST_GATHER_US
 * after the first change, migrations at once: their source may already have begun.
 */
#ifndef HV_CLUSTERD_MIRRORS_WATCHLIST_H
#define HV_CLUSTERD_MIRRORS_WATCHLIST_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

#define WATCHLIST_GATHER_US (200 * HV_US_PER_MS)
#define WATCHLIST_RENEW_US (30 * HV_US_PER_S) /* of permits to arrive */

struct watchlist_ops {
	void (*request)(void *user, const Hv__HvRequest *req);
};

struct nodelist;
struct watchlist;
struct watchlist *watchlist_new(const struct watchlist_ops *ops, void *user);
void watchlist_free(struct watchlist *w);
/* Another hypervisord has started: it knows nothing yet. */
void watchlist_forget(struct watchlist *w);
/* The named networks. Call before jobs are sent, because a start needs its bridges. */
void watchlist_send_networks(struct watchlist *w, const struct cluster *c,
			     const struct nodelist *list);
/* The named devices, likewise. */
void watchlist_send_devices(struct watchlist *w, const struct cluster *c, hv_node_id self);
/* The hosts in each Ceph pool. Call also when the state is not `current`. */
void watchlist_send_rbd_hosts(struct watchlist *w, const struct cluster *c, bool current);
/*
 * To be called with the state of an active epoch only. Returns when to call again (CLOCK_MONOTONIC,
 * 0: on the next change).
 */
uint64_t watchlist_reconcile(struct watchlist *w, const struct cluster *c, hv_node_id self,
			     uint64_t now_us);
/* Also from a state without quorum: the disk witness may lie behind these paths. */
void watchlist_send_paths(struct watchlist *w, const struct cluster *c, hv_node_id self);

#endif
