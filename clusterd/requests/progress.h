/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * progress.h - how far running operations are, as their executors gossip. For display only, not
 * part of the state: it may be old or missing.
 */
#ifndef HV_CLUSTERD_REQUESTS_PROGRESS_H
#define HV_CLUSTERD_REQUESTS_PROGRESS_H

#include "resource/state/cluster.h"

#define PROGRESS_MAX                                                                               \
	1024 /* operations remembered, enough for all VMs of six large hosts; older ones are dropped */

struct progress {
	struct progress_item {
		hv_op_id op;
		uint32_t permille;
		char text[192];
		uint32_t codes;
		Hv__MigrationFigures migration; /* total_bytes 0: none */
	} items[PROGRESS_MAX];
	size_t next;
};
void progress_set(struct progress *p, const Hv__Gossip *g);
/* NULL: nothing is known. */
const struct progress_item *progress_find(const struct progress *p, hv_op_id op);

#endif
