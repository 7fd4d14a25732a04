/* SPDX-License-Identifier: GPL-2.0-or-later */
/* retry.h - repeats a query about a guest while its VM starts or changes hosts. */
#ifndef HV_CLI_VM_RETRY_H
#define HV_CLI_VM_RETRY_H

#include "cli/query.h"

/* Initialise with {0}. */
struct retry {
	uint64_t end_ms;
	unsigned pause_ms;
};

/* Sleeps, a little longer each time. */
void retry_pause(struct retry *r);
/* After a query that gave `rc`: pauses and returns true if another try is worth it. */
bool retry_after(struct retry *r, const struct host_replies *replies, enum hv_rc rc);

#endif
