/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/converge.h"

#include <sys/param.h>

#define NEAR_MS                                                                                    \
	500 /* enough to get from the usual pause to the first one, if each pass is a quarter of the former */
#define JUDGE_MS 1000 /* shorter passes count together, as they do for QEMU's throttle */
#define THROTTLE_MOST_PERCENT 99
#define THROTTLED_STALLS 3 /* the first still sends what the guest changed at a higher speed */
#define STALLS 12	   /* for a guest that QEMU does not throttle */

/*
 * QEMU throttles when it finds for the second time that the guest changes half of what is sent. The first
 * finding shows in `dirty_per_s`, at least a second earlier.
 */
static bool needs_usual_pause(struct converge *c, const struct converge_sample *s)
{
	const uint64_t ms = s->now_ms - c->latest.now_ms;
	const uint64_t rate =
	    ms && s->sent > c->latest.sent ? (s->sent - c->latest.sent) * 1000 / ms : 0;

	if (s->remaining > rate * PAUSE_USUAL_MS / 1000)
		c->near_ms = 0;
	else if (!c->near_ms)
		c->near_ms = s->now_ms;
	return s->dirty_per_s > rate / 4 || s->throttle_percent ||
	       (c->near_ms && s->now_ms - c->near_ms >= NEAR_MS);
}

static void allow_usual_pause(struct converge *c)
{
	c->pause_ms = MAX(c->pause_ms, MIN(PAUSE_USUAL_MS, c->max_pause_ms));
}

/* By the remainder and not by the rate, because zeroes are not sent. */
static bool ends_soon(const struct converge *c, const struct converge_sample *s)
{
	return s->pass && s->remaining < c->latest.remaining &&
	       s->remaining * (s->now_ms - c->latest.now_ms) <=
		   (c->latest.remaining - s->remaining) * c->lead_ms;
}

bool converge_is_ending(const struct converge *c)
{
	return c->near_end && !c->stalls && (c->latest.pass < 2 || c->pause_ms <= PAUSE_FIRST_MS);
}

bool converge_step(struct converge *c, const struct converge_sample *s)
{
	if (s->pass >= 2 && needs_usual_pause(c, s))
		allow_usual_pause(c);
	c->near_end |= ends_soon(c, s);
	c->latest = *s;
	if (s->pass < 2 || s->pass == c->pass || (c->pass && s->now_ms - c->judged_ms < JUDGE_MS))
		return true;
	if (!c->pass)
		c->least = s->sent;
	c->pass = s->pass;
	c->judged_ms = s->now_ms;
	if (s->remaining < c->least / 4 * 3) {
		c->least = s->remaining;
		c->stalls = c->throttled_stalls = 0;
		return true;
	}
	allow_usual_pause(c);
	if (c->pause_ms < c->max_pause_ms) {
		c->pause_ms = c->pause_ms < c->max_pause_ms / 2 ? 2 * c->pause_ms : c->max_pause_ms;
		return true;
	}
	c->stalls++;
	c->throttled_stalls += s->throttle_percent >= THROTTLE_MOST_PERCENT;
	return c->stalls < STALLS && c->throttled_stalls < THROTTLED_STALLS;
}
