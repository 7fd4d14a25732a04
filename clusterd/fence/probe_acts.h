/* SPDX-License-Identifier: GPL-2.0-or-later */
/* probe_acts.h - clusterd's side of what lease-keeper finds beside the lease: hanging disks, small MTUs. */
#ifndef HV_CLUSTERD_FENCE_PROBE_ACTS_H
#define HV_CLUSTERD_FENCE_PROBE_ACTS_H

#include "clusterd/fence/lease/listener.h"

struct clusterd;
struct listener_sight clusterd_probe_sight(struct clusterd *d);
void clusterd_probe_conditions(struct clusterd *d); /* once a second */

#endif
