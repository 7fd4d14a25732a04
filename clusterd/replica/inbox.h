/* SPDX-License-Identifier: GPL-2.0-or-later */
/* inbox.h - receives a helper program's answer, one frame at a time, without waiting for it. */
#ifndef HV_CLUSTERD_REPLICA_INBOX_H
#define HV_CLUSTERD_REPLICA_INBOX_H

#include "base/channel.h"
#include "clusterd/replica/ops.h"

/* Begins zeroed, and must not move while it is open. */
struct inbox {
	const struct replica_world *world; /* NULL: closed */
	const ProtobufCMessageDescriptor *type;
	struct channel channel;
	void *message; /* has arrived; the owner takes it */
};

/* Takes the socket. Wakes clusterd when a message is there, or when it closes at the stream's end. */
void inbox_open(struct inbox *in, const struct replica_world *world, int fd,
		const ProtobufCMessageDescriptor *type);
/* Also drops a message that was not taken. */
void inbox_done(struct inbox *in);

#endif
