/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/ipc_server.h"

#include "clusterd/process/loop_watch.h"
#include "proto/ipc.h"
#include "proto/wire.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define BACKLOG 512
#define PUT_OFF_MAX 8 /* turns, for one request */

struct connection {
	uint64_t id;
	struct ipc_server *server;
	int fd;
	struct peer peer;
	bool outstanding;
	unsigned put_off;
};

struct listener {
	int fd;
	struct sockaddr_un address;
};

struct ipc_server {
	uint64_t attached_client; /* gets attached_fd with the next reply; 0: none */
	int attached_fd;
	qb_loop_t *loop;
	struct ipc_server_ops ops;
	void *user;
	int lock; /* whoever holds it owns the sockets' paths */
	struct listener listeners[IPC_SOCKETS];
	uint64_t next_id;
	struct connection *connections[IPC_SERVER_MAX_CLIENTS + IPC_SERVER_MAX_UNPRIVILEGED +
				       IPC_SERVER_MAX_WORKERS];
	size_t count;
	uint8_t frame[HV_IPC_MAX];
};

static enum qb_loop_priority priority(bool root)
{
	return root ? QB_LOOP_MED : QB_LOOP_LOW;
}

/* ---- requests and answers */

static void disconnect(struct connection *c)
{
	struct ipc_server *s = c->server;
	size_t i = 0;

	while (s->connections[i] != c)
		i++;
	s->connections[i] = s->connections[--s->count];
	qb_loop_poll_del(s->loop, c->fd);
	close(c->fd);
	s->ops.gone(s->user, c->id);
	peer_done(&c->peer);
	free(c);
}

static void read_request(struct connection *c)
{
	struct ipc_server *s = c->server;
	size_t max =
		   c->peer.uid == 0 || c->peer.worker ? HV_IPC_MAX : IPC_SERVER_UNPRIVILEGED_BYTES,
	       len;
	ssize_t n = recv(c->fd, s->frame, max, MSG_TRUNC); /* the packet's whole length */
	const uint8_t *payload;

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0 || c->outstanding) {
		disconnect(c);
		return;
	}
	c->outstanding = true;
	if ((size_t)n > HV_IPC_MAX)
		s->ops.malformed(s->user, c->id, HV_TOO_LARGE,
				 "the request is larger than a control message may be");
	else if ((size_t)n > max)
		s->ops.malformed(s->user, c->id, HV_NOT_PERMITTED,
				 "only root may send a request of this size");
	else if (!wire_frame_open(s->frame, (size_t)n, &payload, &len))
		s->ops.malformed(s->user, c->id, HV_BAD_INPUT,
				 "the request is truncated or damaged");
	else
		s->ops.request(s->user, c->id, &c->peer, payload, len);
}

/* A turn that is spent leaves the request in the socket, for the next. */
static int32_t on_readable(int32_t fd _unused_, int32_t revents, void *user)
{
	struct connection *c = user;

	if (loop_watch_is_spent() && c->put_off++ < PUT_OFF_MAX)
		return 0;
	c->put_off = 0;
	read_request(c);
	return 0;
}

void ipc_server_attach(struct ipc_server *s, uint64_t client, int fd)
{
	hv_assert(client && !s->attached_client);
	s->attached_client = client;
	s->attached_fd = fd;
}

void ipc_server_reply(struct ipc_server *s, uint64_t client, const uint8_t *payload, size_t len)
{
	uint8_t header[WIRE_HEADER_LEN];
	struct iovec parts[] = {{header, sizeof(header)}, {(void *)payload, len}};
	struct msghdr packet = {.msg_iov = parts, .msg_iovlen = ARRAY_SIZE(parts)};
	union ipc_attachment attachment = {0};

	hv_assert(len <= HV_IPC_MAX - WIRE_HEADER_LEN);
	wire_header_put(header, payload, len);
	if (s->attached_client == client)
		ipc_attach(&packet, &attachment, s->attached_fd);
	for (size_t i = 0; i < s->count; i++) {
		struct connection *c = s->connections[i];

		if (c->id != client)
			continue;
		if (sendmsg(c->fd, &packet, MSG_NOSIGNAL) >= 0)
			c->outstanding = false;
		else /* on_readable() disconnects: the caller does not expect gone() now */
			shutdown(c->fd, SHUT_RDWR);
	}
	if (s->attached_client)
		close(s->attached_fd);
	s->attached_client = 0;
}

void ipc_server_hang_up(struct ipc_server *s, uint64_t client)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->connections[i]->id == client)
			shutdown(s->connections[i]->fd, SHUT_RDWR);
}

/* ---- new connections */

static bool has_room(const struct ipc_server *s, const struct peer *peer)
{
	size_t own = 0, unprivileged = 0, workers = 0;

	for (size_t i = 0; i < s->count; i++) {
		const struct peer *other = &s->connections[i]->peer;

		workers += other->worker;
		own += !other->worker && other->uid == peer->uid;
		unprivileged += !other->worker && other->uid != 0;
	}
	if (peer->worker)
		return workers < (size_t)IPC_SERVER_MAX_WORKERS;
	if (peer->uid == 0)
		return own < IPC_SERVER_MAX_CLIENTS;
	return own < IPC_SERVER_MAX_PER_USER && unprivileged < IPC_SERVER_MAX_UNPRIVILEGED;
}

static int32_t on_connect(int32_t listener, int32_t revents, void *user)
{
	struct ipc_server *s = user;
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct connection *c;
	uint8_t greeting;
	bool taken;

	if (fd < 0)
		return 0;
	c = hv_xcalloc(1, sizeof(*c));
	*c = (struct connection){.id = ++s->next_id, .server = s, .fd = fd};
	taken = peer_init(&c->peer, fd, listener == s->listeners[IPC_WORKERS].fd) &&
		has_room(s, &c->peer) &&
		qb_loop_poll_add(s->loop, priority(c->peer.uid == 0 && !c->peer.worker), fd, POLLIN,
				 c, on_readable) == 0;
	greeting = taken ? IPC_READY : IPC_FULL;
	send(fd, &greeting, 1, MSG_NOSIGNAL);
	if (taken) {
		setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){HV_IPC_MAX}, sizeof(int));
		s->connections[s->count++] = c;
		return 0;
	}
	close(fd);
	peer_done(&c->peer);
	free(c);
	return 0;
}

/* ---- life */

/* False: errno says why. api-runner opens the workers' socket to their group. */
static bool listener_open(struct ipc_server *s, const char *name, enum ipc_socket which)
{
	struct listener *l = &s->listeners[which];

	l->address = ipc_address(name, which);
	unlink(l->address.sun_path); /* left by a crash */
	l->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	return l->fd >= 0 && bind(l->fd, (struct sockaddr *)&l->address, sizeof(l->address)) == 0 &&
	       chmod(l->address.sun_path, which == IPC_USERS ? 0666 : 0600) == 0 &&
	       listen(l->fd, BACKLOG) == 0 &&
	       qb_loop_poll_add(s->loop, priority(which == IPC_ROOT), l->fd, POLLIN, s,
				on_connect) == 0;
}

static void listener_close(struct ipc_server *s, const struct listener *l)
{
	if (l->fd < 0)
		return;
	qb_loop_poll_del(s->loop, l->fd);
	unlink(l->address.sun_path);
	close(l->fd);
}

size_t ipc_server_clients(const struct ipc_server *s)
{
	return s->count;
}

struct ipc_server *ipc_server_new(qb_loop_t *loop, const char *name,
				  const struct ipc_server_ops *ops, void *user, char **ret_text)
{
	_cleanup_free_ char *lock = hv_xasprintf("%s.lock", name);
	struct ipc_server *s = hv_xcalloc(1, sizeof(*s));

	s->loop = loop;
	s->ops = *ops;
	s->user = user;
	for (size_t i = 0; i < IPC_SOCKETS; i++)
		s->listeners[i].fd = -1;
	s->lock = open(lock, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (s->lock >= 0 && flock(s->lock, LOCK_EX | LOCK_NB) == 0 &&
	    listener_open(s, name, IPC_ROOT) && listener_open(s, name, IPC_USERS) &&
	    listener_open(s, name, IPC_WORKERS))
		return s;
	*ret_text = hv_xasprintf("the control sockets %s-*.sock cannot be opened: %s", name,
				 errno == EWOULDBLOCK ? "another clusterd is running on this host"
						      : strerror(errno));
	ipc_server_free(s);
	return NULL;
}

void ipc_server_free(struct ipc_server *s)
{
	if (!s)
		return;
	for (size_t i = 0; i < IPC_SOCKETS; i++)
		listener_close(s, &s->listeners[i]);
	for (size_t i = s->count; i > 0; i--)
		disconnect(s->connections[i - 1]);
	if (s->lock >= 0)
		close(s->lock);
	free(s);
}
