/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The direct lease of host 0 (fence/lease.h) against the proof by time (fence/timing.h).
 * Claim `off_in_time`: host 0 is off when the deadline is over.
 *
 * The log is taken as correct (replog.pml): one entry is open at a time, and is committed by any
 * quorum, or dropped. Entries that only half of the hosts and the device commit are behind a barrier,
 * and may be undone. Host 0 may be left out and given up at any time. Every other host has a board
 * with its grant, which outlives its processes, and may boot. One keeper may also hang or crash
 * between reading its board and answering. Probes are lost or late at will. Clocks are right.
 *
 *   N, DEVICE   hosts, and the votes of a quorum device
 *   UPGRADE     the cluster begins below level 19, where the deadline counts from every view
 *   GROW        the last host, and then the device, are added; each host reads the list by itself
 *   FEEDERS     two processes feed, each may stall after its check, and closing the device feeds
 *   REACH       claim instead that host 0 does not outlive three deadlines apart
 *   others      one planted flaw each: see `run`, and its mutant in tests/mutants/lease.list
 */
#ifndef DEVICE
#define DEVICE 0
#endif
#ifndef SHORT
#define SHORT 0
#endif
#define LEASE 2
#define T 2
#ifdef FEEDERS
#define DEADLINE (LEASE + 3 * (T - 1) - SHORT)
#else
#define DEADLINE (LEASE + T - 1 - SHORT)
#endif
#define ALL ((1 << N) - 1)
#define FORMER (ALL >> 1)
#define COUNT(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1) + ((s) >> 4 & 1))
#define HAS(s, p) ((s) >> p & 1)
#define SET(s, p, on) s = ((on) -> s | 1 << p : s & ~(1 << p))

/* A view with host 0, one that hears it, and a mark: a view that does not, or HEARING_GIVE_UP. */
mtype = { MEMBER, HEARD, MARK };
mtype entry, state = MEMBER;
mtype certain = MEMBER;	/* the state before the barrier */
bool barrier, probing, closed, off_in_time = true, not_reached = true;
byte holders, board, answers, age, lease = LEASE, dog = T, waited, apart;
bool copied;		/* host 1's keeper has read a grant from its board */
byte checked;		/* feeders that have found the lease valid */
#ifdef UPGRADE
bool gate = false;
#else
bool gate = true;
#endif
#ifdef GROW
byte loaded = 1 << (N - 1);	/* hosts with the new list */
#else
byte loaded = ALL;
#endif

/* A change is safe for the log only if the device votes when the former list has no majority left. */
#define BY_FORMER(s) (2 * COUNT((s) & FORMER & ~loaded) > N - 1)
#define WHOLE(s) (BY_FORMER(s) || 2 * COUNT((s) & loaded) > N)
#define REDUCED(s) (!BY_FORMER(ALL) && 2 * (COUNT((s) & loaded) + DEVICE) > N + DEVICE)

#ifdef HALF
#define ENOUGH (2 * COUNT(answers | 1) >= N)
#else
#define ENOUGH (HAS(loaded, 0) -> 2 * COUNT(answers | 1) > N : 2 * COUNT((answers | 1) & FORMER) > N - 1)
#endif
#ifdef ANY_LIST
#define SAME_LIST(p) true
#else
#define SAME_LIST(p) (HAS(loaded, p) == HAS(loaded, 0))
#endif
#ifdef MARK_AFTER_ACK
#define MARKS false
#else
#define MARKS (entry == MARK || entry == HEARD && !gate)
#endif
#ifdef UNAPPLIED
#define APPLIED_ALL(p) true
#else
#define APPLIED_ALL(p) (!HAS(holders, p))
#endif
#ifdef BEHIND_BARRIER
#define CERTAIN true
#else
#define CERTAIN (!barrier)
#endif
#ifdef NO_GATE
#undef MARKS
#define MARKS (entry == MARK)
#define ON true
#else
#define ON gate
#endif
#ifdef FORGETS
#define AFTER_BOOT true
#else
#define AFTER_BOOT false
#endif
#ifdef READS_EARLY
#define STILL_COPIED copied
#else
#define STILL_COPIED 0
#endif
#ifdef FROM_ARRIVAL
#define LEFT LEASE
#else
#define LEFT (LEASE - age)
#endif
#ifdef FROM_VIEW
#define COUNTING (state != MEMBER)
#else
#define COUNTING (state == MARK)
#endif
#ifdef NO_LOCK
#define AT_ONCE 2
#else
#define AT_ONCE 1
#endif

/* clusterd acknowledges, and grants by its state; the keeper answers; the host boots. */
#define HOST(p) \
	:: d_step { entry -> SET(holders, p, true); SET(board, p, HAS(board, p) && !MARKS) } \
	:: d_step { APPLIED_ALL(p) && CERTAIN -> SET(board, p, ON && state != MARK) } \
	:: d_step { probing && SAME_LIST(p) && HAS(board, p) -> SET(answers, p, true) } \
	:: d_step { SET(board, p, AFTER_BOOT) } \
	:: d_step { SET(loaded, p, true) }

active proctype world()
{
	do
	HOST(1)
#if N > 2
	HOST(2)
#endif
#if N > 3
	HOST(3)
#endif
#if N > 4
	HOST(4)
#endif
	:: d_step { probing && SAME_LIST(1) -> copied = HAS(board, 1) }		/* this keeper hangs, */
	:: d_step { copied -> SET(answers, 1, true); copied = false }		/* and goes on, */
	:: d_step { copied = false }						/* or crashes */
	:: d_step { !HAS(loaded, 0) -> SET(loaded, 0, true); answers = 0; copied = 0 }
	:: d_step { !entry && !barrier -> gate = true }
	:: d_step { !entry -> entry = MEMBER; holders = 1 }
	:: d_step { !entry -> entry = HEARD }
	:: d_step { !entry -> entry = MARK }
	:: d_step { entry -> entry = 0; holders = 0 }
	:: d_step { entry && (WHOLE(holders) || REDUCED(holders)) ->
		state = (entry == HEARD && (state == MARK || !gate) -> MARK : entry);
		barrier = !WHOLE(holders);
		certain = (barrier -> certain : state);
		waited = (COUNTING -> waited : 0);
		apart = (state == HEARD -> apart : 0);
		entry = 0; holders = 0 }
	:: d_step { barrier && !entry -> state = certain; barrier = false; waited = 0 }
	:: d_step { barrier && state == MEMBER -> certain = state; barrier = false }	/* the others are fenced */
	:: d_step { state == MEMBER -> lease = LEASE }					/* by the ring */
	:: d_step { probing = true; age = 0; answers = 0; copied = STILL_COPIED }
	:: d_step { probing && ENOUGH && LEFT > lease -> lease = LEFT }
#ifdef FEEDERS
	:: d_step { lease && checked < AT_ONCE -> checked++; closed = false }
	:: d_step { checked -> checked--; dog = T }
	:: d_step { !closed -> closed = true; checked = 0; dog = T }
#else
	:: d_step { lease -> dog = T }
#endif
	:: d_step { dog > 1 ->								/* time passes, and host 0 is on */
		dog--;
		lease = (lease -> lease - 1 : 0);
		age = (probing && age < LEASE -> age + 1 : age);
		waited = waited + COUNTING;
#ifdef REACH
		apart = apart + (state == HEARD);
		not_reached = apart < 3 * DEADLINE;
		assert(not_reached);
#endif
		off_in_time = waited < DEADLINE;
		assert(off_in_time) }
	od
}
