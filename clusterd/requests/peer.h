/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer.h - the credentials of the process at the other end of a UNIX socket, as the kernel tells them.
 */
#ifndef HV_CLUSTERD_REQUESTS_PEER_H
#define HV_CLUSTERD_REQUESTS_PEER_H

#include "base/base.h"

#include <sys/types.h>

#define PEER_NO_LOGIN ((uid_t) - 1)

struct peer {
	uid_t uid;
	uid_t login_uid; /* the user before any su or sudo; or PEER_NO_LOGIN */
	gid_t *groups;	 /* primary and supplementary */
	size_t n_groups;
	bool worker; /* of the remote API: only its requests' tokens count */
};

/* False: the kernel does not tell. */
bool peer_init(struct peer *ret, int fd, bool worker);
void peer_done(struct peer *peer);
bool peer_in_group(const struct peer *peer, gid_t gid);

#endif
