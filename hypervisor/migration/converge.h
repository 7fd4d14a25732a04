/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * converge.h - how long a migration may pause its guest, and when it is given up. Pure.
 *
 * QEMU sends in each pass what the guest has changed during the one before, and switches over once
 * the rest fits into the allowed pause. It uses all of that, even for an idle guest, so the pause begins
 * short. After the first pass a guest that does not get there quickly is allowed the usual one.
 *
 * A pass *stalls* if it begins with more than three quarters of
 * the last pass that did not. Each stall doubles the allowed pause, up to the VM's limit. Meanwhile
 * QEMU throttles the guest after every second pass: by 50, 75 and 99 %. When passes stall with both
 * used up, the migration is given up.
 */
#ifndef HV_HYPERVISOR_MIGRATION_CONVERGE_H
#define HV_HYPERVISOR_MIGRATION_CONVERGE_H

#include "base/base.h"

#define PAUSE_FIRST_MS 50
#define PAUSE_USUAL_MS 300 /* QEMU's default */
#define THROTTLE_FIRST_PERCENT 50
#define THROTTLE_STEP_PERCENT 25

struct converge_sample {
	uint64_t now_ms, pass;
	uint64_t sent, remaining; /* bytes of memory */
	uint64_t dirty_per_s;	  /* 0 until QEMU first considers a throttle */
	unsigned throttle_percent;
};

struct converge {
	uint32_t pause_ms, max_pause_ms; /* set by the caller; the first then grows */
	uint64_t pass, judged_ms;
	uint64_t least;			   /* the remainder before the last good pass */
	unsigned stalls, throttled_stalls; /* since then, with the longest pause */
	struct converge_sample latest;
	uint64_t near_ms; /* since when the usual pause would do; 0: it would not */
	uint64_t lead_ms; /* set by the caller: so long before its end a migration is ending */
	bool near_end;
};

/* False: the guest is too busy. */
bool converge_step(struct converge *c, const struct converge_sample *s);
/* Will the line be free within `lead_ms`? Not for a guest that has needed a longer pause. */
bool converge_is_ending(const struct converge *c);

#endif
