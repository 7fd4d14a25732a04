/* SPDX-License-Identifier: GPL-2.0-or-later */
/* table.h - the figures and balloons of this host's VMs, in memory only. Main loop only. */
#ifndef HV_HYPERVISOR_STATS_TABLE_H
#define HV_HYPERVISOR_STATS_TABLE_H

#include "hypervisor/memory/policy.h"
#include "hypervisor/stats/series.h"
#include "proto/ids.h"

#define STATS_INTERVAL_MS 10000
#define STATS_MAX_AGE_MS (STATS_INTERVAL_MS * 5 / 2) /* older figures are not known */
#define STATS_QUICK_MS 2000 /* for new VMs, for steered balloons, and while `top` is watched */

struct stats_vm {
	char uuid[HV_UUID_LEN + 1], name[HV_NAME_MAX + 1];
	bool present, paused;
	uint64_t present_ms; /* when it was last on this host */
	unsigned run;	     /* libvirt's id of the domain */
	uint32_t vcpus;
	struct figures figures;
	/* sampling */
	bool sampling, hung;
	unsigned samples;		 /* of this run's counters */
	uint64_t sampled_ms, counted_ms; /* the latest sample, and the latest with counters */
	/* symptoms.h; a time of 0 is none */
	bool type_known, emulated; /* of this run */
	uint64_t still_ms;	   /* since when QEMU does not respond */
	uint64_t io_error_ms;	   /* the latest */
	/* the balloon */
	bool dynamic, steerable;
	unsigned checked_run;
	uint64_t order_mib; /* a target that QEMU has not been given yet; 0: none */
	struct memory_guest memory;
};

struct stats_table {
	struct stats_vm **vms; /* ascending uuid */
	size_t count;
	struct figures host;
	uint64_t quick_until_ms;
};

struct stats_table *stats_table(void);
/* Adds the VM if it is new. */
struct stats_vm *stats_vm_get(struct stats_table *t, const char *uuid);
/* Forgets the VMs that left before their history's oldest minute. */
void stats_expire(struct stats_table *t, uint64_t now_ms);

#endif
