/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pieces.h - bytes as ApiPieces (proto/api.proto) on a socket, for a process that may block. */
#ifndef HV_API_WORKER_PIECES_H
#define HV_API_WORKER_PIECES_H

#include "base/base.h"
#include "proto/api.pb-c.h"

#include <stdio.h>

/* hvcluster-api gives a stalled client up long before. */
#define PIECE_WAIT_MS 3600000

struct json_t;

/* False, here and below: the peer has left. */
bool pieces_send(int fd, const void *data, size_t len);
/* A message of a WebSocket. */
bool pieces_send_message(int fd, const void *data, size_t len, bool text);
/* The same for a JSON value, which it takes. */
bool pieces_send_json(int fd, struct json_t *message);
bool pieces_end(int fd);

/* The data up to the piece with `end`. Without that piece the stream has an error. */
FILE *pieces_open(int fd);
/* A stream whose bytes go to a function. */
FILE *stream_to(ssize_t (*take)(void *user, const char *data, size_t len), void *user);

#endif
