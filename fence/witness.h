/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness.h - the disk witness: a storage decides which of two parted hosts goes on.
 *
 * PURE. With two_node each host has a ring of its own, so its watchdog proves nothing. A host that is
 * *bound* to the witness (clusterd/fence/lease/binding.h) takes no lease from a ring behind a barrier. It
 * then needs the direct lease (lease.h), or this one:
 *
 *   1. Each host counts up in its own two blocks, in turn, and reads the peer's after each write.
 *   2. A read that shows the peer's record without a *mark* is a lease, from the start of its round.
 *   3. A host marks a lost peer whose count stands. If both count on, the better one does so after
 *      `tie_us`, and the other one WITNESS_YIELD_US later. If both have marked, the higher id withdraws.
 *   4. A host has *won* when a read shows its mark in both of its blocks, and none in the peer's. Each
 *      lease of the peer began before, so the deadline of timing.h counts from here. The peer can no
 *      longer win, so the winner has a lease without the storage.
 *   5. A mark is the number of an epoch, and is void for a host that has since shared a later epoch
 *      with its author. The author drops mark and win before it acknowledges that epoch's view. So
 *      clearing needs no storage, and a mark that lands after a reunion does no harm.
 *
 * A write that has failed may land at any later time. It is repeated in the same block, and a mark in
 * either block counts, so it cannot hide a winner's mark.
 *
 * tests/model/witness.pml is the model. All times are CLOCK_BOOTTIME.
 */
#ifndef HV_FENCE_WITNESS_H
#define HV_FENCE_WITNESS_H

#include "fence/witness_record.h"
#include "proto/ids.h"

#define WITNESS_ROUND_US (350 * HV_US_PER_MS) /* at least, unless a mark is on its way */
#define WITNESS_SLOW_US (2 * HV_US_PER_S)     /* a longer round leaves too little of a lease */
#define WITNESS_STANDS_US (3 * HV_US_PER_S)
#define WITNESS_YIELD_US (10 * HV_US_PER_S)
#define WITNESS_FAILS_US (10 * HV_US_PER_S)

/* All 0 after a boot. It outlives clusterd. */
struct witness {
	/* Set by the caller: */
	uint32_t id; /* 0: there is none */
	hv_node_id self, peer;
	uint32_t flags;	       /* for the record */
	uint64_t shared_epoch; /* the latest whose view both hosts have committed */
	uint64_t lone_epoch;
	uint64_t parted_us; /* since when this host is behind a barrier; 0: it is not */
	uint64_t lost_us;   /* since when the peer is to be proven off; 0: it is not */
	uint64_t tie_us;
	bool only_reads;

	/* Read by the caller: */
	uint64_t from_us; /* from when the lease counts */
	uint64_t mark;
	bool won;
	bool marked; /* by the peer, in the latest read */
	bool writes; /* the latest round */

	/* Private: */
	struct witness_record theirs;
	uint64_t count;
	bool knows_count;
	uint64_t began_us, read_us; /* the start of the latest round, and the latest reply */
	uint64_t quiet_us;	    /* since then reads have shown no ready peer at work */
	uint64_t counted_us;	    /* when the peer's count was seen to rise */
	uint64_t echoed_us;	    /* when its echo of our count was */
};

/* All 0 after a boot. It outlives clusterd, which alone changes it (clusterd/fence/lease/binding.h). */
struct binding {
	struct witness witness;
	bool bound;
	uint32_t offer; /* the witness's id for the log; 0: this host is not to be bound */
};

/* False: no round is due. Only one round at a time; store `w` before it is carried out. */
bool witness_begin(struct witness *w, uint64_t now_us, struct witness_request *ret);
void witness_end(struct witness *w, const struct witness_reply *reply, uint64_t now_us);
/* Before a view with the peer is written to the log. */
void witness_reunite(struct witness *w);

/* Would this host win a tie? */
bool witness_is_better(const struct witness *w);
/* Does each host read what the other one writes, in good time? */
bool witness_works(const struct witness *w, uint64_t now_us);
/* Does the peer still write, in a boot in which it was a member? */
bool witness_sees_peer(const struct witness *w, uint64_t now_us);

#endif
