/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A host restarts its crashed guest in place (clusterd/jobs/own_guests.h), against all ways in which the
 * other hosts may start that VM (resource/controller/vm/whereabouts.h). Claims:
 *
 *   runs_once   the VM never runs on the host and elsewhere
 *   same_disks  a restart uses the disks that the guest wrote to last
 *   stays_off   a guest that has shut itself down is not restarted
 *
 * The log and the lease are taken as correct (replog.pml, lease.pml). The host applies entries late,
 * may be cut off at any time, and notices that later. What it has proposed may be committed without
 * its knowledge, or be lost. Its clusterd may restart, with an old state. An administrator forces a
 * start, or confirms a host without a lease, only after seeing that no guest runs or starts there.
 *
 *   REACH    claim instead that there is 1: no restart that the log adopts, 2: no forced start
 *   others   one planted flaw each: see `run`, and its mutant in tests/mutants/own_guests.list
 */
#ifndef REACH
#define REACH 0
#endif

/* The VM in a state: the host's, migrating from it, without an owner, another host's, and so on. */
mtype = { OWNED, LEAVING, FREE, ELSEWHERE, REMOVED, SOUGHT, RUNS, CRASHED, SHUT_DOWN, GONE };
mtype logged = OWNED, applied = OWNED;
mtype guest = RUNS;
bool disowned;			/* in the log: the host is a former owner */
bool member = true, granted = true, lease = true, power = true;
bool deciding = true;		/* the host believes that it can propose */
bool briefed = true;		/* its clusterd has had a current state */
bool unreported;		/* the guest has ended since the host could last propose */
bool starting, restarted;	/* the job of a restart */
bool migrated;			/* the result of a migration, kept until it is committed */
bool absence, answer;		/* proposals: the guest has ended; it does not run here */
bool other_answer;		/* the same about another new VM */
bool moved, knows_move;		/* a task has moved a disk */
bool overlay, attached;		/* changes by hand: a snapshot, which nobody has seen, and a disk */
bool runs_once = true, same_disks = true, stays_off = true, not_reached = true;

#ifdef AFTER_PROPOSAL
#define UNREPORTED true
#else
#define UNREPORTED unreported
#endif
#ifdef BESIDE_OPERATION
#define IDLE (applied == OWNED || applied == LEAVING)
#else
#define IDLE (applied == OWNED)
#endif
#ifdef ANY_END
#define HAS_CRASHED (guest == CRASHED || guest == SHUT_DOWN)
#else
#define HAS_CRASHED (guest == CRASHED)
#endif
#ifdef NO_LEASE
#define LEASED true
#else
#define LEASED lease
#endif
#ifdef OLD_STATE
#define BRIEFED true
#else
#define BRIEFED briefed
#endif
#ifdef OTHER_DEVICES
#define SAME_DEVICES true
#else
#define SAME_DEVICES (!attached)
#endif
#ifdef NO_SEARCH
#define FINDS_OVERLAY false
#else
#define FINDS_OVERLAY overlay
#endif
#ifdef REPORTS_EARLY
#define ABSENT (guest != RUNS)
#else
#define ABSENT (guest != RUNS && !starting)
#endif
#ifdef PROBES_ALLOW
#define MAY_FORCE true
#else
#define MAY_FORCE (!disowned)
#endif
#ifdef ANY_ANSWER
#define KNOWS true
#else
#define KNOWS (applied == REMOVED || applied == SOUGHT)
#endif
#define SEEN_EMPTY (guest != RUNS && !starting)

inline ends(how) {
	guest = how;
	unreported = !deciding
}

inline proven_off() {
	disowned = false;
	absence = false;
	logged = (logged == REMOVED || logged == ELSEWHERE -> logged : FREE)
}

inline judge() {
	runs_once = !(guest == RUNS && logged == ELSEWHERE);
	assert(runs_once);
	assert(same_disks);
	assert(stays_off);
	assert(not_reached)
}

active proctype world()
{
end:	do
	:: atomic {
		if
		/* The guest */
		:: guest == RUNS -> ends(CRASHED)
		:: guest == RUNS -> ends(SHUT_DOWN)
		:: guest == RUNS -> overlay = true
		:: guest == RUNS -> attached = true

		/* The host */
		:: member -> member = false
		:: !member && deciding -> deciding = false
		:: member && power -> applied = logged; knows_move = moved
		:: power && !deciding && (member || !absence) ->
			member = true; granted = true; deciding = true; briefed = true;
			applied = logged; knows_move = moved; unreported = false
		:: power && granted -> lease = true
		:: lease -> lease = false
		:: power ->	/* clusterd restarts */
			member = false; deciding = false; briefed = false; unreported = false;
			starting = false; migrated = false; applied = OWNED; knows_move = false
		:: deciding && applied == OWNED && ABSENT -> absence = true
		:: deciding && applied == SOUGHT && ABSENT -> answer = true
		:: deciding && KNOWS -> other_answer = true
		:: applied == LEAVING && guest == RUNS -> ends(CRASHED); migrated = true
		:: applied == LEAVING && guest == RUNS -> ends(GONE); migrated = true

		/* The restart in place */
		:: power && !deciding && !starting && HAS_CRASHED && UNREPORTED && IDLE && LEASED &&
		   BRIEFED && SAME_DEVICES ->
			starting = true; stays_off = guest != SHUT_DOWN
		:: starting -> starting = false; guest = GONE
		:: starting && !FINDS_OVERLAY ->
			starting = false; guest = RUNS; restarted = true;
			same_disks = !overlay && !attached && knows_move == moved

		/* The log */
		:: absence -> absence = false; logged = (logged == OWNED -> FREE : logged)
		:: absence && !member -> absence = false
		:: answer && !member -> answer = false
		:: answer && logged == SOUGHT -> answer = false; disowned = false; logged = FREE
		:: member && deciding && applied == SOUGHT && logged == SOUGHT && guest == RUNS ->
			logged = OWNED; applied = OWNED; answer = false; other_answer = false
		:: other_answer -> other_answer = false; disowned = false
		:: member && deciding && restarted && logged == OWNED && guest == RUNS ->
			not_reached = REACH != 1
		:: member && deciding && migrated && logged == LEAVING -> logged = ELSEWHERE
		:: logged == OWNED && !absence -> logged = LEAVING
		:: member && applied == OWNED && logged == OWNED && guest == RUNS ->
			moved = true; knows_move = true
		:: logged == OWNED -> logged = REMOVED; disowned = true
		:: logged == REMOVED -> logged = SOUGHT
		:: logged == SOUGHT && MAY_FORCE && SEEN_EMPTY -> logged = FREE; not_reached = REACH != 2
		:: logged == FREE -> logged = ELSEWHERE
		:: !member && granted -> granted = false
		:: !granted && !lease && SEEN_EMPTY -> proven_off()	/* 'fence confirm' */
		:: power && !member ->	/* a fence */
			power = false; lease = false; deciding = false; starting = false; guest = GONE;
			proven_off()
		fi;
		judge()
	}
	od
}
