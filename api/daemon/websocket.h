/* SPDX-License-Identifier: GPL-2.0-or-later */
/* websocket.h - a server's frames of RFC 6455, without extensions. No I/O. */
#ifndef HV_API_DAEMON_WEBSOCKET_H
#define HV_API_DAEMON_WEBSOCKET_H

#include "base/text.h"

enum websocket_opcode {
	WEBSOCKET_CONTINUATION = 0,
	WEBSOCKET_TEXT = 1,
	WEBSOCKET_BINARY = 2,
	WEBSOCKET_CLOSE = 8,
	WEBSOCKET_PING = 9,
	WEBSOCKET_PONG = 10,
};

/* Codes of a close frame. */
#define WEBSOCKET_DONE 1000
#define WEBSOCKET_BROKEN 1002
#define WEBSOCKET_FAILED 1011
#define WEBSOCKET_REFUSED 4000 /* plus the HTTP status */

/* Begins as {0}. */
struct websocket_reader {
	enum websocket_opcode message; /* of the one that has begun; else CONTINUATION */
	uint64_t left;		       /* of the frame's payload */
	uint8_t mask[4], mask_at;
	bool final;
};

/* A whole control frame, or a part of a message. */
struct websocket_part {
	enum websocket_opcode opcode; /* never CONTINUATION */
	uint8_t *data;
	size_t len;
	bool more; /* the message goes on */
};

/*
 * Takes the next part from the client's bytes, and unmasks it in place. A part has at most `most`
 * bytes. Returns how many bytes it has used; 0: more must come first; -1: the stream is broken.
 */
ptrdiff_t websocket_read(struct websocket_reader *r, uint8_t *bytes, size_t len, size_t most,
			 struct websocket_part *ret);

/* `len` is below 64 KiB. */
void websocket_put(struct buffer *out, enum websocket_opcode opcode, bool final, const void *data,
		   size_t len);
void websocket_put_close(struct buffer *out, unsigned code);

#endif
