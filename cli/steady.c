/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/steady.h"

#include "base/clock.h"
#include "cli/pause.h"

#include <string.h>

#define RETRY_MS 200
#define SLACK_MS 10000 /* more than clusterd was asked to wait */

void steady_begin(struct steady *s, void (*on_away)(const char *why, void *data), void *data)
{
	memset(s, 0, sizeof(*s));
	s->on_away = on_away;
	s->data = data;
	s->away_limit_ms = STEADY_AWAY_MS;
}

void steady_end(struct steady *s)
{
	free(s->why);
	s->why = NULL;
}

/*
 * Answers that mean "not yet": clusterd has just come back, or the cluster has just lost a member.
 */
static bool not_ready(const Hv__ControlResponse *response)
{
	return response->rc == HV_NO_QUORUM || response->rc == HV_TRY_AGAIN ||
	       response->rc == HV_COROSYNC_DOWN ||
	       (response->rc == HV_NOT_FOUND && response->stale);
}

/* Does the failure go away by itself? */
static bool passing(enum client_result result)
{
	return result == CLIENT_LOST || result == CLIENT_NO_DAEMON || result == CLIENT_HUNG ||
	       result == CLIENT_SILENT || result == CLIENT_TROUBLE || result == CLIENT_FULL;
}

static void remember(struct steady *s, enum hv_rc rc, const char *why)
{
	free(s->why);
	s->rc = rc;
	s->why = hv_xstrdup(why);
}

static bool away_for_good(struct steady *s, uint64_t now)
{
	if (!s->away_since_ms) {
		s->away_since_ms = now;
		s->on_away("clusterd does not answer", s->data);
	}
	return now - s->away_since_ms >= s->away_limit_ms;
}

/* Each change of the membership makes answers stale for a moment, which is not worth a note. */
static bool stale_for_good(struct steady *s, uint64_t now)
{
	if (!s->stale_since_ms)
		s->stale_since_ms = now;
	if (!s->away_since_ms && now - s->stale_since_ms >= SLACK_MS)
		s->on_away(s->why, s->data);
	if (s->away_since_ms || now - s->stale_since_ms >= SLACK_MS)
		s->away_since_ms = now;
	return now - s->stale_since_ms >= STEADY_STALE_MS;
}

enum steady_result steady_ask(struct steady *s, struct cli *cli, Hv__ControlRequest *request,
			      unsigned wait_ms, Hv__ControlResponse **ret)
{
	request->version = HV_IPC_VERSION;
	for (;;) {
		_cleanup_response_ Hv__ControlResponse *response = NULL;
		enum client_result result;
		uint64_t now;
		bool stale;

		result = client_ask(&cli->client, cli->service, request, (int)wait_ms + SLACK_MS,
				    &response);
		stale = result == CLIENT_ANSWERED && response->stale && !s->takes_stale;
		if (result == CLIENT_ANSWERED && !stale && !not_ready(response)) {
			s->away_since_ms = s->stale_since_ms = 0;
			*ret = steal_ptr(response);
			return STEADY_ANSWERED;
		}
		if (stale && response->rc != HV_PROTOCOL)
			remember(s, HV_NO_QUORUM, "this host has lost touch with the cluster");
		else if (result == CLIENT_ANSWERED)
			remember(s, (enum hv_rc)response->rc,
				 *response->text ? response->text : hv_rc_text(response->rc));
		else if (passing(result))
			remember(s, HV_NO_DAEMON, hv_rc_text(HV_NO_DAEMON));
		else
			remember(s, HV_PROTOCOL, "clusterd's answer is not understood");
		now = mono_ms();
		if (s->deadline_ms && now >= s->deadline_ms)
			return STEADY_LATE;
		if (s->rc == HV_PROTOCOL || (stale ? stale_for_good : away_for_good)(s, now))
			return STEADY_AWAY;
		pause_within(RETRY_MS, s->deadline_ms);
	}
}
