/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects the forecast of protection and its alarm with the driver. */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"

static void wake(void *user)
{
	driver_wake(((struct clusterd *)user)->driver);
}

static uint64_t propose(void *user, const Hv__Event *ev)
{
	return driver_propose(((struct clusterd *)user)->driver, ev, RL_COMMAND, 0);
}

void clusterd_protection_start(struct clusterd *d)
{
	d->protection = protection_keeper_new(control_forecaster(d->control), wake, d);
}

bool clusterd_protection_ask(void *user, struct view *v, uint64_t *ticket)
{
	return protection_keeper_ask(((struct clusterd *)user)->protection, v, ticket);
}

/* The alarm judges every VM, so it does not look after each entry. */
static uint64_t look_at_alarm(struct clusterd *d, uint64_t now_us)
{
	struct protection_alarm *alarm = &d->protection_alarm;
	const char *why;
	enum hv_rc rc;
	struct view v;

	if (now_us < alarm->next_us)
		return alarm->next_us;
	alarm->next_us = now_us + PROTECTION_ALARM_LOOK_US;
	if (!clusterd_view(d, &v, &rc, &why))
		return 0;
	protection_keeper_show(d->protection, &v);
	return protection_alarm_look(alarm, &v, protection_keeper_runs(d->protection), now_us,
				     propose, d)
		   ? alarm->next_us
		   : 0;
}

uint64_t clusterd_protection_look(struct clusterd *d)
{
	uint64_t now_us = mono_us(), keeper_us, alarm_us;

	if (!driver_current(d->driver)) {
		d->protection_alarm.since_us = 0;
		return 0;
	}
	keeper_us = protection_keeper_look(d->protection, driver_cluster(d->driver), now_us);
	alarm_us = look_at_alarm(d, now_us);
	return keeper_us && (!alarm_us || keeper_us < alarm_us) ? keeper_us : alarm_us;
}
