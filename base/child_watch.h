/* SPDX-License-Identifier: GPL-2.0-or-later */
/* child_watch.h - a child (child.h) that libqb's main loop waits for. */
#ifndef HV_BASE_CHILD_WATCH_H
#define HV_BASE_CHILD_WATCH_H

#include "base/child.h"

#include <qb/qbloop.h>

/* The watch is idle again, and may be started or freed. `r` lives until the function returns. */
typedef void child_ended(const struct child_result *r, void *user);

/* Begins as {0}, and must not move while it has a child. */
struct child_watch {
	struct child *child; /* NULL: idle */
	/* private */
	qb_loop_t *loop;
	child_ended *ended;
	void *user;
	bool polled;
	qb_loop_timer_handle timer;
};

/* Calls `ended` once, never from within this call, also for a child that was not started. */
void child_watch_start(struct child_watch *w, qb_loop_t *loop, enum qb_loop_priority priority,
		       const struct child_spec *spec, child_ended *ended, void *user);
/* Makes the watch idle without a call. Returns its child, which is the caller's now, or NULL. */
struct child *child_watch_take(struct child_watch *w);
/* The same, and kills the child. */
void child_watch_stop(struct child_watch *w);

#endif
