/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * channel.h - frames (proto/wire.h) on a stream socket, for owners that must not block.
 * The owner polls, and decides how much backlog it bears.
 */
#ifndef HV_BASE_CHANNEL_H
#define HV_BASE_CHANNEL_H

#include "proto/wire.h"

#include <protobuf-c/protobuf-c.h>
#include <sys/types.h>

/* Begins as {.fd = FD}. */
struct channel {
	int fd; /* -1: closed */
	/* private */
	struct wire_reader in;
	uint8_t *out;
	size_t out_at, out_len, out_size;
};

/* Queues a frame, and returns its length. 0: the message is too large for a frame. */
size_t channel_put(struct channel *c, const ProtobufCMessage *message);
/* Bytes that the socket has not taken yet. */
size_t channel_backlog(const struct channel *c);
/* For poll(). */
short channel_events(const struct channel *c);
/* Writes what the socket takes now, up to `most` bytes. Returns their number; -1: errno. */
ssize_t channel_write(struct channel *c, size_t most);
/* Reads what has come. False: the stream has ended; errno is 0 if the peer has closed it. */
bool channel_read(struct channel *c);
/* 1: the next frame, valid until the next read or frame; 0: none yet; -1: the stream is damaged. */
int channel_next(struct channel *c, const uint8_t **ret_payload, size_t *ret_len);
/* Drops what is queued. */
void channel_close(struct channel *c);

#endif
