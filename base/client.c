/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/client.h"

#include "base/base.h"
#include "base/client_qb.h"
#include "proto/message.h"
#include "proto/rc.h"
#include "proto/role.h"
#include "base/clock.h"
#include "proto/ids.h"
#include "proto/wire.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

static const char *access_token;
static bool only_reads;

void client_use_token(const char *token)
{
	access_token = token;
}

bool client_uses_token(void)
{
	return access_token != NULL;
}

void client_only_reads(bool on)
{
	only_reads = on;
}

void client_init(struct client *c)
{
	memset(c, 0, sizeof(*c));
}

static void disconnect(struct client *c)
{
	if (c->qb)
		qb_ipcc_disconnect(steal_ptr(c->qb));
	else if (c->connected)
		close(c->fd);
	c->connected = false;
}

static void close_attached(struct client *c)
{
	if (c->has_attached)
		close(c->attached);
	c->has_attached = false;
}

void client_done(struct client *c)
{
	close_attached(c);
	disconnect(c);
	free(c->buffer);
	c->buffer = NULL;
}

pid_t client_daemon(const struct client *c)
{
	return c->connected ? c->daemon : 0;
}

enum client_result client_not_sent(int error)
{
	switch (error) {
	case ECONNREFUSED:
	case ENOENT:
	case ENOTCONN: /* the server ended during the connection */
	case ECONNRESET:
	case EPIPE:
		return CLIENT_NO_DAEMON;
	case EACCES:
	case EPERM:
		return CLIENT_DENIED;
	case EAGAIN: /* the queue of connections is full */
		return CLIENT_HUNG;
	default:
		errno = error;
		return CLIENT_TROUBLE;
	}
}

enum client_result client_await_server(struct client *c, int fd)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};
	struct ucred server;
	socklen_t len = sizeof(server);
	int n;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &server, &len) < 0)
		return client_not_sent(errno);
	if (server.uid != 0 && server.uid != geteuid())
		return CLIENT_IMPOSTOR;
	c->daemon = server.pid;
	do {
		n = poll(&p, 1, CLIENT_CONNECT_MS);
	} while (n < 0 && errno == EINTR);
	return n == 0 ? CLIENT_HUNG : CLIENT_ANSWERED;
}

static enum client_result connect_socket(struct client *c, const char *service)
{
	const struct sockaddr_un address = ipc_address(service, access_token	 ? IPC_WORKERS
								: geteuid() == 0 ? IPC_ROOT
										 : IPC_USERS);
	enum client_result result;
	uint8_t greeting;

	setsockopt(c->fd, SOL_SOCKET, SO_SNDBUF, &(int){HV_IPC_MAX}, sizeof(int));
	if (connect(c->fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
		return client_not_sent(errno);
	result = client_await_server(c, c->fd);
	if (result != CLIENT_ANSWERED)
		return result;
	if (recv(c->fd, &greeting, 1, 0) != 1)
		return CLIENT_NO_DAEMON;
	return greeting == IPC_READY ? CLIENT_ANSWERED : CLIENT_FULL;
}

static enum client_result open_connection(struct client *c, const char *service)
{
	enum client_result result;

	c->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (c->fd < 0)
		return CLIENT_TROUBLE;
	result = connect_socket(c, service);
	if (result != CLIENT_ANSWERED)
		close(c->fd);
	if (result == CLIENT_NO_DAEMON && !access_token) /* an older clusterd would ignore it */
		result = client_qb_connect(c, service);
	c->connected = result == CLIENT_ANSWERED;
	return result;
}

static enum client_result send_request(struct client *c, Hv__ControlRequest request)
{
	ssize_t sent;
	size_t n;

	if (access_token)
		request.access_token = (char *)access_token;
	n = hv__control_request__get_packed_size(&request);
	if (WIRE_HEADER_LEN + n > HV_IPC_MAX)
		return CLIENT_TOO_LARGE;
	hv__control_request__pack(&request, c->buffer + WIRE_HEADER_LEN);
	wire_header_put(c->buffer, c->buffer + WIRE_HEADER_LEN, n);
	n += WIRE_HEADER_LEN;
	if (c->qb)
		sent = client_qb_send(c, n);
	else if ((sent = send(c->fd, c->buffer, n, MSG_NOSIGNAL)) < 0)
		sent = -errno;
	explicit_bzero(c->buffer, n); /* may hold a fence device's password */
	/* A packet is sent as a whole or not at all. */
	return sent < 0 ? client_not_sent((int)-sent) : CLIENT_ANSWERED;
}

static ssize_t receive_packet(struct client *c)
{
	union ipc_attachment attachment = {0};
	struct msghdr packet = {.msg_iov = &(struct iovec){c->buffer, HV_IPC_MAX},
				.msg_iovlen = 1,
				.msg_control = &attachment,
				.msg_controllen = sizeof(attachment)};
	ssize_t n = recvmsg(c->fd, &packet, MSG_CMSG_CLOEXEC);

	c->has_attached = n > 0 && attachment.header.cmsg_type == SCM_RIGHTS;
	if (c->has_attached)
		memcpy(&c->attached, CMSG_DATA(&attachment.header), sizeof(int));
	return n;
}

/* The length of the frame that is in c->buffer then, or -errno. */
static ssize_t receive_frame(struct client *c, int timeout_ms)
{
	ssize_t n;

	if (c->qb)
		return client_qb_receive(c, timeout_ms);
	poll(&(struct pollfd){.fd = c->fd, .events = POLLIN}, 1, timeout_ms);
	n = receive_packet(c);
	if (n == 0)
		return -ENOTCONN;
	return n < 0 ? -errno : n;
}

static enum client_result receive_response(struct client *c, int timeout_ms,
					   Hv__ControlResponse **ret)
{
	uint64_t deadline = mono_ms() + (uint64_t)timeout_ms;
	const uint8_t *payload;
	size_t len;
	ssize_t n;

	do {
		uint64_t now = mono_ms();

		if (now >= deadline)
			return CLIENT_SILENT;
		n = receive_frame(c, (int)(deadline - now));
	} while (n == -EAGAIN || n == -ETIMEDOUT || n == -EINTR);
	if (n < 0)
		return n == -EMSGSIZE || n == -EINVAL ? CLIENT_GARBLED : CLIENT_LOST;
	if (!wire_frame_open(c->buffer, (size_t)n, &payload, &len))
		return CLIENT_GARBLED;
	*ret = hv__control_response__unpack(NULL, len, payload);
	return *ret ? CLIENT_ANSWERED : CLIENT_GARBLED;
}

static Hv__ControlResponse *refusal_of_write(void)
{
	Hv__ControlResponse *r = MESSAGE_NEW(control_response);

	r->rc = HV_UNCERTAIN;
	message_set(&r->text, "it is not known what the command would do: its next step is not "
			      "marked as harmless, so the dry run has ended before it");
	return r;
}

enum client_result client_ask(struct client *c, const char *service,
			      const Hv__ControlRequest *request, int timeout_ms,
			      Hv__ControlResponse **ret)
{
	enum client_result result;

	close_attached(c);
	if (only_reads && !request_only_reads(request)) {
		*ret = refusal_of_write();
		return CLIENT_ANSWERED;
	}
	if (!c->buffer)
		c->buffer = hv_xcalloc(1, HV_IPC_MAX);
	if (!c->connected) {
		result = open_connection(c, service);
		if (result != CLIENT_ANSWERED)
			return result;
	}
	result = send_request(c, *request);
	if (result == CLIENT_ANSWERED)
		result = receive_response(c, timeout_ms, ret);
	if (result != CLIENT_ANSWERED)
		disconnect(c);
	return result;
}
