/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The disk witness (fence/witness.h): two bound hosts with two blocks each. lease.pml shows that a host is off in time
 * once its leases have ended, so this model only asks when they may begin.
 *
 * Without TIE there are no clocks: a lone host marks when it likes, and a round's steps take any time.
 *   REUNIONS        so many views with both hosts, each of which may break off at any step
 *   FAULTS          so many writes fail, perhaps with their host, and land at any later time
 *   no_later_lease  while one host has won, the other has not, and no round that it began since gives a lease
 *   cleared         no mark from before a committed reunion denies a lease
 *
 * With TIE both hosts do a round in each tick, and learn of the partition up to SKEW ticks apart.
 *   one_goes_on     in the end one host has won and lives, and the other is reset
 *   better_goes_on  which is the better one, if they have learned of it within a tick
 *   UNBOUND         one host is not bound yet (clusterd/fence/lease/binding.c): its ring feeds it, and it cannot be marked.
 *                   The better host must still live on, and it wins if it can mark.
 *
 * Other names are planted flaws: see `run`.
 */
#define Q(p) (1 - p)
#define BLOCK(p, i) block[2 * (p) + (i)]
#define CLAIM(name, holds) name = (holds); assert(name); name = 0

mtype = { IDLE, WRITES, READS, READS_ON, ENDS };
mtype phase[2] = IDLE;
byte block[4], lone[2], shared[2], mark[2], sent[2], seen[2];
bit turn[2], won[2], whole[2], after_win[2];
bit no_later_lease, cleared, one_goes_on, better_goes_on, not_reached;

#ifdef TIE
#define DUE 1
#define SKEW 5
#define LIFE 6
#define END 24
#ifdef NO_YIELD
#define YIELD 0
#else
#define YIELD 4
#endif
byte now, parted[2], life[2] = LIFE;
bit better, done[2], withdrawn;
#ifdef UNBOUND
bit unbound;
#define BOUND(p) (p != unbound)
#else
#define BOUND(p) true
#endif
#ifdef WORSE_TIES
#define MAY_MARK(p) BOUND(Q(p))
#else
#define MAY_MARK(p) (BOUND(Q(p)) && (BOUND(p) || p == better))
#endif
#define MAY_BEGIN(p) (life[p] && !done[p])
#define LEASE(p) life[p] = LIFE; mark[p] = (MAY_MARK(p) && now >= parted[p] + DUE + (p == better -> 0 : YIELD) -> 1 : mark[p])
#define ENDED(p) done[p] = 1
#define WITHDRAWN withdrawn = withdrawn || mark[1]
#else
byte view, reunions, faults, late, late_at;
bit acked[2], has_won[2];
#define MAY_BEGIN(p) true
#define LEASE(p) skip
#define ENDED(p) skip
#define WITHDRAWN skip
#endif

#ifdef NEVER_VOID
#define MARKED(p) (seen[p] > 0)
#else
#define MARKED(p) (seen[p] > shared[p])
#endif

inline end_round(p)
{
#ifdef BLIND_WIN
	won[p] = won[p] || (mark[p] && whole[p]);
#endif
	if
	:: MARKED(p) ->
		CLAIM(cleared, seen[p] > shared[p]);
#ifndef STUBBORN
		if
		:: p == 1 && !won[p] -> WITHDRAWN; mark[p] = 0
		:: else
		fi
#endif
	:: else ->
		CLAIM(no_later_lease, !after_win[p]);
		won[p] = won[p] || (mark[p] && whole[p] && sent[p] == mark[p]);
		LEASE(p)
	fi;
	CLAIM(no_later_lease, !(won[0] && won[1]));
	phase[p] = IDLE; sent[p] = 0; seen[p] = 0; whole[p] = 0; after_win[p] = 0;
	ENDED(p)
}

#ifdef ONE_BLOCK
#define SECOND(p) 0
#else
#define SECOND(p) BLOCK(Q(p), 1)
#endif
#define ROUND(p) \
	:: d_step { phase[p] == IDLE && MAY_BEGIN(p) -> phase[p] = WRITES; sent[p] = mark[p]; after_win[p] = won[Q(p)] } \
	:: d_step { phase[p] == WRITES -> phase[p] = READS; BLOCK(p, turn[p]) = sent[p]; turn[p] = !turn[p] } \
	:: d_step { phase[p] == READS -> phase[p] = READS_ON; seen[p] = BLOCK(Q(p), 0); \
		    whole[p] = sent[p] && BLOCK(p, 0) == sent[p] && BLOCK(p, 1) == sent[p] } \
	:: d_step { phase[p] == READS_ON -> phase[p] = ENDS; seen[p] = (SECOND(p) > seen[p] -> SECOND(p) : seen[p]) } \
	:: d_step { phase[p] == ENDS -> end_round(p) }

#ifdef TIE
#define AGE(p) done[p] = 0; life[p] = life[p] - (life[p] && !won[p] && BOUND(p))
active proctype world()
{
	if :: better = 0 :: better = 1 fi;
#ifdef UNBOUND
	if :: unbound = 0 :: unbound = 1 fi;
#endif
	do
	:: parted[0] < SKEW && !parted[1] -> parted[0]++
	:: parted[1] < SKEW && !parted[0] -> parted[1]++
	:: break
	od;
	do
	ROUND(0)
	ROUND(1)
	:: d_step { now < END && !MAY_BEGIN(0) && !MAY_BEGIN(1) -> now++; AGE(0); AGE(1) }
	:: now == END -> break
	od;
#ifdef UNBOUND
	CLAIM(better_goes_on, life[better] && !won[Q(better)] && won[better] == (better == unbound));
#else
	CLAIM(one_goes_on, won[0] != won[1] && won[0] == (life[0] > 0) && won[1] == (life[1] > 0));
	CLAIM(better_goes_on, won[better] || parted[better] > 1);
#endif
#ifdef REACH
	CLAIM(not_reached, !withdrawn)
#endif
}
#else

#define DROP(p) mark[p] = 0; won[p] = 0; after_win[Q(p)] = 0
#ifdef KEEPS_WIN
#define ACK(p) skip
#elif defined(VOID_EARLY)
#define ACK(p) DROP(p); shared[p] = view
#else
#define ACK(p) DROP(p)
#endif
#define FAIL(p) faults++; late = sent[p]; late_at = 1 + 2 * p + turn[p]; phase[p] = IDLE; sent[p] = 0; after_win[p] = 0
/* Views have even numbers. A host that has booted may even lead again here, which the log does not let it. */
#define LOG(p) \
	:: d_step { lone[p] <= view -> lone[p] = view + 1 } \
	:: d_step { lone[p] && !mark[p] && phase[p] == IDLE -> mark[p] = lone[p] } \
	:: d_step { lone[p] < view && !acked[p] -> acked[p] = 1; lone[p] = 0; ACK(p) } \
	:: d_step { acked[0] && acked[1] && !lone[p] -> shared[p] = view } \
	:: d_step { phase[p] == WRITES && faults < FAULTS && !late_at -> FAIL(p) } \
	:: d_step { phase[p] == WRITES && faults < FAULTS && !late_at -> FAIL(p); DROP(p); shared[p] = 0 }

active proctype world()
{
	do
	ROUND(0)
	ROUND(1)
	LOG(0)
	LOG(1)
	:: d_step { reunions < REUNIONS -> reunions++; view = view + 2; acked[0] = 0; acked[1] = 0 }
	:: d_step { late_at -> block[late_at - 1] = late; late_at = 0; late = 0 }
#ifdef REACH
	:: d_step { won[0] || won[1] -> has_won[won[1]] = 1; CLAIM(not_reached, !(has_won[0] && has_won[1])) }
#endif
	od
}
#endif
