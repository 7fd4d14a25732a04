/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/client_qb.h"

#include "proto/ids.h"

#include <errno.h>
#include <string.h>
#include <sys/uio.h>

#define SLICE_MS 1000 /* how often libqb checks that the server still exists */

/* qb_ipcc_connect() would wait without end for a server that is stopped. */
enum client_result client_qb_connect(struct client *c, const char *service)
{
	int fd = -1, rc;
	qb_ipcc_connection_t *connection =
	    qb_ipcc_connect_async(basename(service), HV_IPC_MAX, &fd);
	enum client_result result;

	if (!connection)
		return client_not_sent(errno);
	result = client_await_server(c, fd);
	if (result != CLIENT_ANSWERED)
		/* libqb cannot give up a half-made connection: it ends with the program. */
		return result;
	rc = qb_ipcc_connect_continue(connection);
	if (rc == -EMFILE)
		return CLIENT_FULL;
	if (rc != 0)
		return client_not_sent(-rc);
	c->qb = connection;
	return CLIENT_ANSWERED;
}

ssize_t client_qb_send(struct client *c, size_t len)
{
	struct qb_ipc_request_header header = {.id = CLIENT_QB_REQUEST,
					       .size = (int32_t)(sizeof(header) + len)};
	const struct iovec parts[] = {{&header, sizeof(header)}, {c->buffer, len}};
	ssize_t n = qb_ipcc_sendv(c->qb, parts, 2);

	return n < 0 ? n : (ssize_t)len;
}

ssize_t client_qb_receive(struct client *c, int timeout_ms)
{
	struct qb_ipc_response_header header;
	ssize_t n = qb_ipcc_recv(c->qb, c->buffer, HV_IPC_MAX,
				 timeout_ms < SLICE_MS ? timeout_ms : SLICE_MS);

	if (n < 0)
		return n;
	memcpy(&header, c->buffer, sizeof(header));
	if ((size_t)n < sizeof(header) || header.id != CLIENT_QB_RESPONSE || header.size != n)
		return -EINVAL;
	n -= (ssize_t)sizeof(header);
	memmove(c->buffer, c->buffer + sizeof(header), (size_t)n);
	return n;
}
