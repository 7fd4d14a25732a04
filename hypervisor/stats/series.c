/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/stats/series.h"

#include <sys/param.h>

#define MINUTE_MS 60000

void readings_init(struct readings *r, uint64_t at_ms)
{
	r->at_ms = at_ms;
	for (size_t i = 0; i < FIGURE_COUNT; i++)
		r->value[i] = FIGURE_UNKNOWN;
}

void figures_restart(struct figures *f)
{
	for (size_t i = 0; i < FIGURE_COUNT; i++)
		f->series[i].latest = f->series[i].reading = FIGURE_UNKNOWN;
}

void figures_init(struct figures *f)
{
	*f = (struct figures){0};
	figures_restart(f);
	for (size_t i = 0; i < FIGURE_COUNT; i++)
		for (size_t k = 0; k < SERIES_MINUTES; k++)
			f->series[i].means[k] = FIGURE_UNKNOWN;
}

/* Readings come at uneven intervals, so the mean is weighted by time. */
static void add_to_minute(struct series *s, uint64_t minute, uint64_t weight_ms)
{
	for (uint64_t k = 1; k <= MIN(minute - s->minute, SERIES_MINUTES); k++)
		s->means[(s->minute + k) % SERIES_MINUTES] = FIGURE_UNKNOWN;
	if (minute != s->minute)
		s->sum = s->weight_ms = 0;
	s->minute = minute;
	s->sum += s->latest * weight_ms;
	s->weight_ms += weight_ms;
	s->means[minute % SERIES_MINUTES] = s->sum / s->weight_ms;
	if (s->untaken_ms >= UINT64_C(2) * MINUTE_MS)
		s->untaken = s->untaken_ms = 0;
	s->untaken += s->latest * weight_ms;
	s->untaken_ms += weight_ms;
}

uint64_t series_take_mean(struct series *s)
{
	uint64_t mean = s->untaken_ms ? s->untaken / s->untaken_ms : FIGURE_UNKNOWN;

	s->untaken = s->untaken_ms = 0;
	return mean;
}

static void series_add(struct series *s, uint64_t reading, uint64_t scale, uint64_t at_ms)
{
	uint64_t passed_ms = s->reading == FIGURE_UNKNOWN ? 1 : at_ms - s->read_ms;

	if (reading == FIGURE_UNKNOWN || at_ms <= s->read_ms)
		return;
	if (!scale)
		s->latest = reading;
	else if (reading >= s->reading)
		s->latest = (reading - s->reading) * scale / passed_ms;
	else
		s->latest = FIGURE_UNKNOWN;
	s->reading = reading;
	s->read_ms = at_ms;
	if (s->latest != FIGURE_UNKNOWN)
		add_to_minute(s, at_ms / MINUTE_MS, MIN(passed_ms, MINUTE_MS));
}

void figures_add(struct figures *f, const struct readings *r)
{
#define X(name, field, scale)                                                                      \
	series_add(&f->series[FIGURE_##name], r->value[FIGURE_##name], scale, r->at_ms);
	FIGURE_LIST(X);
#undef X
}

uint64_t series_latest(const struct series *s, uint64_t now_ms, uint64_t max_age_ms)
{
	return now_ms - s->read_ms <= max_age_ms ? s->latest : FIGURE_UNKNOWN;
}

size_t series_history(const struct series *s, uint64_t now_ms, uint64_t ret[SERIES_MINUTES])
{
	uint64_t now = now_ms / MINUTE_MS;
	size_t n = 0;

	for (uint64_t minute = now - MIN(now, SERIES_MINUTES - 1); minute <= now; minute++) {
		uint64_t mean =
		    minute <= s->minute ? s->means[minute % SERIES_MINUTES] : FIGURE_UNKNOWN;

		if (n || mean != FIGURE_UNKNOWN)
			ret[n++] = mean;
	}
	return n;
}
