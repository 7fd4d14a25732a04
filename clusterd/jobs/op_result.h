/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * op_result.h - a result that the log would not take becomes the failure of its operation.
 *
 * No clock, no I/O. A result is proposed until its operation ends, so one that is dropped would be
 * dropped for ever.
 */
#ifndef HV_CLUSTERD_JOBS_OP_RESULT_H
#define HV_CLUSTERD_JOBS_OP_RESULT_H

#include "proto/ids.h"
#include "proto/log.pb-c.h"

#include <stdbool.h>

struct op_failure {
	Hv__OpResult result;
	char text[HV_TEXT_MAX];
};

/*
 * False: the event is no result, or a good one. Else *ret is what to propose in its place. That
 * proves no fence, but keeps what was observed of the VM.
 */
bool op_result_is_unreadable(const Hv__Event *ev, struct op_failure *ret);

#endif
