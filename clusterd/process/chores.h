/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * chores.h - work that follows each change of the state, but can wait for the loop's next turn.
 *
 * Each chore limits its own work in a call. But there are many, and a turn may see several changes. So a
 * turn that is spent (loop_watch.h) leaves the remaining chores to the next, which begins with them.
 */
#ifndef HV_CLUSTERD_PROCESS_CHORES_H
#define HV_CLUSTERD_PROCESS_CHORES_H

#include "base/base.h"

#define CHORES_MAX 16
/* After this time one chore is done even in a spent turn, so that a busy or slow host does them all. */
#define CHORES_PATIENCE_US (10 * HV_US_PER_MS)

/* Returns when to be called again; 0: after the next change. */
typedef uint64_t (*chore_fn)(void *user);

struct chore_list {
	const chore_fn *at;
	size_t count;
	bool (*must_pause)(void);
};

/* Begins zeroed. */
struct chores {
	size_t next, owed;
	uint64_t put_off_us; /* since when none was done; 0: none is owed */
	uint64_t due_us[CHORES_MAX];
	bool resumes;
};

/* The next call is only for the time that the last one has returned: nothing has changed. */
void chores_time_has_come(struct chores *c);
/* Returns when to be called again; 0: after the next change. */
uint64_t chores_do(struct chores *c, const struct chore_list *list, void *user, uint64_t now_us);

#endif
