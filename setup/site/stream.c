/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/site/stream.h"

#include "base/clock.h"

#include <gnutls/gnutls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#define PROBE_S 5
#define LINGER_MS 5000

struct stream {
	int line;
	bool (*allowed)(void *user);
	void *user;
};

/* TCP_USER_TIMEOUT would also end the stream to a keeper that is busy and reads nothing. */
static bool line_is_dead(int fd)
{
	struct tcp_info info;
	socklen_t len = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	       (info.tcpi_state == TCP_CLOSE || ((info.tcpi_retransmits || info.tcpi_probes > 1) &&
						 info.tcpi_last_ack_recv > SITE_DEAD_S * 1000));
}

static bool goes_on(void *stream)
{
	const struct stream *s = stream;

	return !line_is_dead(s->line) && (!s->allowed || s->allowed(s->user));
}

/* Closing with unread bytes resets the connection, and the peer would lose our last ones. */
static void linger(const struct stream *s)
{
	char dropped[16384];
	uint64_t end_ms = mono_ms() + LINGER_MS;

	shutdown(s->line, SHUT_WR);
	while (mono_ms() < end_ms &&
	       poll(&(struct pollfd){.fd = s->line, .events = POLLIN}, 1, LINGER_MS) > 0 &&
	       recv(s->line, dropped, sizeof(dropped), 0) > 0)
		;
}

void site_stream(struct join_wire *w, int fd, bool (*allowed)(void *user), void *user)
{
	const struct pump_end line = join_wire_end(w);
	struct stream s = {line.fd, allowed, user};
	const struct pump pump = {.a = line, .b = {.fd = fd}, .go_on = goes_on, .user = &s};

	setsockopt(s.line, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
	setsockopt(s.line, IPPROTO_TCP, TCP_KEEPIDLE, &(int){PROBE_S}, sizeof(int));
	setsockopt(s.line, IPPROTO_TCP, TCP_KEEPINTVL, &(int){PROBE_S}, sizeof(int));
	if (pump_run(&pump) == PUMP_B_ENDED)
		linger(&s);
}
