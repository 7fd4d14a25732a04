/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * original_mover.h - on the coordinator: begins the `disk move` that follows `vm import --instant`
 * (hypervisor/definition/originals.h), and again after a failover. No clock, no I/O.
 *
 * The order is in the VM's definition, and ends with the disk's move. Only running VMs move, because a
 * start would wait for the copy. Failures are remembered only here, so a new coordinator tries once more.
 * The condition also tells of a changed original, which the VM's host finds (placement/fitness.h).
 */
#ifndef HV_CLUSTERD_BACKGROUND_ORIGINAL_MOVER_H
#define HV_CLUSTERD_BACKGROUND_ORIGINAL_MOVER_H

#include "clusterd/requests/vm_follower.h"
#include "proto/log.pb-c.h"
#include "resource/state/cluster.h"

#define ORIGINAL_MOVES_MAX 2 /* at once: a whole datastore must not crowd out its guests */
#define ORIGINAL_RETRY_US (3600 * HV_US_PER_S) /* after a move that has failed, or was cancelled */

/* Begins zeroed. */
struct original_mover {
	struct vm_follower follower;
	struct original_try *tries; /* one for each VM that may have an original */
	size_t n_tries;
	uint64_t mark; /* of the latest proposal */
	uint64_t not_before_us;
};

struct original_mover_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev);
	bool (*pending)(void *user, uint64_t mark);
};

/* Returns when to call again, 0: when something has happened. Only while this node may act. */
uint64_t original_mover_reconcile(struct original_mover *m, const struct cluster *c,
				  uint64_t now_us, const struct original_mover_ops *ops,
				  void *user);
/* Forgets the failures, and clears their condition. The mover may be used again. */
void original_mover_done(struct original_mover *m);

#endif
