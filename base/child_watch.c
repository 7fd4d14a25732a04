/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/child_watch.h"

#include <poll.h>

#define LOOK_NS 10000000

static bool deliver(struct child_watch *w)
{
	const struct child_result *r = child_wait(w->child, 0);
	struct child *c;

	if (!r)
		return false;
	c = child_watch_take(w);
	w->ended(r, w->user);
	child_free(c);
	return true;
}

static int32_t on_ready(int32_t fd, int32_t revents, void *watch)
{
	deliver(watch);
	return 0;
}

static void on_timer(void *watch);

/* For a child that was not started, or whose descriptor the loop has refused. */
static void look_later(struct child_watch *w, uint64_t ns)
{
	int32_t err = qb_loop_timer_add(w->loop, QB_LOOP_HIGH, ns, w, on_timer, &w->timer);

	hv_assert(err == 0);
}

static void on_timer(void *watch)
{
	struct child_watch *w = watch;

	w->timer = 0;
	if (!deliver(w))
		look_later(w, LOOK_NS);
}

void child_watch_start(struct child_watch *w, qb_loop_t *loop, enum qb_loop_priority priority,
		       const struct child_spec *spec, child_ended *ended, void *user)
{
	hv_assert(!w->child);
	*w = (struct child_watch){
	    .child = child_start(spec), .loop = loop, .ended = ended, .user = user};
	w->polled = !child_start_error(w->child) &&
		    qb_loop_poll_add(loop, priority, child_fd(w->child), POLLIN, w, on_ready) == 0;
	if (!w->polled)
		look_later(w, 1);
}

struct child *child_watch_take(struct child_watch *w)
{
	if (w->polled)
		qb_loop_poll_del(w->loop, child_fd(w->child));
	if (w->timer)
		qb_loop_timer_del(w->loop, w->timer);
	w->polled = false;
	w->timer = 0;
	return steal_ptr(w->child);
}

void child_watch_stop(struct child_watch *w)
{
	child_free(child_watch_take(w));
}
