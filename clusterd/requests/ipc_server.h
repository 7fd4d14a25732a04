/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc_server.h - clusterd's side of the control socket (proto/ipc.h): peers, frames, answers.
 *
 * Any local user may connect; what a user may ask is decided later (access.h). The connections of
 * root, of the API's workers and of other users are counted apart, and root's are served first.
 * A client has one request outstanding. Nothing
 * blocks: a client that sends a second request, or does not read its answers, is disconnected. A
 * client is known by a number that is never used again.
 *
 * libqb's IPC is not used, because it holds connections without limit before it asks who the client
 * is, and trusts sizes that the client states.
 */
#ifndef HV_CLUSTERD_REQUESTS_IPC_SERVER_H
#define HV_CLUSTERD_REQUESTS_IPC_SERVER_H

#include "clusterd/requests/peer.h"
#include "proto/api.h"
#include "proto/ids.h"
#include "proto/rc.h"

#include <qb/qbloop.h>
#include <sys/types.h>

#define IPC_SERVER_MAX_CLIENTS 80      /* of root */
#define IPC_SERVER_MAX_UNPRIVILEGED 96 /* of all other users together */
#define IPC_SERVER_MAX_PER_USER 16
#define IPC_SERVER_MAX_WORKERS (3 * API_WORKERS_MAX) /* a login, a command, and one within it */
#define IPC_SERVER_UNPRIVILEGED_BYTES 4096 /* of one request: such users send only names */

struct ipc_server;
struct ipc_server_ops {
	/* The payload is checked, and valid during the call; `peer` until gone(). Answer with
	 * ipc_server_reply(), now or later. */
	void (*request)(void *user, uint64_t client, const struct peer *peer,
			const uint8_t *payload, size_t len);
	/* A message was no valid frame. The client still waits for an answer. */
	void (*malformed)(void *user, uint64_t client, enum hv_rc rc, const char *why);
	void (*gone)(void *user, uint64_t client);
};
/* NULL: *ret_text (malloc'ed) says why. */
struct ipc_server *ipc_server_new(qb_loop_t *loop, const char *name,
				  const struct ipc_server_ops *ops, void *user, char **ret_text);
/* The client may be gone: then nothing happens. `len` is at most HV_IPC_MAX minus the headers. */
void ipc_server_reply(struct ipc_server *s, uint64_t client, const uint8_t *payload, size_t len);
/* Takes `fd`, and sends it with the reply to this client that must follow at once. */
void ipc_server_attach(struct ipc_server *s, uint64_t client, int fd);
/* Ends the connection; gone() follows later. An answer that was sent can still be read. */
void ipc_server_hang_up(struct ipc_server *s, uint64_t client);
size_t ipc_server_clients(const struct ipc_server *s);
void ipc_server_free(struct ipc_server *s);

#endif
