/* SPDX-License-Identifier: GPL-2.0-or-later */
/* figures.h - statistics as text and sparklines. A series may be NULL, and is unknown then. */
#ifndef HV_CLI_STATS_FIGURES_H
#define HV_CLI_STATS_FIGURES_H

#include "cli/output/format.h"
#include "proto/archive.h"
#include "proto/stats.pb-c.h"

#define SPARKLINE_MINUTES 60
#define SPARKLINE_LEN (3 * SPARKLINE_MINUTES + 1)

enum figure_unit { UNIT_PERMILLE, UNIT_MIB, UNIT_BYTES_PER_S };

#define FULL_RATE (64 << 10) /* smaller rates are not drawn at full height */

/* The figures in the order of a table. A row without a name ends them. */
struct figure_row {
	const char *name;
	enum load_figure figure;
	enum figure_unit unit;
};
extern const struct figure_row figure_rows[];

/* Never NULL. */
const Hv__Figures *figures_or_none(const Hv__Figures *figures);
/* Both return FORMAT_NEVER if nothing is known. */
uint64_t figure_now(const Hv__Series *s);
uint64_t figure_peak(const Hv__Series *s);
/* "12.5%", "512M", "1.2G", or "-" for FORMAT_NEVER. Rates are a second. */
const char *figure_text(char buf[FORMAT_LEN], uint64_t value, enum figure_unit unit);
/* Thousandths of one processor as thousandths of all `cpus`, which is how people are shown CPU use. */
uint64_t figure_share(uint64_t permille, uint32_t cpus);
/*
 * The last hour in `width` characters, a divisor of 60, with the present at the right. The tallest
 * bar is the peak, or `full` if that is more. Unknown minutes are dots.
 */
const char *sparkline(char buf[SPARKLINE_LEN], const Hv__Series *s, unsigned width, uint64_t full,
		      bool utf8);

#endif
