/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * outcome.h - where VMs will be, and how large, when a command and all work under way have ended.
 *
 * PURE. A rehearsal for questions about room. What holds the cluster back only for now is taken as
 * over: it is armed and started up, lost hosts are proven off, and all hosts have shown a new storage. A task counts
 * with the size and the definition that it will give its VM, which a plain rehearsal never learns.
 */
#ifndef HV_RESOURCE_FORECAST_OUTCOME_H
#define HV_RESOURCE_FORECAST_OUTCOME_H

#include "resource/forecast/rehearsal.h"

/* Another size for a VM than the command asks for. A figure of 0 stays as asked. */
struct outcome_size {
	const char *vm;
	uint32_t guaranteed_mib, vcpus;
};

/* `ev` and `size` may be NULL. The caller frees the result. NULL: the brain refuses the event. */
struct cluster *outcome_of(const struct image *state, const Hv__Event *ev,
			   const struct outcome_size *size);

/* rehearsal_finish() with the results of tasks, and with new storages shown. Nothing else is taken as over. */
void outcome_finish(struct rehearsal *r);

static inline void cluster_freep(struct cluster **c)
{
	cluster_free(*c);
}
#define _cleanup_cluster_ _cleanup_(cluster_freep)

#endif
