/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/guest/guest_health_priv.h"

#include "base/clock.h"
#include "hypervisor/guest/guest_marks.h"

#include <stdatomic.h>
#include <string.h>

/* ---- looks */

void guest_begin_again(struct guest *g)
{
	g->turn++;
	beat_break(&g->beat, mono_us());
}

void guest_rebooted(struct guest *g)
{
	g->here = true;
	g->turn++;
	g->next_us = 0;
	beat_reboot(&g->beat, mono_us());
	if (g->fired)
		guest_marks_set(g->uuid, GUEST_MARK_FIRED, false);
	g->fired = false;
	if (!g->rebooted)
		guest_marks_set(g->uuid, GUEST_MARK_REBOOTED, true);
	g->rebooted = true;
}

static void answers(struct guest *g)
{
	if (g->rebooted)
		guest_marks_set(g->uuid, GUEST_MARK_REBOOTED, false);
	g->rebooted = false;
}

/* Runs on a worker. The main loop does not change what it reads meanwhile. */
static void look_run(struct pool_task *task)
{
	struct guest *g = (struct guest *)task;
	_cleanup_lease_ struct conn_lease lease = {0};

	atomic_store(&g->began_us, mono_us());
	conn_lease(g->gs->conn, &lease);
	if (g->look == LOOK_DISKS)
		guest_query_disks(lease.v, g->uuid, g->gs->probe, &g->seen);
	else
		guest_query_agent(lease.v, g->uuid, &g->heard);
}

static void asked(struct guest *g, uint64_t now)
{
	bool known = g->heard.answer != BEAT_NOBODY_KNOWS;

	if (known && !g->given_up && g->look_turn == g->turn) {
		beat_heard(&g->beat, g->heard.answer, g->heard.io_known, g->heard.io, now);
		if (g->heard.answer == BEAT_ANSWERED)
			answers(g);
	} else if (!known && !g->given_up) {
		guest_begin_again(g);
	}
	g->next_us = now + guest_every_us(g);
}

/*
 * The storage counts as back only from the second look on, so that a guest that stops again at once
 * is not resumed over and over.
 */
static void disks_seen(struct guest *g, uint64_t now)
{
	uint64_t for_us = now - g->stopped_us;

	g->next_us = now + GUEST_HEALTH_DISKS_EVERY_MS * HV_US_PER_MS;
	if (!g->seen.known || g->look_turn != g->turn || g->stopped_by != HV__CAUSE__CAUSE_IO_ERROR)
		return;
	g->disks = g->seen;
	if (for_us < GUEST_HEALTH_DISKS_EVERY_MS * HV_US_PER_MS)
		g->back = false;
	else
		g->back = g->seen.back &&
			  (g->seen.told || for_us >= GUEST_HEALTH_DISKS_BLIND_MS * HV_US_PER_MS);
}

static void look_done(struct pool_task *task)
{
	struct guest *g = (struct guest *)task;
	uint64_t now = mono_us();

	g->looking = false;
	if (g->look == LOOK_DISKS)
		disks_seen(g, now);
	else
		asked(g, now);
	guest_health_tell(g);
	guest_health_drop_idle(g->gs);
}

static void look_begin(struct guest *g, enum look look)
{
	g->looking = true;
	g->given_up = false;
	g->look = look;
	g->look_turn = g->turn;
	atomic_store(&g->began_us, 0);
	memset(&g->heard, 0, sizeof(g->heard));
	g->heard.answer = BEAT_NOBODY_KNOWS;
	memset(&g->seen, 0, sizeof(g->seen));
	g->task.run = look_run;
	g->task.done = look_done;
	pool_submit(g->gs->pool, &g->task);
}

/* A call that does not return proves nothing about the guest: its state is unknown. */
static void give_up_late(struct guest *g, uint64_t now)
{
	uint64_t began = atomic_load(&g->began_us);

	if (g->given_up || !began || now < began ||
	    now - began < GUEST_HEALTH_GIVE_UP_MS * HV_US_PER_MS)
		return;
	g->given_up = true;
	guest_begin_again(g);
	/* The task has begun: `done` is called if it ever returns. */
	pool_give_up(g->gs->pool, &g->task);
	guest_health_tell(g);
}

/* ---- time */

uint64_t guest_every_us(const struct guest *g)
{
	return g->awaited ? HV_US_PER_S : beat_every_us(&g->beat);
}

/* The moment of its interval at which a guest is asked, so that not all are asked at once. */
uint64_t guest_jitter_us(const char *uuid, uint64_t every_us)
{
	uint64_t h = 1469598103934665603ULL;

	for (; *uuid; uuid++)
		h = (h ^ (unsigned char)*uuid) * 1099511628211ULL;
	return (h >> 16) % every_us;
}

/*
 * A RESET job asks the agent itself. libvirt lets two asks wait for each other, so both would take
 * longer than GUEST_ASK_MOST_US, each time, and a hung guest would never be reset.
 */
bool guest_is_asked(const struct guest *g)
{
	return g->watched && g->observed == HV__OBSERVED__OBSERVED_RUNNING && !g->resetting;
}

static void look_if_due(struct guest *g, uint64_t now)
{
	if (g->looking)
		give_up_late(g, now);
	else if (!g->here || now < g->next_us)
		return;
	else if (g->stopped_by == HV__CAUSE__CAUSE_IO_ERROR)
		look_begin(g, LOOK_DISKS);
	else if (guest_is_asked(g))
		look_begin(g, LOOK_ASK);
}

static void on_tick(void *data)
{
	struct guest_health *gs = data;
	uint64_t now = mono_us();
	bool late = now > gs->tick_due_us + GUEST_HEALTH_LATE_MS * HV_US_PER_MS;

	gs->timer = 0;
	for (size_t i = 0; i < gs->count; i++) {
		struct guest *g = gs->items[i];

		if (late) {
			guest_begin_again(g);
			guest_health_tell(g);
		}
		look_if_due(g, now);
	}
	guest_health_arm(gs);
}

static bool has_work(const struct guest_health *gs)
{
	for (size_t i = 0; i < gs->count; i++) {
		const struct guest *g = gs->items[i];

		if (g->looking || g->watched || g->stopped_by == HV__CAUSE__CAUSE_IO_ERROR)
			return true;
	}
	return false;
}

void guest_health_arm(struct guest_health *gs)
{
	if (gs->timer || !has_work(gs))
		return;
	gs->tick_due_us = mono_us() + GUEST_HEALTH_TICK_MS * HV_US_PER_MS;
	qb_loop_timer_add(gs->loop, QB_LOOP_LOW, GUEST_HEALTH_TICK_MS * 1000000ULL, gs, on_tick,
			  &gs->timer);
}
