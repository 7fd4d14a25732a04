/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The last of two hosts (quorum/alone.c, clusterd/fence/lease/last_host.h). replog.pml and lease.pml take care of logs and
 * deadlines, so this model only asks who may lead. Hosts boot, clusterd ends, and a reunion breaks off, at any step.
 *
 *   unrivalled  while a host feeds its watchdog because it is alone, the other one cannot lead: so it counts no deadline
 *   one_leads   two hosts never decide at once
 *   newest_log  a host that decides has every entry that had an effect, unless an administrator has forced it
 *
 *   ACROSS_BOOT  not shipped: the note outlives the boot, and a forced host voids it on the disk witness. That fails,
 *                because a forced host must be able to start VMs without the witness.
 *   REACH        claim instead that no host decides alone after a restart of its clusterd
 *   others       one planted flaw each: see `run`, and its mutant in tests/mutants/alone.list
 */
#define Q(p) (1 - p)
#define CLAIM(name, holds) name = (holds); assert(name); name = 0

mtype = { LOOKING, PROMISED, TOGETHER, BEHIND, LEADS, POWER, STORAGE, GOODBYE };
mtype at[2] = TOGETHER, proof[2];
bit on[2] = 1, up[2] = 1, caught[2] = 1, newest[2] = 1;
bit former[2];			/* clusterd is of a release without the note */
bit retired[2], vacant[2];	/* it has said goodbye; the log says that the peer has */
bit unseen[2];			/* it has promised an epoch with the peer, and lacks its view */
bit alone[2], note[2], feeds[2];	/* in the log's memory, in /run, and on lease-keeper's board */
bit outdated[2], old_store[2];	/* the store has a later promise than the note; it lacks the note's epoch */
bit invited[2];			/* the latest activate names this process */
bit promise[2], view, view_newest, cut[2], superseded[2], claimed[2], restarted[2];
bit unrivalled, one_leads, newest_log, not_reached;

#ifdef VOID_LATE
#define AT_PROMISE(p) skip
#else
#define AT_PROMISE(p) VOID(p)
#endif
#ifdef ANY_PROOF
#define ENDS_BOOT(p) (proof[p] != GOODBYE)
#else
#define ENDS_BOOT(p) (proof[p] == POWER)
#endif
#ifdef OLD_GOODBYE
#define SURE(p) (ENDS_BOOT(p) || proof[p] == GOODBYE)
#else
#define SURE(p) (ENDS_BOOT(p) || proof[p] == GOODBYE && !unseen[p])
#endif
#ifdef BEHIND_BARRIER
#define MAY_BEGIN(p) (at[p] == BEHIND || at[p] == LEADS && SURE(p))
#else
#define MAY_BEGIN(p) (at[p] == LEADS && SURE(p))
#endif
#ifdef ANY_STORE
#define INTACT(p) true
#else
#define INTACT(p) (!old_store[p])
#endif
#ifdef ANY_NOTE
#define VALID(p) note[p]
#else
#define VALID(p) (note[p] && feeds[p] && !outdated[p])
#endif
#ifdef ACROSS_BOOT
#define NOTE_AFTER_BOOT(p) note[p]
#else
#define NOTE_AFTER_BOOT(p) 0
#endif

#define VOID(p) if :: former[p] -> outdated[p] = note[p] :: else -> alone[p] = 0; feeds[p] = 0; note[p] = 0; outdated[p] = 0 fi
#define END(p) up[p] = 0; at[p] = LOOKING; proof[p] = 0; caught[p] = 0; retired[p] = 0; former[p] = 0; alone[p] = 0; unseen[p] = 0; \
	restarted[p] = 0; invited[p] = 0
#define OFF(p) END(p); on[p] = 0; feeds[p] = 0; note[p] = NOTE_AFTER_BOOT(p); outdated[p] = outdated[p] && note[p]; claimed[p] = 0
#define LIFT(p, how) at[p] = LEADS; proof[p] = how

#define HOST(p) \
	:: d_step { on[p] -> OFF(p) } \
	:: d_step { !on[p] -> on[p] = 1 } \
	:: d_step { up[p] -> END(p) } \
	:: d_step { on[p] && !up[p] && note[p] -> old_store[p] = 1; newest[p] = 0 } \
	:: d_step { on[p] && !up[p] -> up[p] = 1; alone[p] = VALID(p); feeds[p] = alone[p]; caught[p] = alone[p] && INTACT(p); \
		    restarted[p] = 1 } \
	:: d_step { on[p] && !up[p] && FORMER_RUNS -> up[p] = 1; former[p] = 1; feeds[p] = 0 } \
	:: d_step { at[p] != LOOKING -> at[p] = LOOKING; proof[p] = 0 } \
	:: d_step { at[p] == LOOKING && caught[p] -> at[p] = (alone[p] -> LEADS : BEHIND) } \
	:: d_step { at[p] == BEHIND && !cut[p] && vacant[p] -> LIFT(p, GOODBYE) } \
	:: d_step { at[p] == BEHIND && !cut[p] && !vacant[p] -> OFF(Q(p)); LIFT(p, POWER) } \
	:: d_step { at[p] == BEHIND && !cut[p] && !vacant[p] -> cut[Q(p)] = 1; LIFT(p, STORAGE) } \
	:: d_step { MAY_BEGIN(p) && !former[p] -> alone[p] = 1; note[p] = 1; feeds[p] = 1; outdated[p] = 0; old_store[p] = 0 } \
	:: d_step { invited[p] -> invited[p] = 0; promise[p] = 1; AT_PROMISE(p); at[p] = PROMISED; proof[p] = 0; unseen[p] = 1 } \
	:: d_step { at[p] == PROMISED && view -> at[p] = TOGETHER; VOID(p); caught[p] = !retired[p]; newest[p] = view_newest; \
		    unseen[p] = 0; vacant[p] = vacant[p] && retired[Q(p)]; restarted[p] = 0 } \
	:: d_step { at[0] == TOGETHER && at[1] == TOGETHER -> cut[p] = 0 } \
	:: d_step { at[0] == TOGETHER && at[1] == TOGETHER -> retired[p] = 1; caught[p] = 0; vacant[Q(p)] = 1 } \
	:: d_step { up[p] && at[p] == LOOKING && !retired[p] && !on[Q(p)] -> caught[p] = 1; LIFT(p, POWER); \
		    newest[p] = 1; cut[p] = 0 }

#ifdef ACROSS_BOOT
#define FORMER_RUNS false
/* A read and a write of the witness are one step here, which flatters the design. */
#define WITNESS(p) \
	:: d_step { up[p] && at[p] == LOOKING && note[p] && !old_store[p] && !superseded[p] -> claimed[p] = 1; at[p] = LEADS } \
	:: d_step { at[p] == LEADS && !claimed[Q(p)] -> superseded[Q(p)] = 1; superseded[p] = 0 }
#else
#define FORMER_RUNS true
#define WITNESS(p)
#endif

#define RIVAL(p) (feeds[p] && caught[Q(p)])
#define DECIDES(p) (at[p] == LEADS && !cut[p])

active proctype world()
{
	do
	HOST(0)
	HOST(1)
	WITNESS(0)
	WITNESS(1)
	:: d_step { promise[0] && promise[1] && !view -> view = 1; view_newest = newest[0] || newest[1] }
	:: d_step { up[0] && up[1] && at[0] != PROMISED && at[1] != PROMISED && at[0] != TOGETHER && at[1] != TOGETHER ->
		invited[0] = 1; invited[1] = 1; promise[0] = 0; promise[1] = 0; view = 0; view_newest = 0 }
	:: d_step {
#ifdef REACH
		CLAIM(not_reached, !(DECIDES(0) && alone[0] && restarted[0] && !proof[0] && on[1]));
#endif
#ifndef ACROSS_BOOT
		CLAIM(unrivalled, !RIVAL(0) && !RIVAL(1));
		CLAIM(newest_log, !(DECIDES(0) && old_store[0] && alone[0] && !newest[0]));
#endif
		CLAIM(one_leads, !(DECIDES(0) && DECIDES(1)))
	}
	od
}
