/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/frame_io.h"

#include "base/clock.h"
#include "proto/ids.h"
#include "proto/wire.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

/* Waits after a call that has failed. HV_OK: try again. */
static enum hv_rc await_socket(int fd, short event, uint64_t deadline_ms)
{
	uint64_t now = mono_ms();

	if (errno != EAGAIN && errno != EINTR)
		return HV_IO;
	if (now >= deadline_ms)
		return HV_TIMEOUT;
	poll(&(struct pollfd){.fd = fd, .events = event}, 1, (int)(deadline_ms - now));
	return HV_OK;
}

bool socket_send(int fd, const void *data, size_t len, unsigned timeout_ms)
{
	uint64_t deadline_ms = mono_ms() + timeout_ms;

	for (size_t done = 0; done < len;) {
		ssize_t n =
		    send(fd, (const char *)data + done, len - done, MSG_DONTWAIT | MSG_NOSIGNAL);

		if (n >= 0)
			done += (size_t)n;
		else if (await_socket(fd, POLLOUT, deadline_ms) != HV_OK)
			return false;
	}
	return true;
}

bool frame_send(int fd, const ProtobufCMessage *message, unsigned timeout_ms)
{
	size_t len = protobuf_c_message_get_packed_size(message);
	_cleanup_free_ uint8_t *frame = NULL;

	if (len > HV_HV_FRAME_MAX)
		return false;
	frame = hv_xcalloc(1, WIRE_HEADER_LEN + len);
	protobuf_c_message_pack(message, frame + WIRE_HEADER_LEN);
	wire_header_put(frame, frame + WIRE_HEADER_LEN, len);
	return socket_send(fd, frame, WIRE_HEADER_LEN + len, timeout_ms);
}

enum hv_rc frame_receive(int fd, const ProtobufCMessageDescriptor *type, unsigned timeout_ms,
			 void *ret_message)
{
	_cleanup_(wire_reader_done) struct wire_reader reader = {0};
	uint64_t deadline_ms = mono_ms() + timeout_ms;
	ProtobufCMessage *message;
	const uint8_t *payload;
	size_t len;
	int whole;

	while ((whole = wire_reader_next(&reader, &payload, &len)) == 0) {
		size_t missing = wire_reader_missing(&reader);
		ssize_t n = recv(fd, wire_reader_room(&reader, missing), missing, MSG_DONTWAIT);
		enum hv_rc rc = n == 0 ? HV_IO : HV_OK;

		if (n < 0)
			rc = await_socket(fd, POLLIN, deadline_ms);
		else
			wire_reader_added(&reader, (size_t)n);
		if (rc != HV_OK)
			return rc;
	}
	message = whole > 0 ? protobuf_c_message_unpack(type, NULL, len, payload) : NULL;
	if (!message)
		return HV_PROTOCOL;
	*(void **)ret_message = message;
	return HV_OK;
}
