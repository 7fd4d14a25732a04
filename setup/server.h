/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * server.h - the accept loop of join-server and site-server: a process and TLS for each connection,
 * with the limits of setup/site/callers.h. One server in a program, which has no other children.
 */
#ifndef HV_SETUP_SERVER_H
#define HV_SETUP_SERVER_H

#include "setup/join_wire.h"

#include <netinet/in.h>
#include <poll.h>

union server_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

struct server_spec {
	size_t callers_max, strangers_max;
	unsigned call_s; /* then a connection's process ends, unless it has called alarm(0) */
	void (*answer)(struct join_wire *wire, const char *from); /* in that process */
};

void server_init(const struct server_spec *spec);
/* Waits up to `ms` for calls, and takes them. The sockets must not block. */
void server_turn(struct pollfd *listening, nfds_t count, int ms);
/* In a connection's process: the caller is no stranger. */
void server_knows_caller(void);

#endif
