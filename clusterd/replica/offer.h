/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * offer.h - answers another site's offer of a VM: a host plans the copy, the plan is checked as
 * `vm add` checks a definition, and ReplicaAccept is proposed with the copy or the refusal.
 *
 * After a temporary error the offer is dropped, since the site's next word repeats it.
 */
#ifndef HV_CLUSTERD_REPLICA_OFFER_H
#define HV_CLUSTERD_REPLICA_OFFER_H

#include "clusterd/replica/inbox.h"
#include "proto/replica.pb-c.h"

/* Begins zeroed. */
struct offer {
	Hv__ReplicaOffer *offered; /* NULL: none is being planned */
	struct relay *relay;
	struct inbox reply;
	uint64_t mark;
};

/* Takes `offered`. */
void offer_begin(struct offer *o, const struct replica_world *world, const struct replica_moment *m,
		 const char *site, Hv__ReplicaOffer *offered);
/* True: no offer is being answered, and the next may begin. */
bool offer_look(struct offer *o, const struct replica_world *world, const struct replica_moment *m,
		const char *site);
void offer_done(struct offer *o);

#endif
