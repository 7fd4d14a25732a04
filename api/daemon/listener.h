/* SPDX-License-Identifier: GPL-2.0-or-later */
/* listener.h - the listening socket, whose port changes while the daemon runs. */
#ifndef HV_API_DAEMON_LISTENER_H
#define HV_API_DAEMON_LISTENER_H

#include <libwebsockets.h>
#include <stdbool.h>

/* Begins as {.fd = -1}, with `address` and `epoll_fd`. Its events have the listener as data. */
struct listener {
	const char *address; /* NULL: all */
	int epoll_fd, fd;
	int port, failed_port;
};

/* Listens on the port that the file names. A failure is logged once, and the former port stays. */
void listener_follow(struct listener *l, const char *port_file);
void listener_accept(const struct listener *l, struct lws_vhost *vhost);

#endif
