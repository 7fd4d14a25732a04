/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * client_qb.h - the connection to a clusterd of release 0.2.0 or earlier, which an upgrade leaves running.
 *
 * Releases up to 0.2.0 use libqb's IPC: the frames of proto/ipc.h, each behind libqb's own header. The
 * service's name is the last part of HV_IPC_NAME. For client.c only.
 */
#ifndef HV_BASE_CLIENT_QB_H
#define HV_BASE_CLIENT_QB_H

#include "base/client.h"

#define CLIENT_CONNECT_MS                                                                          \
	3000 /* clusterd never blocks: if it takes longer to accept, it is stopped */

enum { CLIENT_QB_REQUEST = 1, CLIENT_QB_RESPONSE = 2 }; /* ids in libqb's headers */

/* client.c: checks who listens at the other end of `fd`, and waits until it accepts. */
enum client_result client_await_server(struct client *c, int fd);
/* client.c: the meaning of errno for a request that was not sent. */
enum client_result client_not_sent(int error);

enum client_result client_qb_connect(struct client *c, const char *service);
/* The frame is in c->buffer. Both return its length, or -errno. */
ssize_t client_qb_send(struct client *c, size_t len);
ssize_t client_qb_receive(struct client *c, int timeout_ms);

#endif
