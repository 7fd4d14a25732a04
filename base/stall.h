/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stall.h - tells work that goes on from work that has stalled. Pure.
 *
 * The *remainder* is what the work has still to do, in any unit. *Progress* is a remainder below the
 * least so far. So a copy that only keeps up with its guest's writes has stalled, and work that is
 * given up after a time without progress always ends.
 *
 * A remainder above all earlier ones means that more work was found, as when QEMU has measured a
 * second disk. That is no progress, but progress is counted from there on.
 */
#ifndef HV_BASE_STALL_H
#define HV_BASE_STALL_H

#include <stdbool.h>
#include <stdint.h>

struct stall {
	uint64_t least, most;
	uint64_t progress_us; /* of the latest progress, or of the beginning */
};

/* Also begins a further phase of the work, whose remainder is counted on its own. */
static inline void stall_begin(struct stall *s, uint64_t now_us)
{
	*s = (struct stall){.progress_us = now_us};
}

/* True: this remainder is progress. */
static inline bool stall_note(struct stall *s, uint64_t left, uint64_t now_us)
{
	if (left > s->most)
		s->least = s->most = left;
	if (left >= s->least)
		return false;
	s->least = left;
	s->progress_us = now_us;
	return true;
}

/* For how long there has been no progress. */
static inline uint64_t stall_lasted_us(const struct stall *s, uint64_t now_us)
{
	return now_us > s->progress_us ? now_us - s->progress_us : 0;
}

#endif
