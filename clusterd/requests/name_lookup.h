/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * name_lookup.h - asks the name service for users and groups, in a thread.
 *
 * With LDAP or the like a look-up may hang for minutes. Such a thread is left behind at the deadline,
 * and shares no memory with the loop. Nothing is cached: that is the name service's job.
 */
#ifndef HV_CLUSTERD_REQUESTS_NAME_LOOKUP_H
#define HV_CLUSTERD_REQUESTS_NAME_LOOKUP_H

#include "base/base.h"
#include "proto/ids.h"

#include <qb/qbloop.h>
#include <sys/types.h>

#define NAME_LOOKUP_THREADS 128 /* more than there are unprivileged clients */

struct user_name {
	uid_t uid;		    /* the question; -1: none */
	char name[HV_NAME_MAX + 1]; /* "": not found */
};
struct group_id {
	char name[HV_NAME_MAX + 1]; /* the question; "": none */
	bool found;
	gid_t gid;
};
struct names {
	struct user_name user, login;
	struct group_id viewers, operators, guest_admins;
	bool guest_access; /* the request is open to guest_admins */
	bool
	    answered; /* false: the name service failed or was late, so a group may exist that was not found */
};

struct name_lookup;
typedef void name_lookup_fn(void *user, const struct names *names);

/* Calls `done` once from the loop, within `timeout_ms`. `done` may free the look-up. */
struct name_lookup *name_lookup_new(qb_loop_t *loop, const struct names *question,
				    uint32_t timeout_ms, name_lookup_fn *done, void *user);
/* Also cancels. */
void name_lookup_free(struct name_lookup *l);

#endif
