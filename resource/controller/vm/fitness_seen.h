/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fitness_seen.h - takes a host's verdicts on VMs' next definitions (placement/fitness.h). PURE. */
#ifndef HV_RESOURCE_CONTROLLER_VM_FITNESS_SEEN_H
#define HV_RESOURCE_CONTROLLER_VM_FITNESS_SEEN_H

#include "resource/state/cluster_priv.h"

/* Verdicts on a definition that the VM no longer has are ignored. */
void fitness_seen(struct cluster *c, hv_node_id node, const Hv__FitnessSeen *ev);

#endif
