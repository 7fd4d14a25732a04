/* SPDX-License-Identifier: GPL-2.0-or-later */
/* base_sweep.h - when this host looks for copies of bases to delete (hypervisor/vm_files/base_copies.h). */
#ifndef HV_CLUSTERD_BACKGROUND_BASE_SWEEP_H
#define HV_CLUSTERD_BACKGROUND_BASE_SWEEP_H

#include "clusterd/requests/kept_cache.h"
#include "proto/vmfiles.pb-c.h"

/* Begins as {0}. */
struct base_sweep {
	uint64_t due_us; /* when to call again; 0: after the next entry of the log */
	uint64_t index, looked_us;
	uint64_t stamp, swept_us;
};

/* The request for hypervisord, if one is due. The caller frees. */
Hv__BaseSweep *base_sweep_look(struct base_sweep *b, struct kept_cache *cache,
			       const struct cluster *c, hv_node_id self, const char *state_dir,
			       uint64_t now_us);

#endif
