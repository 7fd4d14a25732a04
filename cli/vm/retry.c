/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/retry.h"

#include "base/clock.h"
#include "cli/pause.h"

#define PAUSE_MIN_MS 100
#define PAUSE_MAX_MS 800   /* a boot menu waits only a few seconds for a key */
#define PATIENCE_MS 300000 /* longer than a failover */

void retry_pause(struct retry *r)
{
	if (!r->end_ms)
		*r = (struct retry){mono_ms() + PATIENCE_MS, PAUSE_MIN_MS};
	pause_within(r->pause_ms, r->end_ms);
	r->pause_ms *= r->pause_ms < PAUSE_MAX_MS ? 2 : 1;
}

/* A clusterd that has just started does not know the VM yet, or knows it as it was long ago. */
static bool refused_for_good(const struct host_replies *replies, enum hv_rc rc)
{
	if (rc == HV_REFUSED || rc == HV_NOT_FOUND)
		return !replies->response->stale;
	return rc == HV_NOT_PERMITTED || rc == HV_BAD_TOKEN || rc == HV_PROTOCOL;
}

bool retry_after(struct retry *r, const struct host_replies *replies, enum hv_rc rc)
{
	if (rc == HV_OK || refused_for_good(replies, rc) || (r->end_ms && mono_ms() >= r->end_ms))
		return false;
	retry_pause(r);
	return true;
}
