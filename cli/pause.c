/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/pause.h"

#include "base/clock.h"
#include "base/deadline.h"

#include <poll.h>

unsigned pause_length(unsigned ms, uint64_t deadline_ms)
{
	uint64_t now_ms = mono_ms(), end_ms = deadline_sooner(deadline_ms, now_ms + ms);

	return end_ms > now_ms ? (unsigned)(end_ms - now_ms) : 0;
}

bool pause_within(unsigned ms, uint64_t deadline_ms)
{
	unsigned length_ms = pause_length(ms, deadline_ms);

	poll(NULL, 0, (int)length_ms);
	return length_ms > 0;
}
