/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setback.h - the protection that is lost between two states. PURE, and too slow for the main loop. */
#ifndef HV_RESOURCE_FORECAST_SETBACK_H
#define HV_RESOURCE_FORECAST_SETBACK_H

#include "resource/forecast/exposure.h"

struct setback {
	struct exposure *vms; /* that now stay down if one host fails; NULL: `effort` has run out */
	char *survive;	      /* a `survive` above 1 holds for fewer VMs; NULL: it does not */
};

#define SETBACK_WORK_MAX 16000 /* VMs times hosts: above it nobody would wait for the answer */

static inline bool setback_is_affordable(const struct cluster *c)
{
	return cluster_vm_count(c) * cluster_node_count(c) <= SETBACK_WORK_MAX;
}

/* Work that is under way counts as done, in both states. */
struct setback setback_between(const struct image *before, const struct image *after,
			       struct effort *effort);
void setback_done(struct setback *s);

#endif
