/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/replica/inbox.h"

#include "proto/message.h"

#include <poll.h>

static void close_socket(struct inbox *in)
{
	if (!in->world)
		return;
	qb_loop_poll_del(in->world->loop, in->channel.fd);
	channel_close(&in->channel);
	in->world = NULL;
}

static int32_t on_readable(int32_t fd, int32_t revents, void *user)
{
	struct inbox *in = user;
	const struct replica_world *world = in->world;
	const uint8_t *payload;
	void *message = NULL;
	int whole = -1;
	size_t len;

	if (channel_read(&in->channel))
		whole = channel_next(&in->channel, &payload, &len);
	if (whole == 0)
		return 0;
	if (whole > 0 && !in->message)
		message = protobuf_c_message_unpack(in->type, NULL, len, payload);
	if (message)
		in->message = message;
	else
		close_socket(in);
	world->ops.wake(world->user);
	return 0;
}

void inbox_open(struct inbox *in, const struct replica_world *world, int fd,
		const ProtobufCMessageDescriptor *type)
{
	*in = (struct inbox){.world = world, .type = type, .channel = {.fd = fd}};
	qb_loop_poll_add(world->loop, QB_LOOP_LOW, fd, POLLIN, in, on_readable);
}

void inbox_done(struct inbox *in)
{
	close_socket(in);
	message_freep(&in->message);
	in->message = NULL;
}
