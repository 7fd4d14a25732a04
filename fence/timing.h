/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * timing.h - when a lost host has provably been reset by its own watchdog.
 *
 * PURE. A host feeds its watchdog while its lease is valid (fence/selfguard.h): it is a member
 * of an active epoch, and a heartbeat that it *sent* less than `lease` ago has come back to it
 * through CPG in that epoch. What comes back was sent in a ring that the survivors had not left yet
 * (extended virtual synchrony), so the last one was sent before they saw the membership change.
 * The exception is a host that stood still. It may order once more in a ring that the others have
 * left, or hold a lease that lies in the past: selfguard.h says from when its lease counts then.
 *
 * The host is proven off when this time has passed since the membership change:
 *
 *     deadline = (lease + outage + 3 T + device) * 1.11 + 0.5 s
 *
 *     outage    the setting network_outage_s, by default 0: feeding goes on so long after the lease
 *     T         the watchdog's timeout, as the device reads it back
 *     3 T       feeds after the lease: a late one of clusterd, and the one of closing the device
 *     device    how long a quorum device may leave a host that is cut off its vote; 0 without one
 *     * 1.11    one clock is 5 % slow, the other one 5 % fast: 1.05 / 0.95 = 1.105
 *     + 0.5 s   rounding, and a late scheduler
 *
 * The worst case for T = 5 s, lease = 2 s, token + consensus = 1.1 s, by a clock that is right:
 *
 *     t =  0.0  host3 sends its last heartbeat that comes back, and is cut off.
 *     t =  0.0  The survivors see the membership change, at the earliest: usually it is at t = 1.1,
 *               token and consensus later. The deadline runs from here, on the clock of the node
 *               that will give the proof.
 *     t =  2.0  The lease is over. host3 checked it at the last moment, still valid, and
 *               its clusterd is stopped before it can feed (SIGSTOP, no CPU, swap).
 *     t =  7.0  clusterd goes on at the latest, and feeds. Any later host3 is reset already, since
 *               the last feed was at t = 2.0 or before. The next check finds the lease expired.
 *     t = 12.0  clusterd ends at the latest: the kernel feeds a device that is closed without being
 *               stopped. Nobody opens it again, since the lease is over.
 *     t = 17.0  host3 is reset: lease + 3 T.
 *     t = 17.9  The same if host3's clock is 5 % slow: its 17 s took so long.
 *     t = 18.8  The same on the other node's clock if that is 5 % fast.
 *     t = 19.4  The deadline: 17 s * 1.11 + 0.5 s.
 *
 * A healthy host must keep its lease. That bounds lease and T from below:
 *
 *     lease >= token + consensus + 0.5 s   a ring that forms again costs nobody the lease
 *     T     >= lease + 1 s                 a pause shorter than the token (of a process, of a host
 *                                          and with it of the whole ring) resets nobody
 *
 * The shortest T for token = 1 s, consensus = 1.2 s, lease = 2.7 s is 3.7 s:
 *
 *     t =  0.0  host3 sends a heartbeat, which comes back. From now on nothing is ordered: one host
 *               after the other stands still with the token, each for less than a second.
 *     t =  1.8  host3 feeds for the last time, at the earliest: it does so every T / 4 (0.9 s)
 *               while its lease lasts, until t = 2.7.
 *     t =  5.5  host3 is reset: 1.8 + T.
 *
 * After a pause the first heartbeat that is sent counts: within 0.4 s, or after a token more where
 * the lease was over (TILT in selfguard.h). So the ring may stand still for 3.9 s, which is nearly
 * four such pauses without a moment in between (TIMING_STAND_MS).
 *
 * An outage of the network. Feeding after the lease moves the last check by `outage`, and leaves T
 * alone: a clusterd that hangs is reset as soon as ever, and every device can hold every outage.
 * With outage = 90 s, lease = 2.7 s, T = 5 s:
 *
 *     t =   0.0  The switch reboots. All hosts feed on, without quorum.
 *     t =  90.0  The switch is back at the latest. Ring, epoch and TILT take about 3 s.
 *     t =  92.7  A host that has no new lease stops feeding,
 *     t =  96.4  and is reset at the earliest: lease + outage + 3/4 T.
 *     t = 120.0  The deadline, if one host was lost: 107.7 s * 1.11 + 0.5 s. That is 1.11 * outage
 *                later than without.
 *
 * Fence devices and quorum_loss wait for outage + TIMING_REJOIN_MS (timing_patience_ms()).
 *
 * The direct lease (fence/lease.h) has the same length, and either lease allows feeding. For a host
 * that is still heard, the deadline therefore runs from the entry that gives it up, its *mark*. For a
 * silent host the view itself is the mark, so a failover takes no longer.
 *
 *     t =  0.0  host3 sends a probe. host1 gets it, holds no mark, and grants.
 *     t =  0.0  host1 appends the mark at the earliest, and grants no more. Then it acknowledges.
 *     t =  0.0  The mark is committed at the earliest, and the deadline begins.
 *     t =  2.0  host3's lease is over, however late the grant has arrived. The rest is as above.
 *
 * A commit needs at least half of the hosts' votes, even with a quorum device or behind a barrier, and
 * a lease more than half. So one host is in both, and every lease has begun before the deadline did.
 * Hosts that grant have the same node list, and thus could be a quorum of corosync's: a change of the
 * list that is safe for the log is safe for the lease. Where fewer than half can commit (a device with
 * several votes, last_man_standing), there is no direct lease. Nor is there below level 19, whose
 * hosts count from the view.
 *
 * clusterd and lease-keeper both feed, through one open file. They check and feed under one lock, so
 * only one feed can be late; and only the last of them to end closes the device. 3 T still holds.
 *
 * Figures change with that setting and with corosync's token. A host can be cut off at any moment,
 * without learning whether its last proposal was committed. So for lease, outage and T, each:
 *
 *     in use on the host  <=  in the log, and in every proposal that may still get there
 *
 * A longer figure is committed, with no barrier left, before the host uses it. A shorter one is in
 * force, also in the record for the next clusterd, before it is proposed. Only the host changes its
 * figures, so an absent one keeps those of the log. A device may round T up: before T is raised,
 * the log gets the longest T that is allowed, and afterwards the one that was read back.
 *
 * The tests: tests/unit/test_timing (the arithmetic), tests/unit/test_brain_watchdog (who is proven
 * off by time, and who is not), tests/model/lease.pml, the simulator (clocks, stopped feeders, stale
 * rings), and tests/e2e/drills/test_watchdog (real hosts).
 */
#ifndef HV_FENCE_TIMING_H
#define HV_FENCE_TIMING_H

#include "base/base.h"

#include <stdbool.h>
#include <stdint.h>

#define TIMING_CLOCK_PERCENT 5	    /* a clock may be wrong by this much in either direction */
#define TIMING_ROUNDING_MS 500U	    /* rounding, and a late scheduler */
#define TIMING_LEASE_MARGIN_MS 500U /* a heartbeat (400 ms) and its way through the ring */
#define TIMING_HEARTBEATS_MS 1300U  /* three heartbeats, and a late look */
/* T is at least this much longer than the lease: a new epoch, a restart of clusterd. */
#define TIMING_FEED_MARGIN_MS 1000U
#define TIMING_FEEDS 4		 /* feeds within one T */
#define TIMING_LONGEST_MS 66000U /* of TIMING_FIGURES_MS(): longer ones are refused */
#define TIMING_OUTAGE_MAX_S 120	 /* no part of TIMING_FIGURES_MS(), which level 17 checks too */
#define TIMING_REJOIN_MS 5000U	 /* from the network's return to a committed view */
#define TIMING_LEAST_TIMEOUT_MS 5000U /* unless the administrator names a shorter T */
#define TIMING_LEAST_HEARD_MS 800U    /* an echo takes up to three rounds of probes to be seen */

/* `device_ms`: how long a quorum device may leave a host that is cut off its vote; 0: none. */
#define TIMING_LEFT_MS(watchdog_ms, lease_ms, device_ms)                                           \
	((uint64_t)(lease_ms) + 3 * (uint64_t)(watchdog_ms) + (uint64_t)(device_ms))
#define TIMING_DEADLINE_MS(watchdog_ms, lease_ms, device_ms)                                       \
	(TIMING_LEFT_MS(watchdog_ms, lease_ms, device_ms) * 111 / 100 + TIMING_ROUNDING_MS)
/*
 * Level 1 did not know that closing a device feeds it: while one of its hosts is a member, all
 * hosts wait as it does. All levels check figures by this sum.
 */
#define TIMING_FIGURES_MS(watchdog_ms, lease_ms, device_ms)                                        \
	((uint64_t)(lease_ms) + 2 * (uint64_t)(watchdog_ms) + (uint64_t)(device_ms))
#define TIMING_FORMER_DEADLINE_MS(watchdog_ms, lease_ms, device_ms)                                \
	(TIMING_FIGURES_MS(watchdog_ms, lease_ms, device_ms) * 11 / 10 + TIMING_ROUNDING_MS)
/* The longest that `left_ms` may take on another host's clock: (1 + 5 %) / (1 - 5 %). */
#define TIMING_WORST_MS(left_ms)                                                                   \
	((uint64_t)(left_ms) * (100 + TIMING_CLOCK_PERCENT) / (100 - TIMING_CLOCK_PERCENT))

/* The shortest that `ms` may take on another host's clock. */
#define TIMING_LEAST_MS(ms)                                                                        \
	((uint64_t)(ms) * (100 - TIMING_CLOCK_PERCENT) / (100 + TIMING_CLOCK_PERCENT))
/*
 * For so long a ring may deliver nothing before a member is reset for it. TILT and the next
 * heartbeat (token + 500 ms) are subtracted.
 */
#define TIMING_STAND_MS(watchdog_ms, lease_ms, token_ms)                                           \
	((lease_ms) + (watchdog_ms) - (watchdog_ms) / TIMING_FEEDS - (token_ms) -                  \
	 TIMING_LEASE_MARGIN_MS)

_Static_assert(TIMING_DEADLINE_MS(5000, 2000, 0) == 19370, "the worked example");
_Static_assert(TIMING_DEADLINE_MS(5000, 2700 + 90000, 0) == 120047, "the example of an outage");
_Static_assert(TIMING_LEFT_MS(5000, 2000, 0) == 17000, "the worked example");
_Static_assert(111 * (100 - TIMING_CLOCK_PERCENT) > 100 * (100 + TIMING_CLOCK_PERCENT),
	       "11 % cover two clocks that are wrong by 5 %");

_Static_assert(TIMING_LEAST_MS(1200) == 1085, "the example of selfguard.h");
/* The shortest lease (of a consensus that is the token's, the least that makes sense) and the
 * shortest T: more than two pauses of a token each, for every token. */
_Static_assert(TIMING_STAND_MS(2000 + 500 + TIMING_FEED_MARGIN_MS, 2000 + 500, 1000) > 2 * 1000,
	       "token and consensus of 1 s");
_Static_assert(TIMING_STAND_MS(200 + 500 + TIMING_FEED_MARGIN_MS, 200 + 500, 100) > 2 * 100,
	       "of 100 ms");
_Static_assert(TIMING_STAND_MS(3700, 2700, 1000) > 3 * 1000, "the second example");

/* One node's figures. watchdog_ms 0: it has no watchdog, and time is no proof for it. */
struct timing {
	uint32_t watchdog_ms, lease_ms, device_ms, outage_ms;
};

/* May the log have these figures? */
static inline bool timing_in_range(const struct timing *t)
{
	return TIMING_FIGURES_MS(t->watchdog_ms, t->lease_ms, t->device_ms) <= TIMING_LONGEST_MS &&
	       t->outage_ms <= TIMING_OUTAGE_MAX_S * 1000;
}

/* The longest T that is in range beside the other figures; never less than the present one. */
static inline uint32_t timing_longest_timeout_ms(const struct timing *t)
{
	if (!timing_in_range(t))
		return t->watchdog_ms;
	return (TIMING_LONGEST_MS - t->lease_ms - t->device_ms) / 2;
}

/* The default T for this lease, in whole seconds. */
static inline uint32_t timing_timeout_ms(uint32_t lease_ms)
{
	uint32_t ms = (lease_ms + TIMING_FEED_MARGIN_MS + 999) / 1000 * 1000;

	return ms > TIMING_LEAST_TIMEOUT_MS ? ms : TIMING_LEAST_TIMEOUT_MS;
}

/* How long after a loss nothing may be switched off, so that this outage is ridden out. */
static inline uint32_t timing_patience_ms(uint32_t outage_ms)
{
	return outage_ms ? outage_ms + TIMING_REJOIN_MS : 0;
}

/* From the membership change to the proof; 0: never. `former`: by the formula of level 1. */
static inline uint64_t timing_deadline_us(const struct timing *t, bool former)
{
	if (!t->watchdog_ms)
		return 0;
	if (former)
		return TIMING_FORMER_DEADLINE_MS(t->watchdog_ms, t->lease_ms, t->device_ms) *
		       HV_US_PER_MS;
	return TIMING_DEADLINE_MS(t->watchdog_ms, t->lease_ms + t->outage_ms, t->device_ms) *
	       HV_US_PER_MS;
}

/*
 * The shortest lease that survives the forming of a new ring, in whole tenths of a second; where
 * the consensus is shorter than a heartbeat, each lease counts from only so long after the
 * heartbeat before, and must last until the next but one.
 */
static inline uint32_t timing_least_lease_ms(uint32_t token_ms, uint32_t consensus_ms)
{
	uint32_t ms = token_ms + consensus_ms + TIMING_LEASE_MARGIN_MS;
	uint32_t left = (uint32_t)TIMING_LEAST_MS(consensus_ms);

	if (ms + left < TIMING_HEARTBEATS_MS)
		ms = TIMING_HEARTBEATS_MS - left;
	return (ms + 99) / 100 * 100;
}

/*
 * For so long after its latest echo a host counts as heard. A dead host must no longer do so when its
 * loss is noticed, which may be a held token's time before token + consensus.
 */
static inline uint32_t timing_heard_ms(uint32_t token_ms, uint32_t consensus_ms)
{
	uint32_t ms = token_ms * 3 / 5 + consensus_ms;

	return ms > TIMING_LEAST_HEARD_MS ? ms : TIMING_LEAST_HEARD_MS;
}

/* The others keep a silent node in the ring for at least this time, by the worst pair of clocks. */
static inline uint64_t timing_left_us(uint32_t consensus_ms)
{
	return TIMING_LEAST_MS(consensus_ms) * HV_US_PER_MS;
}

/* NULL: the inequalities hold. Else the one that does not. Static. */
static inline const char *timing_wrong(const struct timing *t, uint32_t token_ms,
				       uint32_t consensus_ms)
{
	if (t->lease_ms < token_ms + consensus_ms + TIMING_LEASE_MARGIN_MS)
		return "the lease is shorter than corosync's token and consensus and 500 ms: each "
		       "new ring would cost healthy hosts their lease";
	if (t->lease_ms + TIMING_LEAST_MS(consensus_ms) < TIMING_HEARTBEATS_MS)
		return "the lease and corosync's consensus are less than 1.3 s together: with a "
		       "heartbeat every 0.4 s the lease would be over before it is renewed";
	if (t->watchdog_ms < t->lease_ms + TIMING_FEED_MARGIN_MS)
		return "the watchdog's timeout is not a second longer than the lease: a host that "
		       "stood still for a moment would be reset";
	if (TIMING_FIGURES_MS(t->watchdog_ms, t->lease_ms, t->device_ms) > TIMING_LONGEST_MS)
		return "lease, twice the watchdog's timeout and the quorum device's timeouts are "
		       "more than 66 s together: after its loss this host's VMs would wait for "
		       "minutes";
	return NULL;
}

#endif
