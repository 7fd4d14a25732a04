/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/migration_paths.h"

#include "base/condition.h"
#include "proto/ipc.h"
#include "resource/state/migration_link.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

static void hang_up(struct migration_path *p)
{
	if (p->connecting)
		close(p->fd);
	p->connecting = false;
}

static void forget(struct migration_path *p)
{
	hang_up(p);
	if (p->node)
		condition_clear(CONDITION_MIGRATION_PATH, p->node);
	free(p->node);
	free(p->address);
	*p = (struct migration_path){0};
}

/* Returns 0 or an errno, which may be EINPROGRESS; so does the next. */
static int begin_try(struct migration_path *p, unsigned port)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
				       .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	_cleanup_free_ char *service = hv_xasprintf("%u", port);
	struct addrinfo *a = NULL;
	int err;

	if (getaddrinfo(p->address, service, &hints, &a) != 0)
		return EINVAL;
	p->fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	p->connecting = p->fd >= 0;
	err = p->connecting && connect(p->fd, a->ai_addr, a->ai_addrlen) == 0 ? 0 : errno;
	freeaddrinfo(a);
	return err;
}

static int outcome(const struct migration_path *p, uint64_t now_us)
{
	socklen_t len = sizeof(int);
	int err = 0;

	if (poll(&(struct pollfd){.fd = p->fd, .events = POLLOUT}, 1, 0) <= 0)
		return now_us < p->next_us ? EINPROGRESS : ETIMEDOUT;
	return getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &err, &len) == 0 ? err : errno;
}

static void conclude(struct migration_path *p, int err, uint64_t now_us)
{
	if (err == EINPROGRESS)
		return;
	hang_up(p);
	if (!err) {
		p->failures = 0;
		p->next_us = now_us + PATH_REST_US;
		condition_clear(CONDITION_MIGRATION_PATH, p->node);
	} else if (++p->failures ==
		   PATH_FAILURES) { /* once: each other cause is an entry in the log */
		condition_raise(CONDITION_MIGRATION_PATH, p->node, "%s: %s", p->address,
				strerror(err));
	}
}

void migration_path_look(struct migration_path *p, const char *node, const char *address,
			 unsigned port, uint64_t now_us)
{
	if (p->node && (!address || strcmp(p->address, address) != 0 || strcmp(p->node, node) != 0))
		forget(p);
	if (!address)
		return;
	if (!p->node)
		*p = (struct migration_path){.node = hv_xstrdup(node),
					     .address = hv_xstrdup(address)};
	if (p->connecting)
		conclude(p, outcome(p, now_us), now_us);
	if (p->connecting || now_us < p->next_us)
		return;
	p->next_us = now_us + PATH_TRY_US;
	conclude(p, begin_try(p, port), now_us);
}

void migration_paths_look(struct migration_paths *p, const struct cluster *c, hv_node_id self,
			  uint64_t now_us)
{
	for (size_t i = 0; i < ARRAY_SIZE(p->to); i++) {
		const struct node *n = i < cluster_node_count(c) ? cluster_node_at(c, i) : NULL;
		bool is_peer = n && n->id != self && n->state == NODE_ONLINE;
		_cleanup_free_ char *address = is_peer ? migration_address(c, self, n->id) : NULL;

		migration_path_look(&p->to[i], n ? n->name : "", address, JOIN_PORT, now_us);
	}
}

void migration_paths_done(struct migration_paths *p)
{
	for (size_t i = 0; i < ARRAY_SIZE(p->to); i++)
		forget(&p->to[i]);
}
