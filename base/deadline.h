/* SPDX-License-Identifier: GPL-2.0-or-later */
/* deadline.h - times at which something is due, with 0 for never. Pure. */
#ifndef HV_BASE_DEADLINE_H
#define HV_BASE_DEADLINE_H

#include <stdint.h>

static inline uint64_t deadline_sooner(uint64_t a, uint64_t b)
{
	return a && (!b || a < b) ? a : b;
}

#endif
