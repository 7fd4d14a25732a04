/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/pump.h"

#include "base/clock.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

#define BUFFER (256 * 1024)
#define LOOK_MS 1000

/* One direction. */
struct flow {
	size_t at, len;
	uint64_t moved_ms;
	bool ended;  /* nothing more comes */
	bool broken; /* nothing more can be delivered */
	uint8_t data[BUFFER];
};

static bool has_bytes(const struct flow *f)
{
	return f->at < f->len && !f->broken;
}

static bool must_wait(ssize_t n)
{
	return n < 0 && (errno == EAGAIN || errno == EINTR);
}

/* Returns whether anything has happened. */
static bool move(struct flow *f, const struct pump_end *from, const struct pump_end *to)
{
	bool moved = false;

	if (!has_bytes(f)) {
		ssize_t n = from->read ? from->read(from->user, f->data, sizeof(f->data))
				       : recv(from->fd, f->data, sizeof(f->data), MSG_DONTWAIT);

		if (must_wait(n))
			return false;
		f->at = 0;
		f->len = n > 0 ? (size_t)n : 0;
		f->ended = n <= 0;
		moved = true;
	}
	while (has_bytes(f)) {
		const uint8_t *rest = f->data + f->at;
		ssize_t n = to->write
				? to->write(to->user, rest, f->len - f->at)
				: send(to->fd, rest, f->len - f->at, MSG_DONTWAIT | MSG_NOSIGNAL);

		if (must_wait(n))
			break;
		f->broken = n <= 0;
		f->at += n > 0 ? (size_t)n : 0;
		moved = true;
	}
	if (moved)
		f->moved_ms = mono_ms();
	return moved;
}

static struct pollfd watch(int fd, const struct flow *from, const struct flow *to)
{
	short events = (short)((has_bytes(from) ? 0 : POLLIN) | (has_bytes(to) ? POLLOUT : 0));

	return (struct pollfd){.fd = events ? fd : -1, .events = events};
}

static bool stalls(const struct pump *p, const struct flow *f)
{
	return p->stall_ms && has_bytes(f) && mono_ms() - f->moved_ms > p->stall_ms;
}

enum pump_result pump_run(const struct pump *p)
{
	_cleanup_free_ struct flow *of_a = hv_xcalloc(1, sizeof(*of_a));
	_cleanup_free_ struct flow *of_b = hv_xcalloc(1, sizeof(*of_b));
	uint64_t look_ms = mono_ms() + LOOK_MS;

	while (!of_a->ended && !of_b->ended) {
		bool there = move(of_a, &p->a, &p->b), back = move(of_b, &p->b, &p->a);
		struct pollfd ends[] = {watch(p->a.fd, of_a, of_b), watch(p->b.fd, of_b, of_a)};

		if (mono_ms() >= look_ms) {
			if (stalls(p, of_a) || stalls(p, of_b) || (p->go_on && !p->go_on(p->user)))
				return PUMP_GIVEN_UP;
			look_ms = mono_ms() + LOOK_MS;
		}
		if (!there && !back)
			poll(ends, ARRAY_SIZE(ends), LOOK_MS);
	}
	return of_a->ended ? PUMP_A_ENDED : PUMP_B_ENDED;
}
