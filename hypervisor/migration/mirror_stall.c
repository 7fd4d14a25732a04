/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/mirror_stall.h"

#define BURST_BYTES                                                                                \
	(16ULL << 20) /* QEMU copies so much at once, and then sleeps to keep its limit */

static uint64_t left_of(struct mirror_sample m)
{
	return m.total > m.done ? m.total - m.done : 0;
}

bool mirror_stall_note(struct mirror_stall *s, struct mirror_sample now, uint64_t now_ms)
{
	struct mirror_sample before = s->last;
	uint64_t sleep_ms = now.bytes_per_s ? BURST_BYTES * 1000 / now.bytes_per_s : 0;

	if (!left_of(before) || !left_of(now) || now.done != before.done ||
	    now.bytes_per_s != before.bytes_per_s)
		*s = (struct mirror_stall){.since_ms = now_ms};
	s->last = now;
	/* Only a write of the guest adds work, and that waits for no sleep. */
	if (left_of(before) && left_of(now) > left_of(before) && !s->guest_waits) {
		s->guest_waits = true;
		s->since_ms = now_ms;
	}
	return now_ms - s->since_ms >= MIRROR_STALL_MS + (s->guest_waits ? 0 : sleep_ms);
}
