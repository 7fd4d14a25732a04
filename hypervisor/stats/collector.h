/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * collector.h - samples this host and its VMs into table.h, and runs the steering of balloons.
 *
 * VMs are sampled one after the other, on threads that jobs do not use. A sample that takes over
 * STATS_PATIENCE_MS is left behind, and its VM is skipped until the call returns. Each such call
 * holds one of libvirtd's 20 workers, which starts need: with STATS_HUNG_MAX of them no further
 * QEMU is asked, and only the figures that libvirtd has by itself are read.
 */
#ifndef HV_HYPERVISOR_STATS_COLLECTOR_H
#define HV_HYPERVISOR_STATS_COLLECTOR_H

#include "hypervisor/conn.h"
#include "hypervisor/link.h"
#include "hypervisor/running/facts.h"

#define STATS_PATIENCE_MS 1000
#define STATS_HUNG_MAX 4

/* Runs until the process ends, and tells clusterd the load. `interval_ms` 0: STATS_INTERVAL_MS. */
void stats_start(qb_loop_t *loop, struct mailbox *mailbox, struct conn *conn,
		 const struct facts *facts, struct link *link, uint32_t interval_ms);
/* Adds the VMs that have started since the latest tick to the table. */
void stats_catch_up(void);

#endif
