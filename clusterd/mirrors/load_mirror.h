/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * load_mirror.h - smooths hypervisord's samples, and proposes a LoadReport when a figure has really
 * changed. No clock, no I/O.
 *
 * The setting load_window_s is cut into LOAD_WINDOW slices, of which the means are kept. A VM's first
 * figures are the means of one window. After that a figure is replaced only if
 *
 *   - each slice of the last window lies on one side of it, further away than the tolerance plus twice
 *     the usual difference between two slices, or
 *   - the mean of four windows is further away than the tolerance plus a third of their range.
 *
 * Noise, and a burst that is shorter than the window, do not reach the log. The second test finds a
 * guest that has become busy most of the time, but not all of it.
 */
#ifndef HV_CLUSTERD_MIRRORS_LOAD_MIRROR_H
#define HV_CLUSTERD_MIRRORS_LOAD_MIRROR_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

#define LOAD_WINDOW 5
#define LOAD_SLICES (4 * LOAD_WINDOW)

struct load_series {
	uint32_t slices[LOAD_SLICES]; /* the latest first */
	uint32_t count;
	uint64_t sum, samples; /* of the open slice */
};

/* All zero at first. */
struct load_mirror {
	struct set vms; /* by uuid */
	struct load_series other_mib;
	uint64_t slice_us; /* when the open slice began */
	bool compare;	   /* a slice was closed since the last comparison */
	uint64_t mark;
};

struct load_mirror_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev);
	bool (*pending)(void *user, uint64_t mark);
};

void load_mirror_done(struct load_mirror *m);
/* Samples are kept with any `placement`, so that figures are there when it is set to load. */
void load_mirror_take(struct load_mirror *m, const struct cluster *c, hv_node_id self,
		      const Hv__HvLoad *load, uint64_t now_us);
/* Only while this node may act. */
void load_mirror_reconcile(struct load_mirror *m, const struct cluster *c, hv_node_id self,
			   const struct load_mirror_ops *ops, void *user);

#endif
