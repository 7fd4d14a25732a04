/* SPDX-License-Identifier: GPL-2.0-or-later */
/* answer.h - writes the answer to a connection's request, as HTTP or as a WebSocket's messages. */
#ifndef HV_API_DAEMON_ANSWER_H
#define HV_API_DAEMON_ANSWER_H

#include "api/daemon/connection.h"

#define LENGTH_UNKNOWN (-1)
/* For all but the page: a browser must never run what a guest or a user has written. */
#define DATA_POLICY                                                                                \
	"Content-Security-Policy: default-src 'none'; frame-ancestors 'none'; sandbox\r\n"

/*
 * `headers` are whole lines. A WebSocket with a token is opened whatever the status, because a
 * browser hides a refused handshake: the body becomes a text message, and the status the close code.
 */
void answer_begin(struct connection *c, unsigned status, int64_t length, const char *headers);
/* `text` and `more` are about a WebSocket's message. False: it exceeds the length. */
bool answer_add(struct connection *c, const void *data, size_t len, bool text, bool more);
/* Ends the exchange. */
void answer_end(struct connection *c);
/* Answers with an error, or breaks off an answer that has begun. Ends the exchange. */
void answer_refuse(struct connection *c, enum refusal refusal);

#endif
