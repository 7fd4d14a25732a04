/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pace.h - how long operations take in this cluster.
 *
 * PURE. The figures are averages over the failovers and ended operations that the state still has.
 * Where it has none of a kind, a usual figure stands in. A live migration takes its VM's memory
 * at the rate that hosts have measured, and a fixed time for the target's QEMU and the hand-over.
 */
#ifndef HV_RESOURCE_FORECAST_PACE_H
#define HV_RESOURCE_FORECAST_PACE_H

#include "resource/state/cluster.h"

enum pace_kind { PACE_FENCE, PACE_START, PACE_STOP, PACE_COPY, PACE_LOCK, PACE_OTHER, PACE_COUNT };

struct pace {
	uint64_t us[PACE_COUNT];     /* sum of the measured times */
	uint64_t units[PACE_COUNT];  /* of so many operations; PACE_COPY: MiB of memory */
	uint64_t migration_fixed_us; /* of a migration, beside the sending */
	uint64_t line_began_us;	     /* when the forecast's first migration began; 0: none has */
	bool guessed;		     /* pace_us() has given a usual figure */
};

void pace_measure(const struct cluster *c, struct pace *ret);
/* The rate of one of so many migrations that leave the host at a time. Never 0. */
uint64_t pace_bytes_per_s(const struct cluster *c, const struct node *source, uint32_t sharers);
uint64_t pace_us(struct pace *p, const struct cluster *c, const struct operation *op);
/* From the proof to a failover's first good start: the wait for the lost host's locks. */
uint64_t pace_lock_us(const struct pace *p);

#endif
