/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mirror_stall.h - tells from QEMU's mirror jobs that a migration's target takes no more writes. Pure.
 *
 * Each write of the guest waits for the target, whose kernel still answers while its QEMU or disk
 * hangs. A job counts these writes with its own. So it has stalled if it has work, and finishes none.
 */
#ifndef HV_HYPERVISOR_MIGRATION_MIRROR_STALL_H
#define HV_HYPERVISOR_MIGRATION_MIRROR_STALL_H

#include "base/base.h"

/* Later than a dead network is found, which has a fallback. Guests give a disk up after 30 s. */
#define MIRROR_STALL_MS 15000

struct mirror_sample {
	uint64_t done, total; /* bytes */
	uint64_t bytes_per_s; /* the job's limit; 0: none */
};

/* Of one job. Begins as {0}. */
struct mirror_stall {
	struct mirror_sample last;
	uint64_t since_ms;
	bool guest_waits;
};

/* True: the job has stalled. */
bool mirror_stall_note(struct mirror_stall *s, struct mirror_sample now, uint64_t now_ms);

#endif
