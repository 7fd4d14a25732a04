/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * uplink_mirror.h - which of this host's VMs are cut off from a network, and what the state lacks of
 * that. Part of fitness_mirror.h; no clock, no I/O.
 *
 * A fault counts when it has lasted UPLINK_PATIENCE_US, so that a link that is negotiated again, or a
 * restart of the host's networking, moves no VM and writes nothing to the log.
 */
#ifndef HV_CLUSTERD_MIRRORS_UPLINK_MIRROR_H
#define HV_CLUSTERD_MIRRORS_UPLINK_MIRROR_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

#define UPLINK_PATIENCE_US (10 * HV_US_PER_S)

struct uplink_mirror {
	struct cut_off *vms; /* NULL: hypervisord has not said */
	size_t count;
};

void uplink_mirror_done(struct uplink_mirror *m);
void uplink_mirror_take(struct uplink_mirror *m, const Hv__HvCutOff *said);
/* Appends the differences to `news`, as many as an event takes. Returns when to call again; 0: on a change. */
uint64_t uplink_mirror_compare(struct uplink_mirror *m, const struct node *self, uint64_t now_us,
			       Hv__FitnessSeen *news);

#endif
