/* SPDX-License-Identifier: GPL-2.0-or-later */
/* drain_work.h - names the work on a host that a drain has to wait for. PURE, and decides nothing. */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_DRAIN_WORK_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_DRAIN_WORK_H

#include "resource/state/cluster_priv.h"

/* Appends a sentence for each, on the heap. The host need not be draining yet. */
void drain_work_describe(const struct cluster *c, const struct node *n, char ***lines,
			 size_t *count);

#endif
