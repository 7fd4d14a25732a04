/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ops.h - what the parts of service.h get from clusterd. */
#ifndef HV_CLUSTERD_REPLICA_OPS_H
#define HV_CLUSTERD_REPLICA_OPS_H

#include "clusterd/requests/kept_cache.h"
#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

#include <qb/qbloop.h>

struct replica_ops {
	void (*request)(void *user, const Hv__HvRequest *req);
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* its mark; 0: not accepted */
	bool (*pending)(void *user, uint64_t mark);
	void (*wake)(void *user); /* an answer has come: look again */
};

struct replica_world {
	qb_loop_t *loop;
	const char *hypervisord; /* the programs are beside it */
	struct replica_ops ops;
	void *user;
};

/* The state and this host's part in it, at one call of replica_service_look(). */
struct replica_moment {
	const struct cluster *c;
	struct kept_cache *kept;
	hv_node_id self;
	bool current, coordinator, hypervisor_up;
	uint64_t now_us; /* CLOCK_MONOTONIC */
};

#endif
