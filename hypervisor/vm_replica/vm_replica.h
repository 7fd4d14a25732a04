/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_replica.h - the verbs of the program vm-replica (main.c). Every error ends it. */
#ifndef HV_HYPERVISOR_VM_REPLICA_VM_REPLICA_H
#define HV_HYPERVISOR_VM_REPLICA_VM_REPLICA_H

#include "base/clock.h"
#include "base/fail.h"
#include "proto/replicawire.pb-c.h"

#include <string.h>

#define ROUND_VERSION 1
#define BLOCK_BYTES ((size_t)65536)
#define FRAME_BLOCKS 16	  /* with data, in one frame */
#define RANGE_BLOCKS 4096 /* of zeros or hashes, in one frame */
#define BLOCK_PAGES 16
#define PAGE_BYTES (BLOCK_BYTES / BLOCK_PAGES)
#define PAGED_BLOCKS 64 /* with the hashes of their pages, in one frame */
#define HASH_BYTES 32
#define UNSENT_MAX (4U << 20) /* compressed, of all disks; a frame has twice that */

static inline bool is_zeros(const uint8_t *block, size_t len)
{
	return !*block && memcmp(block, block + 1, len - 1) == 0;
}

/*
 * The progress of a long round, for ReplicaSeen.advances: a thousandth of 16 TiB may take longer than
 * the cluster waits. Each change is an entry in the log, so there is one in two minutes at most.
 */
#define ADVANCE_US (120 * HV_US_PER_S)
struct advances {
	uint32_t count;
	uint64_t next_us;
};

/* Blocks of the round were dealt with. A round has a bounded number of passes, so its remainder shrank. */
static inline void advances_note(struct advances *a, uint64_t now_us)
{
	if (now_us < a->next_us)
		return;
	a->count += a->next_us != 0;
	a->next_us = now_us + ADVANCE_US;
}

/* The storage that the innermost of the file's folders is mapped to; "": none is. */
const char *place_of(Hv__ReplicaMap *const *places, size_t count, const char *path);

/* Called by fail() before the end, unless it is NULL. */
extern void (*replica_last_words)(enum hv_rc rc, const char *text);

_noreturn_ void replica_send(const Hv__ReplicaRun *run, bool migrates);
/* Both return the exit status. */
int replica_keep(const Hv__ReplicaRun *run);
int replica_plan(void);

#endif
