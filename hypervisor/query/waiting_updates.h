/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * waiting_updates.h - how many packages update-apt would install, by the package lists that the host
 * has. apt needs a second for that, so a thread counts: only after a question, and only if dpkg's
 * status or the lists have changed since the last count.
 */
#ifndef HV_HYPERVISOR_QUERY_WAITING_UPDATES_H
#define HV_HYPERVISOR_QUERY_WAITING_UPDATES_H

#include <stdint.h>

#define UPDATES_UNKNOWN UINT64_MAX

/* Never blocks. UPDATES_UNKNOWN until the count has ended, and on a host without apt. Any thread. */
uint64_t waiting_updates(void);

#endif
