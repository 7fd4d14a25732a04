/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync_call.h - a limit for calls of corosync's libraries, which wait for its answer for ever.
 *
 * If corosync hangs, whoever waits for it would hang too, and no longer do what a node without
 * quorum must do. A thread looks at the call in progress. After COROSYNC_CALL_MAX_US it shuts this
 * process' connections to corosync: the library then returns an error, as if corosync had ended.
 * Before the next connection is made, a thread of its own tries one: only that one waits.
 */
#ifndef HV_QUORUM_COROSYNC_CALL_H
#define HV_QUORUM_COROSYNC_CALL_H

#include "base/base.h"

#define COROSYNC_CALL_MAX_US (3 * HV_US_PER_S)

/* To be called around each call that waits for corosync: one thread, one call at a time. */
void corosync_call_begins(void);
void corosync_call_ends(void);
#define COROSYNC_CALL(call)                                                                        \
	({                                                                                         \
		corosync_call_begins();                                                            \
		__typeof__(call) result_ = (call);                                                 \
		corosync_call_ends();                                                              \
		result_;                                                                           \
	})

/* False: a call was cut off, and corosync has not answered since. Does not block. */
bool corosync_answers(void);

#endif
