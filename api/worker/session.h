/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * session.h - a command whose standard streams are a WebSocket (doc/reference/api.md).
 *
 * The command runs in a child (session_child.h), and the worker carries its streams. A command that
 * changes something goes on when the caller leaves, or its token is revoked; any other is ended.
 */
#ifndef HV_API_WORKER_SESSION_H
#define HV_API_WORKER_SESSION_H

#include "api/worker/call.h"

/* /v1/run: the client's first message has the words. */
void session_of_client(struct call *call);
/* A console or a screen: messages are the bare bytes of the input and the output. */
void session_of_line(struct call *call, const char *const *words);

#endif
