/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * listener.h - proposes what this host hears of absent hosts, while it is their listener
 * (resource/controller/apart.h).
 *
 * No clock, no I/O; the simulator runs it as it is.
 */
#ifndef HV_CLUSTERD_LEASE_LISTENER_H
#define HV_CLUSTERD_LEASE_LISTENER_H

#include "fence/lease.h"
#include "resource/state/cluster.h"

/* The next thing to propose, as an RL_FENCE without a node; NULL: nothing. The caller frees. */
Hv__NodeHeard *listener_news(const struct cluster *c, const struct lease_orders *o,
			     const struct lease_report *r, uint64_t now_us);
/* Is the VM to run on a host whose latest probe says that it does not? */
bool listener_misses(const struct cluster *c, const struct lease_report *r, const struct vm *vm);

#endif
