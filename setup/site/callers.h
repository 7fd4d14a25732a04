/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * callers.h - which connections a server (setup/server.h) takes. No I/O.
 *
 * A caller is a *stranger* until it has proved to be a host of the cluster or of a paired site, or
 * has shown a token. Their addresses share the strangers' places evenly, so a flood keeps no host out.
 */
#ifndef HV_SETUP_SITE_CALLERS_H
#define HV_SETUP_SITE_CALLERS_H

#include "base/base.h"

#include <netinet/in.h>
#include <stdatomic.h>
#include <sys/types.h>

#define SITE_STRANGERS_MAX 32 /* each may take one of clusterd's places for clients */
#define SITE_CALLERS_MAX 2200 /* two for each replica, since a broken stream lingers */

struct site_caller {
	pid_t pid; /* 0: the place is free */
	bool evicted;
	atomic_bool known;    /* set by the connection's own process */
	struct in6_addr from; /* IPv4 is mapped */
	uint64_t number;      /* rises with each connection */
};
struct site_callers {
	struct site_caller at[SITE_CALLERS_MAX];
	size_t max, strangers_max; /* at most SITE_CALLERS_MAX */
	uint64_t taken;
};

/*
 * A place for a new connection, whose pid the caller sets. NULL: there is none.
 * *ret_evicted is the process of a stranger that has to be ended for it, or 0.
 */
struct site_caller *site_callers_admit(struct site_callers *s, const struct in6_addr *from,
				       pid_t *ret_evicted);
void site_callers_ended(struct site_callers *s, pid_t pid);

#endif
