/* SPDX-License-Identifier: GPL-2.0-or-later */
/* presence.h - asks a paired site whether it runs a VM, through a site-link and without waiting. */
#ifndef HV_CLUSTERD_REPLICA_PRESENCE_H
#define HV_CLUSTERD_REPLICA_PRESENCE_H

#include "clusterd/helper.h"
#include "clusterd/replica/inbox.h"
#include "proto/sitewire.pb-c.h"

/* Begins zeroed, and must not move during a question. */
struct presence {
	struct helper program;
	struct inbox answers;
	uint64_t asked_us; /* 0: no question is open */
};

/* Puts the question, unless one is open. NULL: call again. The caller frees the answer. */
Hv__SiteResponse *presence_ask(struct presence *p, const struct replica_world *world,
			       Hv__ReplicaPeer *peer, const char *uuid, uint64_t now_us);
/* Drops an open question. */
void presence_done(struct presence *p);

#endif
