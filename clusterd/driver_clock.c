/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the cluster when this host's wall clock was set (resource/controller/calendar.h). */
#include "clusterd/driver_priv.h"

#include "base/clock.h"
#include "resource/controller/calendar.h"

#define PAUSE_US (3 * HV_US_PER_S) /* a clock that keeps jumping must not fill the log */

void driver_tell_clock(struct driver *d)
{
	Hv__Tick tick = HV__TICK__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	if (mono_us() < d->clock_quiet_us || driver_pending(d, d->clock_mark) ||
	    !calendar_misses_step(d->cluster, d->self, driver_now_us(d), wall_ms()))
		return;
	ev.body_case = HV__EVENT__BODY_TICK;
	ev.tick = &tick;
	d->clock_mark = driver_propose(d, &ev, RL_COMMAND, 0);
	if (!d->clock_mark)
		return;
	d->clock_quiet_us = mono_us() + PAUSE_US;
	d->unsettled = true;
}
