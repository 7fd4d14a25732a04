/* SPDX-License-Identifier: GPL-2.0-or-later */
/* call.h - relays one request to a worker of api-runner, and its answer back (proto/api.proto). */
#ifndef HV_API_DAEMON_CALL_H
#define HV_API_DAEMON_CALL_H

#include "api/daemon/connection.h"

/* Workers' sockets go into `epoll_fd`, with their connection as data. False: the path is too long. */
bool call_setup(const char *folder, int epoll_fd);

enum refusal call_begin(struct connection *c);
/* Moves a piece in either direction. False: none can move now. */
bool call_step(struct connection *c);
/* Waits for those events of the worker's socket that let a piece move. */
void call_watch(struct connection *c);

#endif
