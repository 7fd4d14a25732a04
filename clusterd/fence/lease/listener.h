/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * listener.h - proposes what this host hears of absent hosts, while it is their listener
 * (resource/controller/fence/apart.h).
 *
 * A guest whose process runs counts as living, unless it is *hung*: all of its disks have stopped
 * answering there (disk_reader.h), while a member reaches its storages. After those have returned to a
 * member, the host gets time to notice (storage_loss.h). tests/model/hung.pml is the model.
 *
 * No clock, no I/O; the simulator runs it as it is.
 */
#ifndef HV_CLUSTERD_FENCE_LEASE_LISTENER_H
#define HV_CLUSTERD_FENCE_LEASE_LISTENER_H

#include "fence/lease.h"
#include "resource/state/cluster.h"

/*
 * Does this host reach the VM's storages, and has their grace passed? Asked behind a barrier, where
 * the members' reports do not reach the state.
 */
struct listener_sight {
	bool (*reaches)(void *user, const struct vm *vm);
	void *user;
};

/* The next thing to propose, as an RL_FENCE without a node; NULL: nothing. The caller frees. */
Hv__NodeHeard *listener_news(const struct cluster *c, const struct lease_orders *o,
			     const struct lease_report *r, struct listener_sight own,
			     uint64_t now_us);
/* Is the VM to run on a host whose latest probe says that it does not? */
bool listener_misses(const struct cluster *c, const struct lease_report *r, const struct vm *vm);
/* Does that probe say that a disk of the VM does not answer, whoever else reaches it? */
bool listener_finds_hanging(const struct cluster *c, const struct lease_report *r,
			    const struct vm *vm);

#endif
