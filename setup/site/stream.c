/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/site/stream.h"

#include "base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#define RECORD 16384 /* of TLS */
#define BUFFER (16 * RECORD)
#define PROBE_S 5
#define LOOK_MS 1000
#define LINGER_MS 5000

/* One direction. */
struct flow {
	uint8_t data[BUFFER];
	size_t at, len;
	bool ended;  /* nothing more comes */
	bool broken; /* nothing more can be delivered; the other flow may bring the reason */
};

struct stream {
	gnutls_session_t session;
	int line, local;
	struct flow out, in;
	uint64_t look_ms; /* when to ask next whether the line is dead */
};

static bool has_bytes(const struct flow *f)
{
	return f->at < f->len && !f->broken;
}

static bool is_done(const struct flow *f)
{
	return f->ended && !has_bytes(f);
}

/* Returns whether anything has happened, as move_in() does. */
static bool move_out(struct stream *s)
{
	struct flow *f = &s->out;
	bool moved = false;

	if (!has_bytes(f) && !f->ended) {
		ssize_t n = recv(s->local, f->data, sizeof(f->data), MSG_DONTWAIT);

		if (n < 0 && (errno == EAGAIN || errno == EINTR))
			return false;
		f->at = 0;
		f->len = n > 0 ? (size_t)n : 0;
		f->ended = n <= 0;
		moved = true;
	}
	while (has_bytes(f)) {
		ssize_t n = gnutls_record_send(s->session, f->data + f->at, f->len - f->at);

		if (n == GNUTLS_E_AGAIN || n == GNUTLS_E_INTERRUPTED)
			break;
		f->broken = n < 0;
		f->at += n > 0 ? (size_t)n : 0;
		moved = true;
	}
	return moved;
}

/* Reads whole records, so that GnuTLS keeps nothing that poll() does not see. */
static bool move_in(struct stream *s)
{
	struct flow *f = &s->in;
	bool moved = false;
	ssize_t n;

	if (!has_bytes(f)) {
		f->at = f->len = 0;
		while (!f->ended && f->len + RECORD <= sizeof(f->data)) {
			n = gnutls_record_recv(s->session, f->data + f->len, RECORD);
			if (n < 0 && !gnutls_error_is_fatal((int)n))
				break;
			f->ended = n <= 0;
			f->len += n > 0 ? (size_t)n : 0;
			moved = true;
		}
	}
	if (!has_bytes(f))
		return moved;
	n = send(s->local, f->data + f->at, f->len - f->at, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return moved;
	f->broken = n < 0;
	f->at += n > 0 ? (size_t)n : 0;
	return true;
}

/* TCP_USER_TIMEOUT would also end the stream to a keeper that is busy and reads nothing. */
static bool line_is_dead(int fd)
{
	struct tcp_info info;
	socklen_t len = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	       (info.tcpi_state == TCP_CLOSE || ((info.tcpi_retransmits || info.tcpi_probes > 1) &&
						 info.tcpi_last_ack_recv > SITE_DEAD_S * 1000));
}

static struct pollfd watch(int fd, const struct flow *from, const struct flow *to)
{
	short events =
	    (has_bytes(from) || from->ended ? 0 : POLLIN) | (has_bytes(to) ? POLLOUT : 0);

	return (struct pollfd){.fd = events ? fd : -1, .events = events};
}

/* False: the line is dead. */
static bool await(struct stream *s)
{
	struct pollfd ends[] = {watch(s->local, &s->out, &s->in), watch(s->line, &s->in, &s->out)};

	poll(ends, ARRAY_SIZE(ends), LOOK_MS);
	if (mono_ms() < s->look_ms)
		return true;
	s->look_ms = mono_ms() + LOOK_MS;
	return !line_is_dead(s->line);
}

/* Closing with unread bytes resets the connection, and the peer would lose our last ones. */
static void linger(struct stream *s)
{
	uint64_t end_ms = mono_ms() + LINGER_MS;

	shutdown(s->line, SHUT_WR);
	while (mono_ms() < end_ms &&
	       poll(&(struct pollfd){.fd = s->line, .events = POLLIN}, 1, LINGER_MS) > 0 &&
	       recv(s->line, s->in.data, sizeof(s->in.data), 0) > 0)
		;
}

void site_stream(struct join_wire *w, int fd, bool (*allowed)(void *user), void *user)
{
	_cleanup_free_ struct stream *s = hv_xcalloc(1, sizeof(*s));
	uint64_t ask_ms = 0;

	s->session = join_wire_session(w);
	s->line = gnutls_transport_get_int(s->session);
	s->local = fd;
	fcntl(s->line, F_SETFL, fcntl(s->line, F_GETFL) | O_NONBLOCK);
	setsockopt(s->line, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
	setsockopt(s->line, IPPROTO_TCP, TCP_KEEPIDLE, &(int){PROBE_S}, sizeof(int));
	setsockopt(s->line, IPPROTO_TCP, TCP_KEEPINTVL, &(int){PROBE_S}, sizeof(int));
	while (!is_done(&s->in) && !is_done(&s->out)) {
		bool sent = move_out(s), received = move_in(s);

		if (!sent && !received && !await(s))
			return;
		if (!allowed || mono_ms() < ask_ms)
			continue;
		if (!allowed(user))
			return;
		ask_ms = mono_ms() + LOOK_MS;
	}
	if (!s->in.ended)
		linger(s);
}
