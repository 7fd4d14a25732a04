/* SPDX-License-Identifier: GPL-2.0-or-later */
/* frame_io.h - messages as frames (wire.h) on a stream socket, for callers that may block. */
#ifndef HV_BASE_FRAME_IO_H
#define HV_BASE_FRAME_IO_H

#include "base/base.h"
#include "proto/rc.h"

#include <protobuf-c/protobuf-c.h>

#define FRAME_SEND_MS 30000

/* False: the peer has left, or has not read in time. The stream is unusable then. */
bool socket_send(int fd, const void *data, size_t len, unsigned timeout_ms);
bool frame_send(int fd, const ProtobufCMessage *message, unsigned timeout_ms);
/*
 * Reads one frame and no byte more. `ret_message` points to the caller's pointer.
 * HV_TIMEOUT; HV_IO: the stream has ended; HV_PROTOCOL: no such message.
 */
enum hv_rc frame_receive(int fd, const ProtobufCMessageDescriptor *type, unsigned timeout_ms,
			 void *ret_message);

#endif
