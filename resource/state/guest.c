/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/guest.h"

#include "base/base.h"

void guest_init(struct guest *g)
{
	*g = (struct guest){.heartbeat_idle_s = GUEST_IDLE_S,
			    .heartbeat_uptime_s = GUEST_UPTIME_S,
			    .reset_limit = GUEST_RESET_LIMIT,
			    .reset_window_s = GUEST_WINDOW_S};
}

void guest_done(struct guest *g)
{
	free(g->text);
	free(g->evidence);
	*g = (struct guest){0};
}

bool guest_has_no_facts(const struct guest *g)
{
	return g->heartbeat == HV__GUEST_HEARTBEAT__HEARTBEAT_UNKNOWN && !g->idle &&
	       g->trouble == HV__GUEST_TROUBLE__TROUBLE_NONE && !g->storage_back && !g->text;
}

static bool nothing_set(const struct guest *g)
{
	return !g->heartbeat_s && g->heartbeat_idle_s == GUEST_IDLE_S &&
	       g->heartbeat_uptime_s == GUEST_UPTIME_S && g->reset_limit == GUEST_RESET_LIMIT &&
	       g->reset_window_s == GUEST_WINDOW_S && !g->panic_reset && !g->watchdog_reset &&
	       !g->io_resume;
}

static bool nothing_done(const struct guest *g)
{
	return !g->own_resets && !g->answered && !g->asked && !g->held && !g->n_resets &&
	       !g->reset_us && !g->again_us && !g->storage_us && !g->resumed_us && !g->resumes &&
	       !g->reset_wall_ms && !g->evidence_node && !g->evidence;
}

bool guest_is_plain(const struct guest *g)
{
	return nothing_set(g) && guest_has_no_facts(g) && nothing_done(g);
}

const char *guest_heartbeat_word(Hv__GuestHeartbeat h)
{
	switch (h) {
	case HV__GUEST_HEARTBEAT__HEARTBEAT_UNKNOWN:
		return "unknown";
	case HV__GUEST_HEARTBEAT__HEARTBEAT_NEVER:
		return "never";
	case HV__GUEST_HEARTBEAT__HEARTBEAT_OK:
		return "ok";
	case HV__GUEST_HEARTBEAT__HEARTBEAT_LOST:
		return "lost";
	case _HV__GUEST_HEARTBEAT_IS_INT_SIZE:
		break;
	}
	return "?";
}

const char *guest_trouble_word(Hv__GuestTrouble t)
{
	switch (t) {
	case HV__GUEST_TROUBLE__TROUBLE_NONE:
		return "none";
	case HV__GUEST_TROUBLE__TROUBLE_PANICKED:
		return "panicked";
	case HV__GUEST_TROUBLE__TROUBLE_WATCHDOG:
		return "watchdog";
	case HV__GUEST_TROUBLE__TROUBLE_NO_SPACE:
		return "no-space";
	case HV__GUEST_TROUBLE__TROUBLE_IO_ERROR:
		return "io-error";
	case _HV__GUEST_TROUBLE_IS_INT_SIZE:
		break;
	}
	return "?";
}
