/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Dry runs. A client sends its commands one by one, each admitted as the real one would be. The last
 * begins a trial of all (resource/forecast/trial.h), in a lane of its own, which nothing else waits for.
 */
#include "clusterd/effects/shown.h"
#include "clusterd/effects/trial_nics.h"
#include "clusterd/grants/granted.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/underlay.h"
#include "proto/effect_list.h"
#include "proto/message.h"
#include "proto/network_name.h"
#include "resource/forecast/trial.h"
#include "resource/state/rights.h"

#define TRY_LIMIT_MS 45000 /* the client waits a minute */
#define TRIES_OF_CALLER 8
#define TRIES_OF_ADMIN 32
#define HELD_BYTES_MAX (16 << 20)
#define HELD_BYTES_OF_OTHERS (1 << 20)
#define WARNINGS_MAX 20
#define UNKNOWN "it is not known what the command would do"

struct dry_run {
	struct dry_run *next;
	struct control *ctl;
	uint64_t client;
	char *actor;
	Hv__ForecastTrial *question;
	size_t bytes;
	uint32_t unknown_topics;
	struct forecast_job *job;
};

void control_try_drop(struct control *ctl, uint64_t client)
{
	struct dry_run *d = CLIENT_TAKE(ctl->dry_runs, client);

	if (!d)
		return;
	forecast_cancel(d->job);
	message_freep(&d->question);
	free(d->actor);
	free(d);
}

void control_try_drop_all(struct control *ctl)
{
	while (ctl->dry_runs)
		control_try_drop(ctl, ctl->dry_runs->client);
}

static void respond(struct control *ctl, uint64_t client, const struct view *v,
		    Hv__TryResponse *answer)
{
	Hv__ControlResponse *r = control_response_new();

	r->body_case = HV__CONTROL_RESPONSE__BODY_TRY_COMMAND;
	r->try_command = answer;
	control_respond(ctl, client, v, HV_OK, r);
}

static void on_tried(void *user, Hv__ForecastAnswer *a, const char *failure)
{
	struct control *ctl = ((struct dry_run *)user)->ctl;
	uint64_t client = ((struct dry_run *)user)->client;
	_cleanup_free_ char *why = failure ? hv_xasprintf(UNKNOWN ", because %s", failure) : NULL;
	_cleanup_rights_ struct rights rights = {0};
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	struct view v;

	((struct dry_run *)user)->job = NULL;
	if (!failure)
		effects_not_computed(a->trial->effects, ((struct dry_run *)user)->unknown_topics);
	control_try_drop(ctl, client);
	if (!control_view(ctl, client, &v))
		return;
	if (failure) {
		control_refuse(ctl, client, &v, HV_UNCERTAIN, FORECAST_FAILED_HINT, why);
		return;
	}
	control_token_rights(ctl, client, &v, &rights);
	if (effects_refuse(&v, a->trial->effects, &plan))
		trial_add_obstacle(a->trial, HV_REFUSED, plan.text, plan.hint, plan.wording);
	effects_keep_visible(&v, a->trial->effects);
	effects_word(a->trial->effects);
	while (a->trial->n_warnings > WARNINGS_MAX)
		free(a->trial->warnings[--a->trial->n_warnings]);
	respond(ctl, client, &v, steal_ptr(a->trial));
}

/* The real command finds this in the new network's entry, which a dry run does not have. */
static bool shares_only_link(const struct view *v, const Hv__Command *cmd)
{
	return cmd->body_case == HV__COMMAND__BODY_NETWORK_ADD && cmd->network_add->is_private &&
	       underlay_is_only_link(v->c, v->list);
}

/* A command that is alone is prepared here, so that the forecast needs no domain XML. */
static Hv__TrialCommand *checked(struct control *ctl, const struct view *v, Hv__TryRequest *req)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	_cleanup_message_ Hv__TryResponse *refusals = MESSAGE_NEW(try_response);
	Hv__TrialCommand *item = MESSAGE_NEW(trial_command);
	enum hv_rc rc = control_survive_votes(v, req->command, &plan);

	item->command = steal_ptr(req->command);
	item->in_turn = req->in_turn;
	item->prepared = !req->earlier && !req->more;
	control_sign(ctl, v, item->command);
	if (!item->prepared)
		granted_drop_false_seal(item->command);
	if (rc == HV_OK && item->prepared)
		rc = control_check(v, item->command, &plan);
	else if (rc == HV_OK)
		rc = control_check_on_host(v, item->command, &plan);
	if (rc != HV_OK) {
		trial_add_obstacle(refusals, rc, plan.text, plan.hint, plan.wording);
		item->refusal = refusals->obstacles[--refusals->n_obstacles];
	} else if (plan.warning) {
		message_set(&item->warning, plan.warning);
	} else if (shares_only_link(v, item->command)) {
		message_set(&item->warning, NETWORK_SHARED_LINK);
	}
	return item;
}

static bool has_too_many(const struct control *ctl, const struct view *v)
{
	size_t count = 0;

	for (const struct dry_run *d = ctl->dry_runs; d; d = d->next)
		count += strcmp(d->actor, v->actor) == 0;
	return count >= (v->role == ADMIN ? TRIES_OF_ADMIN : TRIES_OF_CALLER);
}

static void refuse_busy(struct control *ctl, uint64_t client, const struct view *v)
{
	control_refuse(ctl, client, v, HV_TRY_AGAIN, SAME_COMMAND " again in a moment",
		       UNKNOWN ", because too many dry runs are waiting on this host");
}

/* NULL: the client was refused. */
static struct dry_run *find_or_begin(struct control *ctl, uint64_t client, const struct view *v,
				     const Hv__TryRequest *req)
{
	struct dry_run *d;

	if (!req->earlier)
		control_try_drop(ctl, client);
	d = CLIENT_FIND(ctl->dry_runs, client);
	if (!req->command || req->earlier != (d ? d->question->n_commands : 0) || (d && d->job)) {
		control_refuse(ctl, client, v, HV_UNCERTAIN, SAME_COMMAND " again",
			       UNKNOWN ", because a part of it has not arrived");
		return NULL;
	}
	if (d)
		return d;
	if (has_too_many(ctl, v)) {
		refuse_busy(ctl, client, v);
		return NULL;
	}
	d = hv_xcalloc(1, sizeof(*d));
	*d = (struct dry_run){.next = ctl->dry_runs,
			      .ctl = ctl,
			      .client = client,
			      .actor = hv_xstrdup(v->actor),
			      .question = MESSAGE_NEW(forecast_trial)};
	ctl->dry_runs = d;
	return d;
}

static bool begin_trial(struct dry_run *d, const struct view *v, Hv__TryRequest *req)
{
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	const struct forecast_order order = {.lane = FORECAST_DRY_RUN,
					     .question = &q,
					     .done = on_tried,
					     .user = d,
					     .with_xml = req->earlier != 0};

	d->question->proposer = v->self;
	d->question->now_us = v->now_us;
	d->question->topics = ~d->unknown_topics;
	d->question->with_survive = true;
	d->question->obstacles = steal_ptr(req->obstacles);
	d->question->findings = steal_ptr(req->findings);
	trial_nics_add(v->c, NULL, d->question);
	q.limit_ms = TRY_LIMIT_MS;
	q.body_case = HV__FORECAST_QUESTION__BODY_TRIAL;
	q.trial = d->question;
	d->job = forecaster_start(control_forecaster(d->ctl), v->c, &order);
	return d->job;
}

void control_try(struct control *ctl, uint64_t client, const struct view *v,
		 Hv__ControlRequest *request)
{
	Hv__TryRequest *req = request->try_command;
	struct dry_run *d;

	if (!v->current && !req->as_view) {
		_cleanup_free_ char *why =
		    hv_xasprintf(UNKNOWN ": %s",
				 v->local_reason ? v->local_reason
						 : "this host is not part of the active cluster");

		control_refuse(ctl, client, v, HV_NO_QUORUM, "hvcluster status", why);
		return;
	}
	d = find_or_begin(ctl, client, v, req);
	if (!d)
		return;
	d->bytes += hv__try_request__get_packed_size(req);
	if (d->bytes > (v->role == ADMIN ? HELD_BYTES_MAX : HELD_BYTES_OF_OTHERS)) {
		control_try_drop(ctl, client);
		control_refuse(ctl, client, v, HV_UNCERTAIN,
			       SAME_COMMAND " for fewer VMs at a time",
			       UNKNOWN ", because it has too many steps");
		return;
	}
	d->unknown_topics |= control_unknown_topics(v, req->command);
	MESSAGE_APPEND(d->question, commands, checked(ctl, v, req));
	if (req->more) {
		respond(ctl, client, v, MESSAGE_NEW(try_response));
	} else if (!begin_trial(d, v, req)) {
		control_try_drop(ctl, client);
		refuse_busy(ctl, client, v);
	}
}
