/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * beat.h - the heartbeat of one guest: what was heard, and for how long nothing was. Pure.
 *
 *              answered                       answered
 *   UNKNOWN ------------> OK <------------------------------ LOST
 *      |                   |     silent for heartbeat_s,       ^
 *      | silent, and       |     asked BEAT_SILENT_MIN times   |
 *      v never answered    +-----------------------------------+
 *    NEVER
 *
 * Silence counts only while the guest is watched: whenever its state was not known (libvirt did not
 * answer, the VM was not running, this process stood still) it is counted from the beginning, and
 * LOST becomes UNKNOWN. A guest that was reset or has rebooted has to answer once before it can be
 * lost again.
 *
 * A LOST guest is `idle` when it did no disk I/O and sent nothing for idle_s. Received data does
 * not count: broadcasts reach a dead guest as well.
 *
 * Worked example, heartbeat_s = 30, idle_s = 120, asked every 10 s, an ask may take 5 s. The guest
 * hangs just after an answer at 0 s. Asked at 10 s (silence known at 15 s; the counters are read
 * for the first time), 25, 40 (known at 45 s: LOST, 45 >= 30), ... 130 s (known at 135 s: idle,
 * 135 - 15 >= 120). So idle_s counts from the first ask without an answer: at the most one interval
 * and one ask later than the hang.
 */
#ifndef HV_HYPERVISOR_GUEST_BEAT_H
#define HV_HYPERVISOR_GUEST_BEAT_H

#include "base/base.h"
#include "proto/log.pb-c.h"

#define BEAT_SILENT_MIN 2 /* asks in a row without an answer: a single one may be an accident */

enum beat_answer {
	BEAT_ANSWERED,
	BEAT_SILENT,
	BEAT_NOBODY_KNOWS, /* the guest could not be asked, or does not run */
};

struct beat {
	/* settings of the VM */
	uint32_t heartbeat_s, idle_s;
	/* result so far */
	Hv__GuestHeartbeat state;
	bool idle;
	bool answered;	     /* since it was started or reset */
	unsigned silent;     /* asks in a row without an answer */
	uint64_t heard_us;   /* its latest answer, or when silence began to count */
	bool io_known;	     /* the counters could be read since silence began */
	uint64_t io;	     /* the counters at that time */
	uint64_t io_last_us; /* when the counters were last seen to move, or first read */
};

/* `answered`: the guest has answered before, as the cluster or /run remembers. */
void beat_begin(struct beat *b, uint32_t heartbeat_s, uint32_t idle_s, bool answered,
		uint64_t now_us);
/* Changes the settings; the result so far stays. */
void beat_want(struct beat *b, uint32_t heartbeat_s, uint32_t idle_s);
/* An ask has ended now. `io`: the counters just after it; `io_known`: they could be read. */
void beat_heard(struct beat *b, enum beat_answer answer, bool io_known, uint64_t io,
		uint64_t now_us);
/* The guest was not watched for a while: silence is counted from the beginning. */
void beat_break(struct beat *b, uint64_t now_us);
/* The guest was reset, or boots. */
void beat_reboot(struct beat *b, uint64_t now_us);
/* How often the guest is asked. */
uint64_t beat_every_us(const struct beat *b);

/*
 * Adds one of libvirt's statistics ("block.0.wr.bytes", 512) to the counters of what a guest does,
 * if it is one that shows life. The sum may wrap: only that it moves counts.
 */
void beat_count_io(const char *field, uint64_t value, uint64_t *io);

#endif
