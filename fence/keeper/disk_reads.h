/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_reads.h - reads of guests' disks, each in a thread that may hang (disk_reader.h).
 *
 * A disk has one read at a time, so threads do not pile up. An error is an answer. The volumes of
 * a storage without paths share one read.
 */
#ifndef HV_FENCE_KEEPER_DISK_READS_H
#define HV_FENCE_KEEPER_DISK_READS_H

#include "fence/keeper/guest_disks.h"

#include <sys/types.h>

#define DISK_READS_MAX 2048 /* further disks are not read */

struct disk_reads {
	uint64_t hang_us; /* a disk hangs when it has not answered for so long */
	struct disk_read *reads[DISK_READS_MAX];
	size_t count;
};

/* Begins a read, unless one is under way. Never blocks. */
bool disk_reads_hangs(struct disk_reads *all, pid_t guest, const struct guest_disk *disk);
/* Forgets the disks that were not asked for since the last call, once their reads have ended. */
void disk_reads_sweep(struct disk_reads *all);

#endif
