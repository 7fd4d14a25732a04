/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * service.h - clusterd's part in replicas (doc/internals/replica.md): runs site-server, the
 * coordinator's links to other sites (link.h), and this host's duties (duties.h).
 *
 * A cluster without a site or a token has no process and no timer for it.
 */
#ifndef HV_CLUSTERD_REPLICA_SERVICE_H
#define HV_CLUSTERD_REPLICA_SERVICE_H

#include "clusterd/replica/ops.h"

struct replica_service;
/* `hypervisord` must outlive it. */
struct replica_service *replica_service_new(qb_loop_t *loop, const char *hypervisord,
					    const struct replica_ops *ops, void *user);
/* NULL is fine. */
void replica_service_free(struct replica_service *s);

/* Returns when to look again, or 0. */
uint64_t replica_service_look(struct replica_service *s, const struct replica_moment *m);
void replica_service_take(struct replica_service *s, const Hv__ReplicaSeen *seen, uint64_t now_us);
/* hypervisord has started again. */
void replica_service_forget(struct replica_service *s);
/* The proposal with this mark will not be applied. */
void replica_service_dropped(struct replica_service *s, uint64_t mark);

#endif
