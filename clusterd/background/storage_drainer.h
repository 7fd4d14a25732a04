/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_drainer.h - on the coordinator: plans and proposes the next step of each storage's drain
 * (resource/controller/storage/storage_drain.h). No clock, no I/O. A new coordinator needs only the state.
 */
#ifndef HV_CLUSTERD_BACKGROUND_STORAGE_DRAINER_H
#define HV_CLUSTERD_BACKGROUND_STORAGE_DRAINER_H

#include "proto/control.pb-c.h"
#include "resource/state/cluster.h"

/* For which a drain waits for a VM that is starting, stopping, migrating or failing over. */
#define DRAINER_PATIENCE_US (600 * HV_US_PER_S)

/* Begins zeroed. */
struct storage_drainer {
	uint64_t mark; /* of the latest proposal */
	uint64_t not_before_us;
	size_t turn; /* among several drains */
};

struct storage_drainer_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev);
	bool (*pending)(void *user, uint64_t mark);
	/* As storage_drain_plan(). */
	Hv__VmTask *(*plan)(void *user, const struct cluster *c, const struct vm *vm,
			    const Hv__StorageDrain *drain, Hv__DrainedVm *words);
};

/* Returns when to call again, 0: when something has happened. Only while this node may act. */
uint64_t storage_drainer_reconcile(struct storage_drainer *d, const struct cluster *c,
				   uint64_t now_us, const struct storage_drainer_ops *ops,
				   void *user);

#endif
