/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * client.h - the connection to clusterd on this node (proto/ipc.h). Not for pure code: a library of
 * its own.
 *
 * Connects when the first request is sent. The server must run as root, or as the user of this
 * program.
 * One request is outstanding at a time; after any failure the connection is closed, so that a late
 * answer is never taken for the answer to a later request.
 */
#ifndef HV_BASE_CLIENT_H
#define HV_BASE_CLIENT_H

#include "proto/control.pb-c.h"
#include "proto/ipc.h"

#include <qb/qbipcc.h>

enum client_result {
	CLIENT_ANSWERED,
	/* nothing was sent: */
	CLIENT_NO_DAEMON, /* no program listens */
	CLIENT_DENIED,	  /* clusterd does not talk to this user */
	CLIENT_IMPOSTOR,  /* the program that listens runs neither as root nor as this user */
	CLIENT_FULL,	  /* clusterd has as many clients as it takes */
	CLIENT_HUNG,	  /* a program listens and does not accept */
	CLIENT_TOO_LARGE, /* the request does not fit into a message */
	CLIENT_TROUBLE,	  /* anything else; errno */
	/* the request was sent, and its fate is unknown: */
	CLIENT_LOST,	/* the connection ended before the answer */
	CLIENT_SILENT,	/* no answer in time */
	CLIENT_GARBLED, /* the answer cannot be read */
};

struct client {
	bool connected;
	int fd;
	qb_ipcc_connection_t *qb; /* instead of `fd`, to an older clusterd (client_qb.h) */
	pid_t daemon;
	uint8_t *buffer;
	bool has_attached;
	int attached; /* a socket that came with the latest answer; closed by the next request */
};

void client_init(struct client *c);
/* From now on all requests of this process have the role of this access token, which is borrowed. */
void client_use_token(const char *token);
bool client_uses_token(void);
/*
 * For a dry run: while this is on, a request of this process that is not marked as reading (proto/role.h)
 * is not sent, and is answered with a refusal.
 */
void client_only_reads(bool on);
void client_done(struct client *c);
/* The process that answered last; 0: none is connected. */
pid_t client_daemon(const struct client *c);
/*
 * Asks, and waits for at most `timeout_ms`. The caller frees the answer
 * (hv__control_response__free_unpacked()).
 */
enum client_result client_ask(struct client *c, const char *service,
			      const Hv__ControlRequest *request, int timeout_ms,
			      Hv__ControlResponse **ret);

#endif
