/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/steady.h"

#include "base/clock.h"
#include "cli/notice.h"

#include <string.h>
#include <time.h>

#define RETRY_MS 200
#define SLACK_MS 10000 /* more than clusterd was asked to wait */

static void note_away(struct cli *cli, void *data _unused_)
{
	cli_notice(cli, NOTICE_WAITING, "clusterd does not answer; waiting for it to come back");
}

void steady_begin(struct steady *s, void (*on_away)(struct cli *cli, void *data), void *data)
{
	memset(s, 0, sizeof(*s));
	s->on_away = on_away ? on_away : note_away;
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

static void pause_ms(unsigned ms)
{
	const struct timespec t = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};

	nanosleep(&t, NULL);
}

static bool away_for_good(struct steady *s, struct cli *cli, uint64_t now)
{
	if (!s->away_since_ms) {
		s->away_since_ms = now;
		s->on_away(cli, s->data);
	}
	return now - s->away_since_ms >= s->away_limit_ms;
}

/* Each change of the membership makes answers stale for a moment, which is not worth a note. */
static bool stale_for_good(struct steady *s, struct cli *cli, uint64_t now)
{
	remember(s, HV_NO_QUORUM, "this host has lost touch with the cluster");
	if (!s->stale_since_ms)
		s->stale_since_ms = now;
	if (!s->away_since_ms && now - s->stale_since_ms >= SLACK_MS)
		cli_notice(cli, NOTICE_WAITING, "%s; waiting for it to come back", s->why);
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
		now = mono_ms();
		if (s->deadline_ms && now >= s->deadline_ms)
			return STEADY_LATE;
		if (result == CLIENT_ANSWERED)
			remember(s, (enum hv_rc)response->rc,
				 *response->text ? response->text : hv_rc_text(response->rc));
		else if (passing(result))
			remember(s, HV_NO_DAEMON, hv_rc_text(HV_NO_DAEMON));
		else
			remember(s, HV_PROTOCOL, "clusterd's answer is not understood");
		if (s->rc == HV_PROTOCOL || (stale ? stale_for_good : away_for_good)(s, cli, now))
			return STEADY_AWAY;
		pause_ms(RETRY_MS);
	}
}

enum hv_rc steady_look(struct cli *cli, Hv__ControlRequest *request, int expected, const char *what,
		       uint64_t deadline_ms, Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_(steady_end) struct steady s;
	enum steady_result result;
	enum hv_rc rc;

	steady_begin(&s, NULL, NULL);
	s.deadline_ms = deadline_ms;
	result = steady_ask(&s, cli, request, 0, &response);
	if (result != STEADY_ANSWERED)
		return cli_fail(cli, result == STEADY_LATE ? HV_TIMEOUT : s.rc, "hvcluster status",
				"%s cannot be followed any more: %s", what,
				s.why ? s.why : hv_rc_text(HV_TIMEOUT));
	rc = cli_check_answer(cli, CLIENT_ANSWERED, response, expected);
	if (rc == HV_OK)
		*ret = steal_ptr(response);
	return rc;
}
