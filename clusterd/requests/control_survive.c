/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Commands that the setting `survive` concerns: judged by a forecast, then proposed. They take turns
 * until the brain has answered, because each outdates the judgement of the next. One that a command
 * of another host has outdated is judged again (resource/controller/admission.h).
 */
#include "base/clock.h"
#include "clusterd/requests/command.h"
#include "clusterd/requests/control_priv.h"
#include "clusterd/views/view_zone.h"
#include "proto/message.h"
#include "resource/controller/admission.h"
#include "resource/state/zone.h"

/* With CONTROL_COMMAND_MS this stays below the minute for which the CLI waits. */
#define TURN_MAX_US (40 * HV_US_PER_S)
#define OVERRUN_MS 5000 /* for the forecast to notice its deadline */

struct turn {
	struct turn *next;
	uint64_t client, deadline_us;
	char *actor;
	ProtobufCBinaryData command; /* as the client sent it: preparing changes a command */
	struct forecast_job *job;
	uint64_t judged_at; /* 0: it waits for its turn */
};

static void turn_remove(struct turn **link)
{
	struct turn *t = *link;

	*link = t->next;
	forecast_cancel(t->job);
	free(t->actor);
	free(t->command.data);
	free(t);
}

/* False: the client was refused. */
static bool view_for(struct control *ctl, const struct turn *t, struct view *ret)
{
	if (!control_view(ctl, t->client, ret))
		return false;
	ret->actor = t->actor;
	if (!ret->current)
		control_refuse_not_current(ctl, t->client, ret);
	return ret->current;
}

static void refuse_late(struct control *ctl, uint64_t client, const struct view *v)
{
	control_refuse(ctl, client, v, HV_TRY_AGAIN, SAME_COMMAND " again, with fewer at a time",
		       "the command could not be checked by admission control ('survive') in time; "
		       "nothing was changed");
}

static void refuse_unchecked(struct control *ctl, uint64_t client, const struct view *v,
			     const char *failure)
{
	_cleanup_free_ char *why = hv_xasprintf("the command could not be checked by admission "
						"control ('survive'), and nothing was changed: %s",
						failure);
	_cleanup_free_ char *hint =
	    hv_xasprintf(FORECAST_FAILED_HINT
			 "; to go on without the check: " CMD("hvcluster settings set %ssurvive=0"),
			 v->c->tuning.survive_zone ? "survive_zone=off " : "");

	control_refuse(ctl, client, v, HV_INTERNAL, hint, why);
}

static void next_turn(struct control *ctl);

static void on_judged(void *user, Hv__ForecastAnswer *verdict, const char *failure)
{
	struct control *ctl = user;
	struct turn *t = ctl->turns;
	_cleanup_message_ Hv__Command *cmd = message_unpack(&hv__command__descriptor, t->command);
	uint64_t client = t->client;
	bool proposed = false;
	struct view v;

	t->job = NULL;
	cmd->judged_at = t->judged_at;
	if (!view_for(ctl, t, &v))
		;
	else if (failure)
		refuse_unchecked(ctl, client, &v, failure);
	else if (verdict->rc == HV_CANCELLED)
		refuse_late(ctl, client, &v);
	else if (verdict->rc != HV_OK)
		control_refuse(ctl, client, &v, verdict->rc, *verdict->hint ? verdict->hint : NULL,
			       verdict->text);
	else
		proposed =
		    control_propose(ctl, client, &v, cmd, *verdict->text ? verdict->text : NULL);
	if (!proposed)
		control_survive_drop(ctl, client);
	control_arm_timer(ctl);
}

/* False: the client was refused. */
static bool begin(struct control *ctl, struct turn *t)
{
	_cleanup_message_ Hv__Command *cmd = message_unpack(&hv__command__descriptor, t->command);
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	const struct forecast_order order = {
	    .lane = FORECAST_COMMAND, .question = &q, .done = on_judged, .user = ctl};
	uint64_t now_us = mono_us();
	struct view v;

	if (!view_for(ctl, t, &v) || !control_prepare(ctl, t->client, &v, cmd, &plan))
		return false;
	if (now_us < t->deadline_us) {
		q.limit_ms = (uint32_t)((t->deadline_us - now_us) / HV_US_PER_MS) + OVERRUN_MS;
		q.until_us = t->deadline_us;
		q.body_case = HV__FORECAST_QUESTION__BODY_SURVIVE;
		q.survive = cmd;
		t->judged_at = cluster_index(v.c);
		t->job = forecaster_start(control_forecaster(ctl), v.c, &order);
	}
	if (t->job)
		return true;
	refuse_late(ctl, t->client, &v);
	return false;
}

static void remove_client(struct control *ctl, uint64_t client)
{
	struct turn **link = &ctl->turns;

	while (*link && (*link)->client != client)
		link = &(*link)->next;
	if (*link)
		turn_remove(link);
}

static void next_turn(struct control *ctl)
{
	while (ctl->turns && !ctl->turns->judged_at) {
		uint64_t client = ctl->turns->client;

		if (!begin(ctl, ctl->turns))
			remove_client(ctl, client);
	}
}

static bool has_votes(const struct view *v, const Hv__Command *cmd, struct command_plan *plan)
{
	bool removes = cmd->body_case == HV__COMMAND__BODY_NODE_REMOVE;
	const struct node *n = removes ? cluster_node_by_name(v->c, cmd->node_remove->node) : NULL;
	uint32_t wanted = admission_is_setting(cmd) ? admission_asked(cmd->setting_set) : 0, most;

	if (node_is_member(n)) /* a dead host may always be removed */
		wanted = v->c->tuning.survive;
	if (!wanted || !v->list || !v->seen.votes || !v->seen.votes->known)
		return true;
	most = view_may_lose_at_best(v, n ? n->id : 0);
	if (wanted <= most)
		return true;
	plan->text =
	    hv_xasprintf("survive=%u is more than the cluster %s: of its %zu host%s it can lose %u "
			 "and keep its quorum",
			 wanted, n ? "would have" : "has", v->list->n_nodes - !!n,
			 v->list->n_nodes - !!n == 1 ? "" : "s", most);
	command_plan_hint(plan, CMD("hvcluster settings set survive=%u") ", or add hosts", most);
	return false;
}

static bool zones_have_votes(const struct view *v, const Hv__Command *cmd,
			     struct command_plan *plan)
{
	if (!admission_is_setting(cmd) || !admission_asks_for_zones(cmd->setting_set) ||
	    !v->seen.votes || !v->seen.votes->known)
		return true;
	for (const char *zone = NULL; (zone = zone_after(v->c, zone));) {
		struct lack lack = view_zone_quorum(v, zone, true);

		if (!lack.why)
			continue;
		plan->text = hv_xasprintf("survive=zone needs a quorum without zone %s, but %s",
					  zone, lack.why);
		plan->hint = lack.remedy;
		return false;
	}
	return true;
}

enum hv_rc control_survive_votes(const struct view *v, const Hv__Command *cmd,
				 struct command_plan *ret)
{
	return !admission_applies(v->c, cmd) ||
		       (zones_have_votes(v, cmd, ret) && has_votes(v, cmd, ret))
		   ? HV_OK
		   : HV_REFUSED;
}

bool control_survive_takes(struct control *ctl, uint64_t client, const struct view *v,
			   const Hv__Command *cmd)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	struct turn **link = &ctl->turns;

	if (!admission_applies(v->c, cmd))
		return false;
	if (control_survive_votes(v, cmd, &plan) != HV_OK) {
		control_refuse(ctl, client, v, HV_REFUSED, plan.hint, plan.text);
		return true;
	}
	while (*link)
		link = &(*link)->next;
	*link = hv_xcalloc(1, sizeof(**link));
	**link = (struct turn){.client = client,
			       .deadline_us = mono_us() + TURN_MAX_US,
			       .actor = hv_xstrdup(v->actor),
			       .command = message_pack(&cmd->base)};
	next_turn(ctl);
	return true;
}

bool control_survive_repeats(struct control *ctl, uint64_t client, const struct view *v,
			     enum hv_rc rc)
{
	struct turn *t = ctl->turns;
	bool again;

	if (!t || t->client != client)
		return false;
	again = rc == HV_TRY_AGAIN && admission_outdated(v->c, t->judged_at);
	t->judged_at = 0;
	if (!again)
		turn_remove(&ctl->turns);
	next_turn(ctl);
	return again;
}

void control_survive_drop(struct control *ctl, uint64_t client)
{
	remove_client(ctl, client);
	next_turn(ctl);
}

void control_survive_drop_all(struct control *ctl)
{
	while (ctl->turns)
		turn_remove(&ctl->turns);
}
