/* SPDX-License-Identifier: GPL-2.0-or-later */
/* main_loop.h - a daemon's loop of libqb. */
#ifndef HV_BASE_MAIN_LOOP_H
#define HV_BASE_MAIN_LOOP_H

#include <qb/qbloop.h>
#include <sys/prctl.h>

/*
 * libqb rounds the time until its next timer down to milliseconds, and spins for the rest. A sleep that may last a
 * millisecond longer leaves no rest. Later threads and children inherit that slack.
 */
static inline qb_loop_t *main_loop_new(void)
{
	prctl(PR_SET_TIMERSLACK, 1000000UL);
	return qb_loop_create();
}

#endif
