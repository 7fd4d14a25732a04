/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host_sample.h - reads this host's figures from /proc, as proc(5) describes it. Does not block. */
#ifndef HV_HYPERVISOR_STATS_HOST_SAMPLE_H
#define HV_HYPERVISOR_STATS_HOST_SAMPLE_H

#include "hypervisor/stats/series.h"

void host_sample(struct readings *ret);
/* False: /proc/meminfo cannot be read. */
bool host_memory(uint64_t *ret_total_mib, uint64_t *ret_available_mib);

#endif
