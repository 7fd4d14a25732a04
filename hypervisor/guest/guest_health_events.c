/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/guest/guest_health_priv.h"

#include "base/clock.h"
#include "hypervisor/guest/guest_marks.h"

#include <string.h>

/* ---- facts and events */

static Hv__Cause stopped_by(const struct fact *f)
{
	if (f->observed != HV__OBSERVED__OBSERVED_PAUSED)
		return HV__CAUSE__CAUSE_NONE;
	if (f->cause == HV__CAUSE__CAUSE_CRASHED || f->cause == HV__CAUSE__CAUSE_WATCHDOG ||
	    f->cause == HV__CAUSE__CAUSE_IO_ERROR)
		return f->cause;
	return HV__CAUSE__CAUSE_NONE;
}

static void gone(struct guest *g)
{
	uint64_t now = mono_us();

	if (!g->here)
		return;
	guest_marks_forget(g->uuid);
	g->turn++;
	g->here = g->fired = g->rebooted = g->panicked = false;
	g->observed = HV__OBSERVED__OBSERVED_ABSENT;
	g->stopped_by = HV__CAUSE__CAUSE_NONE;
	g->own_resets = 0;
	beat_begin(&g->beat, g->beat.heartbeat_s, g->beat.idle_s, false, now);
}

static void stop_changes(struct guest *g, Hv__Cause by, uint64_t now)
{
	if (g->stopped_by == by)
		return;
	g->turn++;
	g->stopped_by = by;
	g->stopped_us = now;
	g->back = false;
	memset(&g->disks, 0, sizeof(g->disks));
	if (by == HV__CAUSE__CAUSE_IO_ERROR)
		g->next_us = now;
}

/*
 * A guest that has panicked and runs again without a reset by the cluster was restarted by
 * on_crash.
 */
static void runs(struct guest *g)
{
	if (g->panicked && !g->resetting) {
		g->own_resets++;
		guest_rebooted(g);
	}
	g->panicked = false;
}

static void note_fact(struct guest *g, const struct fact *f, uint64_t now)
{
	if (!g->here && g->watched) /* spreads the asks over the interval */
		g->next_us = now + guest_jitter_us(g->uuid, beat_every_us(&g->beat));
	g->here = true;
	if (f->observed != g->observed)
		guest_begin_again(g);
	g->observed = f->observed;
	stop_changes(g, stopped_by(f), now);
	if (f->observed == HV__OBSERVED__OBSERVED_RUNNING)
		runs(g);
}

static const struct fact *fact_of(const struct facts *fs, const char *uuid, size_t *at)
{
	const struct fact *f;

	while ((f = facts_at(fs, *at)) && strcmp(f->uuid, uuid) < 0)
		(*at)++;
	return f && strcmp(f->uuid, uuid) == 0 ? f : NULL;
}

/* Facts and guests are both sorted by UUID. */
void guest_health_facts(struct guest_health *gs, const struct facts *fs, bool complete)
{
	uint64_t now = mono_us();
	const struct fact *f;
	size_t at = 0;

	for (size_t i = 0; (f = facts_at(fs, i)); i++)
		if (stopped_by(f) != HV__CAUSE__CAUSE_NONE && hv_uuid_valid(f->uuid))
			guest_health_get(gs, f->uuid);
	for (size_t i = 0; i < gs->count; i++) {
		struct guest *g = gs->items[i];

		f = fact_of(fs, g->uuid, &at);
		if (f ? f->observed == HV__OBSERVED__OBSERVED_ABSENT : complete)
			gone(g);
		else if (f && f->observed != HV__OBSERVED__OBSERVED_UNKNOWN)
			note_fact(g, f, now);
		guest_health_tell(g);
	}
	guest_health_drop_idle(gs);
	guest_health_arm(gs);
}

void guest_health_event(struct guest_health *gs, const struct domain_event *ev)
{
	struct guest *g = ev->guest == GUEST_EVENT_WATCHDOG ||
				  ev->guest == GUEST_EVENT_WATCHDOG_RESET ||
				  ev->guest == GUEST_EVENT_PANICKED
			      ? guest_health_get(gs, ev->uuid)
			      : guest_health_find(gs, ev->uuid);

	if (!g)
		return;
	switch (ev->guest) {
	case GUEST_EVENT_NONE:
		return;
	case GUEST_EVENT_AGENT_HERE:
		g->next_us = 0;
		return;
	case GUEST_EVENT_REBOOTED:
		g->reset_seen = true;
		guest_rebooted(g);
		break;
	case GUEST_EVENT_WATCHDOG:
		g->here = g->fired = true;
		guest_marks_set(g->uuid, GUEST_MARK_FIRED, true);
		break;
	case GUEST_EVENT_WATCHDOG_RESET:
		g->here = true;
		g->own_resets++;
		guest_rebooted(g);
		break;
	case GUEST_EVENT_PANICKED:
		g->here = g->panicked = true;
		return;
	}
	guest_health_tell(g);
}

void guest_health_reset_begins(struct guest_health *gs, const char *uuid)
{
	struct guest *g = guest_health_get(gs, uuid);

	g->resetting = true;
	g->reset_seen = false;
}

void guest_health_reset_ended(struct guest_health *gs, const char *uuid, bool done)
{
	struct guest *g = guest_health_find(gs, uuid);

	if (!g)
		return;
	g->resetting = false;
	if (done)
		g->panicked = false;
	if (done && !g->reset_seen) /* the event of the reset was lost */
		guest_rebooted(g);
	guest_health_tell(g);
	guest_health_drop_idle(gs);
}
