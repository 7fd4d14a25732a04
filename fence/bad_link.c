/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/bad_link.h"

#define WINDOW 64

void link_window_add(struct link_window *w, uint64_t number)
{
	uint64_t ahead = number - w->latest;

	if (number <= w->latest) {
		if (w->latest - number < WINDOW)
			w->missing &= ~(UINT64_C(1) << (w->latest - number));
		return;
	}
	if (!w->latest || ahead >= WINDOW)
		w->missing = 0;
	else
		w->missing = w->missing << ahead | ((UINT64_C(1) << ahead) - 2);
	w->latest = number;
}

uint32_t link_window_gaps(const struct link_window *w)
{
	uint32_t gaps = 0;

	for (uint64_t ends = w->missing & ~(w->missing << 1); ends; ends &= ends - 1)
		gaps++;
	return gaps;
}

static bool looks_bad(const struct link_pair *pairs, size_t count)
{
	uint64_t gaps = 0;

	for (size_t i = 0; i < count; i++) {
		if (!pairs[i].gaps || !pairs[i].has_good_link)
			return false;
		gaps += pairs[i].gaps;
	}
	return count >= 2 && gaps >= count * BAD_LINK_GAPS;
}

void bad_link_step(struct bad_link *b, const struct link_pair *pairs, size_t count, uint64_t now_us)
{
	if (looks_bad(pairs, count) == b->bad)
		b->since_us = 0;
	else if (!b->since_us)
		b->since_us = now_us;
	else if (now_us - b->since_us >= (b->bad ? BAD_LINK_CLEAN_US : BAD_LINK_SURE_US))
		*b = (struct bad_link){.bad = !b->bad};
}
