/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clock.h - the clocks of this host. Pure code never asks for the time: it is told.
 *
 * Deadlines use CLOCK_MONOTONIC, which this host's children share; the wall clock is for display.
 */
#ifndef HV_BASE_CLOCK_H
#define HV_BASE_CLOCK_H

#include "base/base.h"

#include <time.h>

static inline uint64_t clock_us(clockid_t clock)
{
	struct timespec ts;

	clock_gettime(clock, &ts);
	return (uint64_t)ts.tv_sec * HV_US_PER_S + (uint64_t)ts.tv_nsec / 1000;
}

static inline uint64_t mono_us(void)
{
	return clock_us(CLOCK_MONOTONIC);
}

static inline uint64_t mono_ms(void)
{
	return mono_us() / HV_US_PER_MS;
}

/* Also runs while the host is suspended. */
static inline uint64_t boot_us(void)
{
	return clock_us(CLOCK_BOOTTIME);
}

static inline uint64_t wall_ms(void)
{
	return clock_us(CLOCK_REALTIME) / HV_US_PER_MS;
}

#endif
