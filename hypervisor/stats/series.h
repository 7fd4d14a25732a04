/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * series.h - the figures of one VM or host: the latest value of each, and the mean of each minute
 * of the last hour. Pure.
 */
#ifndef HV_HYPERVISOR_STATS_SERIES_H
#define HV_HYPERVISOR_STATS_SERIES_H

#include "base/base.h"

#define SERIES_MINUTES 60
#define FIGURE_UNKNOWN UINT64_MAX

/*
 * name, field of Figures (proto/stats.proto), scale. A reading with a scale is a counter, and its
 * figure the increase a millisecond times the scale. Processor time is read in microseconds.
 */
#define FIGURE_LIST(X)                                                                             \
	X(CPU, cpu_permille, 1)                                                                    \
	X(MEMORY, memory_mib, 0)                                                                   \
	X(MEMORY_USED, memory_used_mib, 0)                                                         \
	X(MEMORY_RESIDENT, memory_resident_mib, 0)                                                 \
	X(DISK_READ, disk_read_bytes_per_s, 1000)                                                  \
	X(DISK_WRITE, disk_write_bytes_per_s, 1000)                                                \
	X(NET_IN, net_in_bytes_per_s, 1000)                                                        \
	X(NET_OUT, net_out_bytes_per_s, 1000)

enum figure {
#define X(name, field, scale) FIGURE_##name,
	FIGURE_LIST(X)
#undef X
	    FIGURE_COUNT
};

struct readings {
	uint64_t at_ms;
	uint64_t value[FIGURE_COUNT];
};

struct series {
	uint64_t latest, reading, read_ms;
	uint64_t minute;		/* of the latest value */
	uint64_t sum, weight_ms;	/* within that minute */
	uint64_t untaken, untaken_ms;	/* likewise, since series_take_mean() */
	uint64_t means[SERIES_MINUTES]; /* by minute % SERIES_MINUTES */
};

struct figures {
	struct series series[FIGURE_COUNT];
};

/* All values unknown. */
void readings_init(struct readings *r, uint64_t at_ms);
void figures_init(struct figures *f);
/* Unknown values are skipped. A counter that has gone back gives no figure. */
void figures_add(struct figures *f, const struct readings *r);
/* The VM has another QEMU: counters begin again, the history stays. */
void figures_restart(struct figures *f);
/* FIGURE_UNKNOWN if there has been no reading for `max_age_ms`. */
uint64_t series_latest(const struct series *s, uint64_t now_ms, uint64_t max_age_ms);
/* The mean since the last call, of two minutes at most. FIGURE_UNKNOWN: there was no reading. */
uint64_t series_take_mean(struct series *s);
/* Writes the minutes from the oldest known one to the present one, and returns their number. */
size_t series_history(const struct series *s, uint64_t now_ms, uint64_t ret[SERIES_MINUTES]);

#endif
