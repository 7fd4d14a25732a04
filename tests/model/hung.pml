/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A host that is apart, and whose guests' storage may hang (clusterd/fence/lease/listener.h).
 *
 * Guest 0 has disks 0 and 1, guest 1 has disk 2. Each disk stops and starts answering at will, and so
 * does the reader on that host. Members lose and regain the storage; the host's client then needs up to
 * RETRY to notice. Probes and the members' reports are a tick late. That a host which was given up
 * is off by its deadline is lease.pml's claim.
 *
 *   works_is_spared     no host is given up while a disk of a guest has answered for longer than that
 *   unreached_is_spared nor while no member has reached the storage for so long
 *   unknown_is_spared   nor while its reader has been away for so long
 *   return_is_awaited   nor before it could notice that the storage is back for all
 *   runs_once           I1 and I2: no guest starts elsewhere before the host is off
 *   hung_is_given_up    hanging, reached and known for long enough, it is given up
 *
 *   REACH    claim instead that no guest starts elsewhere
 *   others   one planted flaw each: see `run`, and its mutant in tests/mutants/hung.list
 */
#define HANG 2
#define LAG 1
#define GRACE 2
#define RETRY 4
#define ENOUGH (RETRY + LAG + GRACE + 1)
/* All news of the last tick has come. A change lasts for a tick at least. */
#define NOW (!given_up && idle < GRACE && !said_age && !believed_age)
#define UP(x, most) x = (x < most -> x + 1 : x)

bool answers[3], reader = true, reached = true;
byte waits[3];			/* the age of each disk's read */
bool said[2], believed = true;	/* the listener's probe: this guest hangs; the log: members reach it */
byte said_age, believed_age, calm, idle;
bool given_up, off, elsewhere;
byte works_for[3], unreached_for, unknown_for, back_for = RETRY, hung_for;
bool works_is_spared = true, unreached_is_spared = true, unknown_is_spared = true;
bool return_is_awaited = true, runs_once = true, hung_is_given_up = true, not_reached = true;

#ifdef ANY_DISK
#define GUEST_0 (waits[0] == HANG || waits[1] == HANG)
#else
#define GUEST_0 (waits[0] == HANG && waits[1] == HANG)
#endif
#ifdef OLD_WORD
#define FRESH true
#else
#define FRESH reader
#endif
#ifdef ANY_GUEST
#define ALL_HANG (said[0] || said[1])
#else
#define ALL_HANG (said[0] && said[1])
#endif
#ifdef OLD_REPORTS	/* a barrier holds the members' reports back, so the listener must use its own */
#define REPORTED believed
#else
#define REPORTED reached
#endif
#ifdef UNREACHED
#define REACHED true
#else
#define REACHED believed
#endif
#ifdef NO_CALM
#define CALM true
#else
#define CALM (calm == 0)
#endif
#ifdef PROCESS_LIVES
#define IDLE false
#else
#define IDLE (ALL_HANG && REACHED && CALM)
#endif
#ifdef NO_PROOF
#define PROVEN given_up
#else
#define PROVEN off
#endif

inline read(d)
{
	waits[d] = (!reader -> waits[d] : (answers[d] -> 0 : (waits[d] < HANG -> waits[d] + 1 : HANG)));
	works_for[d] = (!answers[d] -> 0 : (works_for[d] <= LAG -> works_for[d] + 1 : works_for[d]))
}

inline judge()
{
	works_is_spared = works_for[0] <= LAG && works_for[1] <= LAG && works_for[2] <= LAG;
	unreached_is_spared = unreached_for <= LAG;
	unknown_is_spared = unknown_for <= LAG;
	return_is_awaited = back_for >= RETRY;
	assert(works_is_spared);
	assert(unreached_is_spared);
	assert(unknown_is_spared);
	assert(return_is_awaited)
}

active proctype world()
{
	do
	:: d_step { NOW -> answers[0] = !answers[0] }
	:: d_step { NOW -> answers[1] = !answers[1] }
	:: d_step { NOW -> answers[2] = !answers[2] }
	:: d_step { NOW -> reader = !reader }
	:: d_step { NOW -> reached = !reached }
	:: d_step { said_age -> said[0] = FRESH && GUEST_0; said[1] = FRESH && waits[2] == HANG; said_age = 0;
		idle = (IDLE -> idle : 0) }
	:: d_step { believed_age ->
		calm = (reached && !believed -> RETRY : calm);
		back_for = (reached && !believed -> 0 : back_for);
		believed = REPORTED; believed_age = 0;
		idle = (IDLE -> idle : 0) }
	:: d_step { !given_up && idle == GRACE -> given_up = true; judge() }
	:: d_step { given_up -> off = true }
	:: d_step { PROVEN && !elsewhere -> elsewhere = true; runs_once = off; assert(runs_once);
#ifdef REACH
		not_reached = false; assert(not_reached)
#endif
	}
	:: d_step { NOW ->	/* time passes */
		read(0); read(1); read(2);
		said_age++; believed_age++;
		calm = (calm -> calm - 1 : 0);
		idle = (IDLE -> idle + 1 : 0);
		UP(back_for, RETRY);
		unreached_for = (reached -> 0 : (unreached_for <= LAG -> unreached_for + 1 : unreached_for));
		unknown_for = (reader -> 0 : (unknown_for <= LAG -> unknown_for + 1 : unknown_for));
		hung_for = (!answers[0] && !answers[1] && !answers[2] && reader && reached && believed -> hung_for + 1 : 0);
		hung_is_given_up = hung_for <= ENOUGH;
		assert(hung_is_given_up) }
	od
}
