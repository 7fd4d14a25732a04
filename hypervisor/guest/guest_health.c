/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/guest/guest_health_priv.h"

#include "base/clock.h"
#include "base/sorted.h"
#include "hypervisor/guest/guest_marks.h"

#include <stdio.h>
#include <string.h>

/* ---- the table */

static size_t place(const struct guest_health *gs, const char *uuid)
{
	return LOWER_BOUND(i, gs->count, strcmp(gs->items[i]->uuid, uuid) < 0);
}

struct guest *guest_health_find(const struct guest_health *gs, const char *uuid)
{
	size_t i = place(gs, uuid);

	return i < gs->count && strcmp(gs->items[i]->uuid, uuid) == 0 ? gs->items[i] : NULL;
}

struct guest *guest_health_get(struct guest_health *gs, const char *uuid)
{
	struct guest *g = guest_health_find(gs, uuid);
	size_t i = place(gs, uuid);

	if (g)
		return g;
	if (gs->count == gs->cap) {
		gs->cap = gs->cap ? 2 * gs->cap : 16;
		gs->items = hv_xrealloc(gs->items, gs->cap, sizeof(struct guest *));
	}
	memmove(gs->items + i + 1, gs->items + i, (gs->count - i) * sizeof(struct guest *));
	gs->count++;
	g = gs->items[i] = hv_xcalloc(1, sizeof(*g));
	g->gs = gs;
	snprintf(g->uuid, sizeof(g->uuid), "%s", uuid);
	hv__guest_seen__init(&g->said);
	g->said.text = g->said_text;
	return g;
}

/* Is there nothing to remember of the guest? */
static bool is_idle(const struct guest *g)
{
	return !g->watched && !g->looking && !g->fired && !g->rebooted && !g->panicked &&
	       !g->resetting && !g->own_resets && g->stopped_by == HV__CAUSE__CAUSE_NONE;
}

void guest_health_drop_idle(struct guest_health *gs)
{
	size_t kept = 0;

	for (size_t i = 0; i < gs->count; i++) {
		if (is_idle(gs->items[i]))
			free(gs->items[i]);
		else
			gs->items[kept++] = gs->items[i];
	}
	gs->count = kept;
}

/* ---- reporting */

/* A guest that its disks have stopped is reported as soon as the fault is known. */
static Hv__GuestTrouble trouble_of(const struct guest *g)
{
	if (g->stopped_by == HV__CAUSE__CAUSE_CRASHED)
		return HV__GUEST_TROUBLE__TROUBLE_PANICKED;
	if (g->stopped_by == HV__CAUSE__CAUSE_WATCHDOG || g->fired)
		return HV__GUEST_TROUBLE__TROUBLE_WATCHDOG;
	if (g->stopped_by != HV__CAUSE__CAUSE_IO_ERROR || !g->disks.known)
		return HV__GUEST_TROUBLE__TROUBLE_NONE;
	return g->disks.no_space ? HV__GUEST_TROUBLE__TROUBLE_NO_SPACE
				 : HV__GUEST_TROUBLE__TROUBLE_IO_ERROR;
}

static const char *text_of(const struct guest *g)
{
	switch (trouble_of(g)) {
	case HV__GUEST_TROUBLE__TROUBLE_PANICKED:
		return "its kernel has panicked";
	case HV__GUEST_TROUBLE__TROUBLE_WATCHDOG:
		return g->fired ? "its watchdog was not fed"
				: "its watchdog was not fed and paused it";
	case HV__GUEST_TROUBLE__TROUBLE_NO_SPACE:
	case HV__GUEST_TROUBLE__TROUBLE_IO_ERROR:
		return g->disks.text;
	case HV__GUEST_TROUBLE__TROUBLE_NONE:
	case _HV__GUEST_TROUBLE_IS_INT_SIZE:
		break;
	}
	return "";
}

void guest_health_tell(struct guest *g)
{
	Hv__GuestSeen now = HV__GUEST_SEEN__INIT;
	bool same;

	now.heartbeat =
	    g->watched && g->here ? g->beat.state : HV__GUEST_HEARTBEAT__HEARTBEAT_UNKNOWN;
	now.idle = now.heartbeat == HV__GUEST_HEARTBEAT__HEARTBEAT_LOST && g->beat.idle;
	now.trouble = trouble_of(g);
	now.storage_back = (now.trouble == HV__GUEST_TROUBLE__TROUBLE_NO_SPACE ||
			    now.trouble == HV__GUEST_TROUBLE__TROUBLE_IO_ERROR) &&
			   g->back;
	now.own_resets = g->own_resets;
	same = now.heartbeat == g->said.heartbeat && now.idle == g->said.idle &&
	       now.trouble == g->said.trouble && now.storage_back == g->said.storage_back &&
	       now.own_resets == g->said.own_resets && strcmp(text_of(g), g->said_text) == 0;
	if (same)
		return;
	snprintf(g->said_text, sizeof(g->said_text), "%s", text_of(g));
	now.uuid = g->uuid;
	now.text = g->said_text;
	g->said = now;
	g->gs->hooks.tell(&g->said, g->gs->hooks.user);
}

void guest_health_tell_all(struct guest_health *gs)
{
	for (size_t i = 0; i < gs->count; i++) {
		const struct guest *g = gs->items[i];

		if (g->said.heartbeat != HV__GUEST_HEARTBEAT__HEARTBEAT_UNKNOWN ||
		    g->said.trouble != HV__GUEST_TROUBLE__TROUBLE_NONE || g->said.own_resets)
			gs->hooks.tell(&g->said, gs->hooks.user);
	}
}

/* ---- what clusterd wants */

static void watch(struct guest *g, const Hv__HvGuest *w, uint64_t now)
{
	if (w->awaited && !g->awaited)
		g->next_us = now;
	g->awaited = w->awaited;
	if (g->watched) {
		beat_want(&g->beat, w->heartbeat_s, w->idle_s);
		return;
	}
	g->watched = true;
	g->turn++;
	beat_begin(&g->beat, w->heartbeat_s, w->idle_s, w->answered && !g->rebooted, now);
	g->next_us = now + guest_jitter_us(g->uuid, guest_every_us(g));
}

static bool is_wanted(const Hv__HvGuests *wanted, const char *uuid)
{
	size_t low = 0, high = wanted->n_guests;

	while (low < high) {
		size_t mid = low + (high - low) / 2;
		int c = strcmp(wanted->guests[mid]->uuid, uuid);

		if (c == 0)
			return true;
		if (c < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return false;
}

void guest_health_want(struct guest_health *gs, const Hv__HvGuests *wanted)
{
	uint64_t now = mono_us();

	for (size_t i = 0; i < gs->count; i++)
		if (gs->items[i]->watched && !is_wanted(wanted, gs->items[i]->uuid)) {
			gs->items[i]->watched = false;
			gs->items[i]->turn++;
			guest_health_tell(gs->items[i]);
		}
	for (size_t i = 0; i < wanted->n_guests && i < HV_MAX_VMS; i++) {
		const Hv__HvGuest *w = wanted->guests[i];

		if (hv_uuid_valid(w->uuid) && w->heartbeat_s > 0)
			watch(guest_health_get(gs, w->uuid), w, now);
	}
	guest_health_drop_idle(gs);
	guest_health_tell_all(gs);
	guest_health_arm(gs);
}

/* ---- life */

static void remember(const char *uuid, enum guest_mark mark, void *user)
{
	struct guest *g = guest_health_get(user, uuid);

	g->here = true; /* the first inventory corrects this */
	g->fired |= mark == GUEST_MARK_FIRED;
	g->rebooted |= mark == GUEST_MARK_REBOOTED;
}

struct guest_health *guest_health_new(qb_loop_t *loop, struct mailbox *mailbox, const char *probe,
				      const struct guest_health_hooks *hooks)
{
	struct guest_health *gs = hv_xcalloc(1, sizeof(*gs));

	gs->loop = loop;
	gs->pool = pool_new(mailbox, GUEST_HEALTH_WORKERS);
	gs->probe = hv_xstrdup(probe);
	gs->hooks = *hooks;
	guest_marks_each(remember, gs);
	return gs;
}

void guest_health_free(struct guest_health *gs)
{
	if (!gs)
		return;
	if (gs->timer)
		qb_loop_timer_del(gs->loop, gs->timer);
	for (size_t i = 0; i < gs->count; i++)
		free(gs->items[i]);
	pool_free(gs->pool);
	free(gs->items);
	free(gs->probe);
	free(gs);
}

void guest_health_use(struct guest_health *gs, struct conn *conn)
{
	gs->conn = conn;
}
