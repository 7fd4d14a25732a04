/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/link.h"

#include "base/channel.h"
#include "proto/ids.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

struct link {
	qb_loop_t *loop;
	struct link_hooks hooks;
	struct channel channel;
	bool over;
};

static int32_t on_ready(int32_t fd, int32_t revents, void *data);

static void end(struct link *l, const char *why)
{
	if (l->over)
		return;
	l->over = true;
	l->hooks.ended(why, l->hooks.user);
}

/* ---- out */

static void end_by_errno(struct link *l)
{
	end(l, !errno || errno == EPIPE || errno == ECONNRESET ? NULL : strerror(errno));
}

/* `polled`: the events that the loop waits for. */
static void flush(struct link *l, short polled)
{
	if (channel_write(&l->channel, SIZE_MAX) < 0)
		end_by_errno(l);
	else if (channel_events(&l->channel) != polled)
		qb_loop_poll_mod(l->loop, QB_LOOP_MED, l->channel.fd, channel_events(&l->channel),
				 l, on_ready);
}

void link_send(struct link *l, const Hv__HvMessage *m)
{
	bool idle = !channel_backlog(&l->channel);
	size_t len;

	if (l->over)
		return;
	len = channel_put(&l->channel, &m->base);
	hv_assert(len);
	if (idle)
		flush(l, POLLIN);
	if (channel_backlog(&l->channel) > LINK_BACKLOG_MAX)
		end(l, "clusterd does not read the messages of hypervisord");
}

/* ---- in */

static bool take_frame(struct link *l, const uint8_t *payload, size_t len)
{
	Hv__HvRequest *r = hv__hv_request__unpack(NULL, len, payload);

	if (!r) {
		end(l, "a request could not be decoded");
		return false;
	}
	l->hooks.request(r, l->hooks.user);
	hv__hv_request__free_unpacked(r, NULL);
	return !l->over;
}

static void take_input(struct link *l)
{
	const uint8_t *payload;
	size_t len;
	int got;

	if (!channel_read(&l->channel)) {
		end_by_errno(l);
		return;
	}
	while ((got = channel_next(&l->channel, &payload, &len)) > 0)
		if (!take_frame(l, payload, len))
			return;
	if (got < 0)
		end(l, "a frame is damaged");
}

static int32_t on_ready(int32_t fd _unused_, int32_t revents, void *data)
{
	struct link *l = data;

	if (revents & POLLOUT)
		flush(l, POLLIN | POLLOUT);
	if (!l->over && revents & (POLLIN | POLLHUP | POLLERR))
		take_input(l);
	return 0;
}

struct link *link_new(qb_loop_t *loop, int fd, const struct link_hooks *hooks)
{
	struct link *l;
	struct stat st;
	int flags = fcntl(fd, F_GETFL);

	if (flags < 0 || fstat(fd, &st) != 0)
		return NULL;
	if (!S_ISSOCK(st.st_mode)) {
		errno = ENOTSOCK;
		return NULL;
	}
	if (fcntl(fd, F_SETFL, flags | O_NONBLOCK) != 0 || fcntl(fd, F_SETFD, FD_CLOEXEC) != 0)
		return NULL;
	l = hv_xcalloc(1, sizeof(*l));
	l->loop = loop;
	l->channel.fd = fd;
	l->hooks = *hooks;
	qb_loop_poll_add(loop, QB_LOOP_MED, fd, POLLIN, l, on_ready);
	return l;
}
