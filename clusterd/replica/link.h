/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * link.h - the coordinator asks one other site for its word every SITE_ASK_S, through a site-link, and
 * proposes what is new. In between it fetches the offers that the word names, one at a time.
 */
#ifndef HV_CLUSTERD_REPLICA_LINK_H
#define HV_CLUSTERD_REPLICA_LINK_H

#include "clusterd/replica/ops.h"
#include "proto/replicaduty.pb-c.h"

struct link;
struct link *link_new(const struct replica_world *world, const Hv__ReplicaPeer *peer);
/* Is it for a site of that name and CA? */
bool link_leads_to(const struct link *l, const Hv__ReplicaPeer *peer);
/* Returns when to look again. */
uint64_t link_look(struct link *l, const struct replica_moment *m, Hv__ReplicaPeer *peer);
/* NULL is fine. */
void link_free(struct link *l);

#endif
