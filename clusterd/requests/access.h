/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * access.h - the role that a request needs, the role that a client has, and its name in the audit trail.
 *
 * No I/O. The tables are behind proto/role.h. Root is the administrator; the settings `viewers` and
 * `operators` name the UNIX groups of the other roles.
 */
#ifndef HV_CLUSTERD_REQUESTS_ACCESS_H
#define HV_CLUSTERD_REQUESTS_ACCESS_H

#include "clusterd/requests/name_lookup.h"
#include "clusterd/requests/peer.h"
#include "clusterd/views/views.h"

#define ACCESS_LOOKUP_MS 5000
#define ACCESS_ROOT_LOOKUP_MS 250 /* only for the audit trail: after that it shows a number */

/* ADMIN for whatever this release does not know. */
enum role access_needed(const Hv__ControlRequest *req);
/* As role_granted(). */
enum role access_granted(const Hv__ControlRequest *req);
/* Then the token's role counts, and not that of the process (control_token.c). */
bool access_is_by_token(const struct peer *peer, const Hv__ControlRequest *req);
/* Fills *ret with the users and groups to look up. False: the request needs no look-up. */
bool access_question(const struct cluster *c, const struct peer *peer,
		     const Hv__ControlRequest *req, struct names *ret);
enum role access_role(const struct cluster *c, const struct peer *peer, const struct names *names);
/* A right beside the roles, for the requests that have `guest_access` in their names. */
bool access_is_guest_admin(const struct cluster *c, const struct peer *peer,
			   const struct names *names);
/* "alice@host1", "alice as root@host1" or "token:ci@host1". The caller frees. */
char *access_actor(const struct view *v, const struct names *names);
/* Says in `r` why v->role is not enough. */
enum hv_rc access_refuse(const struct view *v, enum role needed, const struct names *names,
			 Hv__ControlResponse *r);

#endif
