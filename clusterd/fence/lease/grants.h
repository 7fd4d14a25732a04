/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * grants.h - to whom this host grants the direct lease (fence/lease.h).
 *
 * No clock, no I/O; the simulator runs it as it is. The orders outlive clusterd and lease-keeper,
 * and are all 0 after a boot, which grants nothing. A mark takes a grant away at once. Grants are
 * only given by a state that has every entry of the log, so no stored mark is ever missed. A mark
 * within another host's snapshot can wait until then: those who have committed it hold it.
 *
 * The caller publishes changed orders before it lets the log go on.
 */
#ifndef HV_CLUSTERD_FENCE_LEASE_GRANTS_H
#define HV_CLUSTERD_FENCE_LEASE_GRANTS_H

#include "fence/lease.h"
#include "quorum/nodelist.h"
#include "resource/state/cluster.h"

void grants_list(struct lease_orders *o, const struct nodelist *list);
/* Before these entries go to the disk. True: the orders have changed. */
bool grants_write(struct lease_orders *o, const struct rl_write *w);
/* After each turn in which this host is current. */
void grants_settle(struct lease_orders *o, const struct cluster *c, const struct rl_status *s,
		   const struct nodelist *list);

#endif
