/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/listener.h"

#include "api/daemon/connection.h"
#include "api/daemon/log.h"
#include "base/file.h"

#include <arpa/inet.h>
#include <sys/epoll.h>

#define NO_PORT (-1)

union socket_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static int listen_on(const char *address, int port)
{
	union socket_address a = {
	    .v6 = {.sin6_family = AF_INET6, .sin6_port = htons((uint16_t)port)}};
	const int yes = 1, no = 0;
	int fd;

	if (inet_pton(AF_INET6, address, &a.v6.sin6_addr) != 1) {
		a.v4 =
		    (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
		errno = EINVAL;
		if (inet_pton(AF_INET, address, &a.v4.sin_addr) != 1)
			return -1;
	}
	fd = socket(a.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
	if (a.any.sa_family == AF_INET6)
		setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof(no));
	if (bind(fd, &a.any, sizeof(a)) == 0 && listen(fd, CONNECTIONS_MAX) == 0)
		return fd;
	closep(&fd);
	return -1;
}

static int read_port(const char *path)
{
	char text[16];
	int64_t port = NO_PORT;

	file_peek(path, text, sizeof(text));
	text[strcspn(text, "\n")] = '\0';
	return hv_parse_number(text, 1, UINT16_MAX, &port) ? (int)port : NO_PORT;
}

static bool move_to(struct listener *l, int port)
{
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = l};
	int fd = listen_on(l->address ? l->address : "::", port);

	if (fd < 0 && errno == EAFNOSUPPORT && !l->address)
		fd = listen_on("0.0.0.0", port);
	if (fd < 0 || epoll_ctl(l->epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0) {
		closep(&fd);
		return false;
	}
	closep(&l->fd);
	l->fd = fd;
	l->port = port;
	return true;
}

void listener_follow(struct listener *l, const char *port_file)
{
	int port = read_port(port_file);
	const char *where = l->address ? l->address : "all addresses";

	if (port == l->port)
		return;
	if (port != NO_PORT && move_to(l, port)) {
		l->failed_port = 0;
		log_line("listening on port %d of %s", port, where);
		return;
	}
	if (port == l->failed_port)
		return;
	l->failed_port = port;
	if (port == NO_PORT)
		log_line("%s names no port; 'hvcluster api enable' provides it", port_file);
	else
		log_line("cannot listen on port %d of %s: %s", port, where, strerror(errno));
}

void listener_accept(const struct listener *l, struct lws_vhost *vhost)
{
	union socket_address a = {0};
	socklen_t len = sizeof(a);
	struct in6_addr mapped = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
	int fd = accept4(l->fd, &a.any, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0)
		return;
	memcpy(mapped.s6_addr + 12, &a.v4.sin_addr, sizeof(a.v4.sin_addr));
	connection_accept(vhost, fd, a.any.sa_family == AF_INET ? &mapped : &a.v6.sin6_addr);
}
