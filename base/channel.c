/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/channel.h"

#include "base/file.h"
#include "proto/ids.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#define READ_AT_ONCE 65536

size_t channel_backlog(const struct channel *c)
{
	return c->out_len - c->out_at;
}

short channel_events(const struct channel *c)
{
	return channel_backlog(c) ? POLLIN | POLLOUT : POLLIN;
}

/* Moves no more bytes than were written since the last move, so a long backlog stays cheap. */
static uint8_t *make_room(struct channel *c, size_t len)
{
	if (c->out_at && c->out_at >= channel_backlog(c)) {
		memmove(c->out, c->out + c->out_at, channel_backlog(c));
		c->out_len -= c->out_at;
		c->out_at = 0;
	}
	if (c->out_size - c->out_len < len) {
		c->out_size = c->out_len + c->out_len / 2 + len;
		c->out = hv_xrealloc(c->out, c->out_size, 1);
	}
	return c->out + c->out_len;
}

size_t channel_put(struct channel *c, const ProtobufCMessage *message)
{
	size_t len = protobuf_c_message_get_packed_size(message);
	uint8_t *frame;

	if (len > HV_HV_FRAME_MAX)
		return 0;
	frame = make_room(c, WIRE_HEADER_LEN + len);
	protobuf_c_message_pack(message, frame + WIRE_HEADER_LEN);
	wire_header_put(frame, frame + WIRE_HEADER_LEN, len);
	c->out_len += WIRE_HEADER_LEN + len;
	return WIRE_HEADER_LEN + len;
}

ssize_t channel_write(struct channel *c, size_t most)
{
	size_t len = channel_backlog(c) < most ? channel_backlog(c) : most;
	ssize_t n = len ? send(c->fd, c->out + c->out_at, len, MSG_DONTWAIT | MSG_NOSIGNAL) : 0;

	if (n < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -1;
	c->out_at += (size_t)n;
	return n;
}

bool channel_read(struct channel *c)
{
	ssize_t n = recv(c->fd, wire_reader_room(&c->in, READ_AT_ONCE), READ_AT_ONCE, MSG_DONTWAIT);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR;
	wire_reader_added(&c->in, (size_t)n);
	errno = 0;
	return n > 0;
}

int channel_next(struct channel *c, const uint8_t **ret_payload, size_t *ret_len)
{
	return wire_reader_next(&c->in, ret_payload, ret_len);
}

void channel_close(struct channel *c)
{
	closep(&c->fd);
	wire_reader_done(&c->in);
	free(c->out);
	*c = (struct channel){.fd = -1};
}
