/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/stats/figures.h"

#include <stdio.h>
#include <string.h>

const struct figure_row figure_rows[] = {
    {"CPU", LOAD_CPU, UNIT_PERMILLE},
    {"memory", LOAD_MEMORY, UNIT_MIB},
    {"memory used", LOAD_MEMORY_USED, UNIT_MIB},
    {"memory resident", LOAD_MEMORY_RESIDENT, UNIT_MIB},
    {"disk read/s", LOAD_DISK_READ, UNIT_BYTES_PER_S},
    {"disk write/s", LOAD_DISK_WRITE, UNIT_BYTES_PER_S},
    {"network in/s", LOAD_NET_IN, UNIT_BYTES_PER_S},
    {"network out/s", LOAD_NET_OUT, UNIT_BYTES_PER_S},
    {"size", LOAD_SIZE, UNIT_MIB},
    {"free", LOAD_FREE, UNIT_MIB},
    {0},
};

const Hv__Figures *figures_or_none(const Hv__Figures *figures)
{
	static const Hv__Figures none = HV__FIGURES__INIT;

	return figures ? figures : &none;
}

uint64_t figure_now(const Hv__Series *s)
{
	return s ? s->now : FORMAT_NEVER;
}

/* Of `count` minutes, the newest of which was `ago` minutes ago. */
static uint64_t peak_of(const Hv__Series *s, size_t ago, size_t count)
{
	uint64_t peak = FORMAT_NEVER;

	for (size_t i = ago; s && i < ago + count && i < s->n_minutes; i++) {
		uint64_t value = s->minutes[s->n_minutes - 1 - i];

		if (value != FORMAT_NEVER && (peak == FORMAT_NEVER || value > peak))
			peak = value;
	}
	return peak;
}

uint64_t figure_peak(const Hv__Series *s)
{
	return peak_of(s, 0, SPARKLINE_MINUTES);
}

const char *figure_text(char buf[FORMAT_LEN], uint64_t value, enum figure_unit unit)
{
	const char *suffix = unit == UNIT_MIB ? "MGTP" : "BKMGT";
	double scaled = (double)value;

	for (; scaled >= 999.5 && suffix[1]; suffix++)
		scaled /= 1024;
	if (value == FORMAT_NEVER)
		snprintf(buf, FORMAT_LEN, "-");
	else if (unit == UNIT_PERMILLE)
		snprintf(buf, FORMAT_LEN, "%.*f%%", value < 1000, (double)value / 10);
	else
		snprintf(buf, FORMAT_LEN, "%.*f%.*s", value >= 1000 && scaled < 9.95, scaled,
			 value != 0, suffix);
	return buf;
}

uint64_t figure_share(uint64_t permille, uint32_t cpus)
{
	return permille == FORMAT_NEVER || !cpus ? permille : permille / cpus;
}

const char *sparkline(char buf[SPARKLINE_LEN], const Hv__Series *s, unsigned width, uint64_t full,
		      bool utf8)
{
	static const char *const bars[2][8] = {{"_", ",", "-", "~", "=", "+", "*", "#"},
					       {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"}};
	size_t minutes = SPARKLINE_MINUTES / width;
	uint64_t peak = figure_peak(s), top = peak > full ? peak : full;
	char *end = buf;

	for (size_t i = width; i-- > 0;) {
		uint64_t value = peak_of(s, i * minutes, minutes);
		const char *bar = utf8 ? "·" : ".";

		if (value != FORMAT_NEVER)
			bar = bars[utf8]
				  [value ? (size_t)((double)value / (double)top * 14 + 1) / 2 : 0];
		end = mempcpy(end, bar, strlen(bar));
	}
	*end = '\0';
	return buf;
}
