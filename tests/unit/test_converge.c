/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/converge.h"

#include <criterion/criterion.h>
#include <sys/param.h>

#define GIB (1ULL << 30)

struct outcome {
	bool arrived;
	uint32_t pause_ms;
	uint64_t sent;
};

/* QEMU's passes at 1 GiB/s, for a guest that rewrites `hot` bytes at `speed` bytes a second. */
static struct outcome migrate(uint64_t memory, uint64_t hot, uint64_t speed, uint32_t max_pause_ms,
			      bool throttles)
{
	static const unsigned throttle[] = {0, 0, 0, 50, 50, 75, 75, 99};
	struct converge c = {.pause_ms = PAUSE_FIRST_MS, .max_pause_ms = max_pause_ms};
	struct converge_sample s = {.pass = 1, .remaining = memory};

	while (converge_step(&c, &s)) {
		uint64_t ms = s.remaining * 1000 / GIB;
		uint64_t changed = speed / 1000 * ms / 100 * (100 - s.throttle_percent);

		cr_assert_leq(c.pause_ms, max_pause_ms);
		cr_assert_lt(s.pass, 100);
		s.sent += s.remaining;
		if (ms <= c.pause_ms)
			return (struct outcome){true, c.pause_ms, s.sent};
		s.now_ms += ms;
		s.remaining = changed < hot ? changed : hot;
		if (++s.pass < ARRAY_SIZE(throttle) && throttles)
			s.throttle_percent = throttle[s.pass];
	}
	return (struct outcome){false, c.pause_ms, s.sent};
}

Test(converge, a_quiet_terabyte_keeps_the_usual_pause)
{
	struct outcome o = migrate(1024 * GIB, 500 * GIB, GIB / 3, 2000, false);

	cr_assert(o.arrived);
	cr_assert_leq(o.pause_ms, PAUSE_USUAL_MS);
}

Test(converge, the_pause_grows_only_as_far_as_needed)
{
	struct outcome o = migrate(2 * GIB, 2 * GIB, 500 * GIB, 60000, true);

	cr_assert(o.arrived);
	cr_assert_eq(o.pause_ms, 2400);
	cr_assert_leq(o.sent, 8 * GIB);
}

Test(converge, the_last_throttle_gets_its_chance)
{
	cr_assert(migrate(1024 * GIB, 100 * GIB, 20 * GIB, 300, true).arrived);
}

Test(converge, a_guest_that_outruns_the_throttle_is_given_up)
{
	struct outcome o = migrate(8 * GIB, 8 * GIB, 500 * GIB, 2000, true);

	cr_assert_not(o.arrived);
	cr_assert_leq(o.sent, 64 * GIB);
	cr_assert_not(migrate(8 * GIB, 8 * GIB, 2 * GIB, 2000, false).arrived);
}

/* ---- the first pause, on a QEMU that is followed by the millisecond */

#define LINE (GIB / 1000) /* bytes in a millisecond */
#define LOOK_MS 250

struct guest {
	uint64_t memory, hot, speed; /* it rewrites `hot` bytes at `speed` a millisecond */
};

struct arrival {
	uint64_t pause_ms, at_ms; /* 0: QEMU has throttled it first */
	uint64_t ending_ms;	  /* since when it has been ending; 0: it is not */
};

struct qemu {
	struct converge_sample now;
	uint64_t dirty, judged_ms, changed;
	unsigned findings;
};

/* QEMU looks for changed pages when the rest fits into the pause, and judges the guest at most once a second. */
static void sync_pages(struct qemu *q)
{
	const uint64_t ms = q->now.now_ms - q->judged_ms;

	q->now.pass++;
	q->now.remaining += q->dirty;
	q->changed += q->dirty;
	q->dirty = 0;
	if (ms <= 1000)
		return;
	q->now.dirty_per_s = q->changed * 1000 / ms;
	q->findings += q->changed > ms * LINE / 2;
	q->judged_ms = q->now.now_ms;
	q->changed = 0;
}

/* `steered` false: with QEMU's default pause. */
static struct arrival arrive(struct guest g, bool steered)
{
	struct converge c = {.pause_ms = steered ? PAUSE_FIRST_MS : PAUSE_USUAL_MS,
			     .max_pause_ms = PAUSE_USUAL_MS,
			     .lead_ms = 1000};
	struct qemu q = {.now = {.pass = 1, .remaining = g.memory}};
	uint64_t ending_ms = 0;

	while (q.findings < 2) {
		q.now.now_ms++;
		q.now.sent += LINE;
		q.now.remaining -= MIN(LINE, q.now.remaining);
		q.dirty = MIN(q.dirty + g.speed,
			      g.hot - MIN(g.hot, q.now.pass > 1 ? q.now.remaining : 0));
		if (q.now.now_ms % LOOK_MS == 0) {
			converge_step(&c, &q.now);
			ending_ms = !converge_is_ending(&c) ? 0
				    : ending_ms		    ? ending_ms
							    : q.now.now_ms;
		}
		if (q.now.remaining >= c.pause_ms * LINE)
			continue;
		sync_pages(&q);
		if (q.now.remaining < c.pause_ms * LINE && q.findings < 2)
			return (struct arrival){q.now.remaining / LINE, q.now.now_ms, ending_ms};
	}
	return (struct arrival){0};
}

Test(converge, an_idle_or_quiet_guest_stands_still_only_for_the_first_pause)
{
	for (uint64_t memory = GIB / 2; memory <= 128 * GIB; memory *= 4) {
		for (uint64_t speed = 0; speed <= LINE / 10; speed += LINE / 50) {
			const struct arrival a =
			    arrive((struct guest){memory, memory, speed}, true);

			cr_expect(a.at_ms && a.pause_ms <= PAUSE_FIRST_MS, "%lu, %lu: %lu ms",
				  memory, speed, a.pause_ms);
		}
	}
}

Test(converge, a_guest_that_arrives_unthrottled_with_the_usual_pause_still_does_and_soon)
{
	unsigned compared = 0;

	for (uint64_t memory = GIB / 2; memory <= 32 * GIB; memory *= 4) {
		for (uint64_t hot = GIB / 32; hot <= memory; hot += hot / 2) {
			for (uint64_t speed = LINE / 8; speed <= 16 * LINE; speed += speed / 2) {
				const struct guest g = {memory, hot, speed};
				const struct arrival usual = arrive(g, false), a = arrive(g, true);

				/* At the brink it depends on the moments at which QEMU judges. */
				if (!arrive((struct guest){memory, hot, speed + speed / 8}, false)
					 .at_ms)
					continue;
				cr_expect(!usual.at_ms ||
					      (a.at_ms && a.at_ms <= usual.at_ms + 1250),
					  "%lu, %lu, %lu: %lu and %lu ms", memory, hot, speed,
					  a.at_ms, usual.at_ms);
				compared += usual.at_ms > 0;
			}
		}
	}
	cr_expect_gt(compared, 100);
}

Test(converge, a_migration_is_ending_in_its_last_second_unless_its_guest_is_busy)
{
	const struct arrival idle = arrive((struct guest){8 * GIB, 0, 0}, true);
	const struct arrival busy = arrive((struct guest){8 * GIB, GIB / 4, 4 * LINE}, true);

	cr_expect(idle.at_ms - idle.ending_ms > 500 && idle.at_ms - idle.ending_ms <= 1000,
		  "%lu, %lu", idle.ending_ms, idle.at_ms);
	cr_expect(busy.at_ms && !busy.ending_ms);
}
