/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/memory/policy.h"

#include <sys/param.h>

#define RESERVE_MIN_MIB 32
#define HEADROOM_MIN_MIB 128
#define STEP_MIN_MIB 4
#define STEP_PERCENT 3

struct plan {
	struct memory_guest **guests; /* lowest priority first */
	size_t n;
	uint64_t now_ms;
	int64_t spare_mib;     /* may be given to guests now; negative: the host is short */
	int64_t returning_mib; /* asked back, but not returned yet */
};

const char *memory_reason_text(enum memory_reason reason)
{
	static const char *const texts[] = {
#define X(name, text) text,
	    MEMORY_REASONS(X)
#undef X
	};

	return texts[reason];
}

/*
 * The guest's report is older than the size beside it. Both agree only if the balloon has stood
 * still. If the guest deflates the balloon by itself, the error is on the safe side.
 */
void memory_observe(struct memory_guest *g, int64_t size_mib, int64_t usable_mib, uint64_t stamp,
		    uint64_t now_ms)
{
	bool deflated = g->size_mib && size_mib > g->size_mib && size_mib > g->target_mib;

	if (!g->size_mib)
		g->calm_from_ms = now_ms + MEMORY_CALM_MS;
	if (!stamp || (size_mib != g->size_mib && !deflated)) {
		g->fresh_until_ms = 0;
	} else if (stamp != g->stamp) {
		g->used_mib = MAX(size_mib - usable_mib, 0);
		g->fresh_until_ms = now_ms + MEMORY_FRESH_MS;
	}
	g->size_mib = size_mib;
	g->stamp = stamp;
}

/* ---- one guest */

static int64_t reserve_mib(const struct memory_guest *g)
{
	return MAX(g->used_mib / 10, RESERVE_MIN_MIB);
}

static int64_t headroom_mib(const struct memory_guest *g)
{
	return MAX(g->used_mib / 2, HEADROOM_MIN_MIB);
}

static int64_t minimum_mib(const struct memory_guest *g)
{
	return MAX(g->used_mib + reserve_mib(g), g->floor_mib);
}

/* Growth that restores `free_mib`, once half of that is used up. */
static int64_t demand_mib(const struct memory_guest *g, int64_t free_mib)
{
	if (g->size_mib - g->used_mib >= free_mib / 2)
		return 0;
	return MAX(MIN(g->used_mib + free_mib, g->ceiling_mib) - g->size_mib, 0);
}

static int64_t small_step_mib(const struct memory_guest *g)
{
	return MAX(g->size_mib * STEP_PERCENT / 100, STEP_MIN_MIB);
}

static bool stepped_within(const struct plan *p, const struct memory_guest *g, uint64_t ms)
{
	return g->target_mib && p->now_ms < g->stepped_ms + ms;
}

/* The part of the latest step that the guest is still expected to follow. */
static int64_t pending_mib(const struct plan *p, const struct memory_guest *g)
{
	return stepped_within(p, g, MEMORY_SETTLE_MS) ? g->target_mib - g->size_mib : 0;
}

static bool is_fresh(const struct plan *p, const struct memory_guest *g)
{
	return !g->hold && p->now_ms < g->fresh_until_ms;
}

/* A guest that has not followed its latest step is not asked for more. */
static bool may_shrink(const struct plan *p, const struct memory_guest *g)
{
	return is_fresh(p, g) && (!g->target_mib || g->size_mib == g->target_mib ||
				  !stepped_within(p, g, MEMORY_CALM_MS));
}

static void step(struct plan *p, struct memory_guest *g, int64_t change_mib,
		 enum memory_reason reason)
{
	g->target_mib = g->size_mib + change_mib;
	g->reason = reason;
	g->stepped = true;
	g->stepped_ms = p->now_ms;
	g->fresh_until_ms = 0;
	if (change_mib < 0) {
		p->returning_mib -= change_mib;
	} else {
		p->spare_mib -= change_mib;
		g->calm_from_ms = p->now_ms + MEMORY_CALM_MS;
	}
}

static void shrink(struct plan *p, struct memory_guest *g, int64_t by_mib, int64_t least_mib,
		   enum memory_reason reason)
{
	int64_t mib = MIN(MIN(by_mib, g->size_mib / 2), g->size_mib - least_mib);

	if (mib >= STEP_MIN_MIB && may_shrink(p, g))
		step(p, g, -mib, reason);
}

/* The floor is guaranteed, so reaching it takes neither statistics nor spare memory. */
static void keep_in_bounds(struct plan *p, struct memory_guest *g)
{
	if (g->hold || !g->size_mib || pending_mib(p, g))
		return;
	if (g->size_mib < g->floor_mib)
		step(p, g, g->floor_mib - g->size_mib, MEMORY_FLOOR);
	else
		shrink(p, g, g->size_mib - g->ceiling_mib, minimum_mib(g), MEMORY_CEILING);
}

/* ---- all guests */

static int64_t urgent_mib(const struct plan *p, const struct memory_guest *g)
{
	return is_fresh(p, g) && pending_mib(p, g) <= 0 ? demand_mib(g, reserve_mib(g)) : 0;
}

/* Every guest's minimum comes before any guest's goal. Returns the unmet part of the minimums. */
static int64_t grow(struct plan *p)
{
	int64_t unmet_mib = 0;

	for (size_t i = 0; i < p->n; i++)
		unmet_mib += urgent_mib(p, p->guests[i]);
	for (size_t i = p->n; i-- > 0;) {
		struct memory_guest *g = p->guests[i];
		int64_t urgent = urgent_mib(p, g), mib;
		bool inflating = g->target_mib && g->target_mib < g->size_mib;

		if (!is_fresh(p, g) || pending_mib(p, g) > 0)
			continue;
		mib =
		    MIN(demand_mib(g, headroom_mib(g)), urgent + MAX(p->spare_mib - unmet_mib, 0));
		mib = MIN(mib, p->spare_mib);
		if (mib >= STEP_MIN_MIB) {
			step(p, g, mib, MEMORY_DEMAND);
			unmet_mib -= MIN(mib, urgent);
		} else if (inflating && !pending_mib(p, g) && g->size_mib < minimum_mib(g)) {
			step(p, g, 0, MEMORY_DEMAND); /* the guest's driver would try for ever */
		}
	}
	return unmet_mib;
}

/* A guest that has just shrunk, and will give more as soon as it has reported again. */
static int64_t expected_mib(const struct plan *p, const struct memory_guest *g)
{
	if (g->hold || g->reason != MEMORY_PRESSURE || is_fresh(p, g) ||
	    !stepped_within(p, g, MEMORY_SETTLE_MS))
		return 0;
	return MAX(g->target_mib - minimum_mib(g), 0);
}

/* Returns the memory that is on its way back, or will be asked for next. */
static int64_t reclaim_unused(struct plan *p, int64_t short_mib)
{
	int64_t later_mib = 0;

	for (size_t i = 0; i < p->n && p->returning_mib + later_mib < short_mib; i++) {
		struct memory_guest *g = p->guests[i];

		shrink(p, g, MAX(short_mib - p->returning_mib - later_mib, STEP_MIN_MIB),
		       minimum_mib(g), MEMORY_PRESSURE);
		later_mib += expected_mib(p, g);
	}
	return p->returning_mib + later_mib;
}

/* A guest that swaps is better than a QEMU that the host's kernel kills. */
static void reclaim_used(struct plan *p, int64_t short_mib)
{
	for (size_t i = 0; i < p->n && p->returning_mib < short_mib; i++) {
		struct memory_guest *g = p->guests[i];

		shrink(p, g, small_step_mib(g), g->floor_mib, MEMORY_CRITICAL);
	}
}

static void shrink_idle(struct plan *p, struct memory_guest *g)
{
	if (p->now_ms >= g->calm_from_ms && !stepped_within(p, g, MEMORY_SHRINK_EVERY_MS))
		shrink(p, g, small_step_mib(g), MAX(g->used_mib + headroom_mib(g), g->floor_mib),
		       MEMORY_IDLE);
}

/* Lowest priority first, then the most unused memory. */
static int by_turn_to_shrink(const void *a, const void *b)
{
	const struct memory_guest *x = *(struct memory_guest *const *)a;
	const struct memory_guest *y = *(struct memory_guest *const *)b;
	int64_t more_unused = (x->size_mib - x->used_mib) - (y->size_mib - y->used_mib);

	if (x->priority != y->priority)
		return x->priority < y->priority ? -1 : 1;
	return (more_unused < 0) - (more_unused > 0);
}

static void count_spare(struct plan *p, const struct memory_host *host)
{
	int64_t given_mib = 0, growing_mib = 0;

	for (size_t i = 0; i < p->n; i++) {
		const struct memory_guest *g = p->guests[i];

		given_mib += g->size_mib ? g->size_mib : g->ceiling_mib;
		growing_mib += MAX(pending_mib(p, g), 0);
		p->returning_mib -= MIN(pending_mib(p, g), 0);
	}
	p->spare_mib = MIN(host->pool_mib - given_mib, host->available_mib) - growing_mib;
}

bool memory_plan(struct memory_guest **guests, size_t n, const struct memory_host *host,
		 uint64_t now_ms)
{
	struct plan p = {.guests = guests, .n = n, .now_ms = now_ms};
	int64_t unmet_mib, coming_mib;

	qsort(guests, n, sizeof(void *), by_turn_to_shrink);
	count_spare(&p, host);
	for (size_t i = 0; i < n; i++) {
		guests[i]->stepped = false;
		keep_in_bounds(&p, guests[i]);
	}
	unmet_mib = grow(&p);
	coming_mib = reclaim_unused(&p, unmet_mib - p.spare_mib);
	if (host->critical && !coming_mib)
		reclaim_used(&p, -p.spare_mib);
	for (size_t i = 0; i < n; i++)
		shrink_idle(&p, guests[i]);
	return p.spare_mib < 0 && coming_mib > 0;
}
