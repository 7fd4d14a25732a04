/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * loop_watch.h - how long the main loop was held.
 *
 * A *turn* is all that the loop does between two waits for events. While it lasts, this host
 * answers nobody: no message of the others, no client, no watchdog. At the limits that are stated
 * for the cluster no turn may take longer than LOOP_TURN_MAX_US; a turn that is much longer is
 * logged. The start, which reads the stored state before the loop serves anything, is no turn.
 *
 * libqb's loop has no hook for it. So this file defines epoll_wait(), by which that loop waits, and
 * calls the C library's from there.
 */
#ifndef HV_CLUSTERD_PROCESS_LOOP_WATCH_H
#define HV_CLUSTERD_PROCESS_LOOP_WATCH_H

#include "base/base.h"

#define LOOP_TURN_MAX_US (20 * HV_US_PER_MS)

struct loop_turns {
	uint64_t longest_us; /* since the start */
	/* The most processor time that a turn took. Much less than `longest_us`: the loop waited
	 * for a disk, or on a busy host for a processor. */
	uint64_t longest_cpu_us;
	uint64_t too_long; /* turns longer than LOOP_TURN_MAX_US */
};

/* Measures the turns of the calling thread from now on. */
void loop_watch_start(void);
const struct loop_turns *loop_watch_turns(void);
/* Has this turn used so much processor time that work which can wait should? False without a watch. */
bool loop_watch_is_spent(void);

#endif
