/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A real command is tried before it is proposed, so that its answer and the log can say what else it
 * changes. A trial that fails or is late holds a command back only for a disk's last copy. The brain's
 * verdict in the trial does not count: the state may change meanwhile.
 */
#include "clusterd/effects/shown.h"
#include "clusterd/effects/trial_nics.h"
#include "clusterd/firewall/vm_finder.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/time_budget.h"
#include "proto/message.h"
#include "resource/effects/comparison.h"
#include "resource/effects/excerpt.h"
#include "resource/state/level.h"
#include "resource/state/rights.h"

#define TRIAL_WAIT_MS 5000 /* with the wait in the lane */

struct tried_command {
	struct tried_command *next;
	struct control *ctl;
	uint64_t client, since_us;
	char *actor;
	Hv__Command *command; /* as the client sent it: preparing changes a command */
	bool watches_protection, asks_first, failed;
	uint32_t topics;
	struct forecast_job *job;
	qb_loop_timer_handle timer;
	Hv__Effects *effects; /* for the answer */
};

static void end_trial(struct tried_command *t)
{
	if (t->timer)
		qb_loop_timer_del(t->ctl->loop, t->timer);
	t->timer = 0;
	forecast_cancel(steal_ptr(t->job));
}

void control_effects_drop(struct control *ctl, uint64_t client)
{
	struct tried_command *t = CLIENT_TAKE(ctl->tried, client);

	if (!t)
		return;
	end_trial(t);
	message_freep(&t->command);
	message_freep(&t->effects);
	free(t->actor);
	free(t);
}

void control_effects_drop_all(struct control *ctl)
{
	while (ctl->tried)
		control_effects_drop(ctl, ctl->tried->client);
}

Hv__Effects *control_effects_of(struct control *ctl, uint64_t client)
{
	const struct tried_command *t = CLIENT_FIND(ctl->tried, client);

	return t ? message_copy(&t->effects->base) : NULL;
}

static bool needs_consent(const struct tried_command *t)
{
	for (size_t i = 0; t->asks_first && i < t->effects->n_effects; i++)
		if (effect_needs_consent(t->effects->effects[i]))
			return true;
	return false;
}

static void hold_back(struct tried_command *t, const struct view *v)
{
	Hv__ControlResponse *r = control_response_new();

	effects_word(t->effects);
	r->effects = message_copy(&t->effects->base);
	r->held_back = true;
	r->rc = view_fail(r, HV_REFUSED, SAME_WITH("--yes"),
			  "the setting confirm_effects has held the command back");
	control_respond(t->ctl, t->client, v, HV_REFUSED, r);
}

/* `t` may be gone afterwards, with its client. */
static void carry_out(struct tried_command *t, const struct view *v)
{
	_cleanup_message_ Hv__Command *cmd = steal_ptr(t->command);
	_cleanup_(command_plan_done) struct command_plan plan = {0};

	if (t->failed && (t->topics & TOPIC(VMS)) ? effects_refuse_untried(v, cmd, &plan)
						  : effects_refuse(v, t->effects, &plan)) {
		control_pass_on(t->ctl, t->client, v, HV_REFUSED, plan.hint, plan.text,
				plan.wording);
		return;
	}
	if (gate_open(v->c, GATE_CONSEQUENCES))
		cmd->consequences = effects_for_log(t->effects, cmd);
	effects_keep_visible(v, t->effects);
	if (needs_consent(t)) {
		hold_back(t, v);
		return;
	}
	effects_keep_unasked(t->effects);
	effects_word(t->effects);
	if (t->watches_protection && !control_warning_begin(t->ctl, t->client, v, cmd))
		effects_not_computed(t->effects, TOPIC(PROTECTION));
	control_command(t->ctl, t->client, v, cmd);
}

/* In a later turn of the loop. */
static void resume(struct tried_command *t,
		   void (*step)(struct tried_command *t, const struct view *v))
{
	struct control *ctl = t->ctl;
	_cleanup_free_ char *actor = hv_xstrdup(t->actor);
	_cleanup_rights_ struct rights rights = {0};
	struct view v;

	if (!control_view(ctl, t->client, &v))
		return;
	v.actor = actor;
	control_token_rights(ctl, t->client, &v, &rights);
	if (v.current)
		step(t, &v);
	else
		control_refuse_not_current(ctl, t->client, &v);
	control_arm_timer(ctl);
}

static void on_tried(void *user, Hv__ForecastAnswer *a, const char *failure)
{
	struct tried_command *t = user;

	t->job = NULL;
	end_trial(t);
	t->failed = !a;
	budget_charge(&t->ctl->trials_paid_us, t->since_us);
	if (a) {
		t->effects->effects = steal_ptr(a->trial->effects->effects);
		t->effects->n_effects = a->trial->effects->n_effects;
		a->trial->effects->n_effects = 0;
	} else {
		effects_not_computed(t->effects, t->topics);
	}
	resume(t, carry_out);
}

static void on_late(void *user)
{
	struct tried_command *t = user;

	t->timer = 0;
	end_trial(t);
	on_tried(t, NULL, "it is late");
}

/* False: the client was refused. */
static bool begin_trial(struct tried_command *t, const struct view *v)
{
	_cleanup_message_ Hv__ForecastTrial *trial = MESSAGE_NEW(forecast_trial);
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__TrialCommand *item = MESSAGE_NEW(trial_command);
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	_cleanup_(excerpt_done) struct excerpt excerpt = {0};
	struct forecast_order order = {
	    .lane = FORECAST_EFFECTS, .question = &q, .done = on_tried, .user = t};

	item->command = message_copy(&t->command->base);
	item->prepared = true;
	MESSAGE_APPEND(trial, commands, item);
	if (!control_prepare(t->ctl, t->client, v, item->command, &plan))
		return false;
	trial->proposer = v->self;
	trial->now_us = v->now_us;
	trial->topics = t->topics;
	if (effects_excerpt(v->c, item->command, t->topics, vm_finder_find, &excerpt))
		order.excerpt = &excerpt;
	trial_nics_add(v->c, order.excerpt, trial);
	q.limit_ms = 2 * TRIAL_WAIT_MS; /* on_late() comes first */
	q.body_case = HV__FORECAST_QUESTION__BODY_TRIAL;
	q.trial = trial;
	t->job = forecaster_start(control_forecaster(t->ctl), v->c, &order);
	qb_loop_timer_add(t->ctl->loop, QB_LOOP_MED,
			  t->job ? TRIAL_WAIT_MS * QB_TIME_NS_IN_MSEC : 0, t, on_late, &t->timer);
	return true;
}

/*
 * A script that starts or stops thousands of VMs would wait for a trial each. Without a rule such a VM
 * reaches others only through the room that it takes or frees.
 */
static bool is_beyond_budget(const struct tried_command *t, const struct view *v)
{
	const char *name = effect_subject_of(t->command);
	const struct vm *vm = name ? cluster_vm_by_name(v->c, name) : NULL;

	return name && !(vm && vm->n_rules) && t->topics == TOPIC(VMS) && !t->asks_first &&
	       !budget_affords(t->ctl->trials_paid_us);
}

static void try_command(struct tried_command *t, const struct view *v)
{
	t->since_us = mono_us();
	t->topics = effects_beyond(v->c, t->command);
	if (is_beyond_budget(t, v) || control_unknown_topics(v, t->command)) {
		effects_not_computed(t->effects, t->topics);
		t->topics = 0;
	}
	if (!t->topics)
		carry_out(t, v);
	else if (!begin_trial(t, v))
		control_effects_drop(t->ctl, t->client);
}

void control_effects_command(struct control *ctl, uint64_t client, const struct view *v,
			     Hv__ControlRequest *req)
{
	struct tried_command *t = hv_xcalloc(1, sizeof(*t));

	*t = (struct tried_command){.next = ctl->tried,
				    .ctl = ctl,
				    .client = client,
				    .actor = hv_xstrdup(v->actor),
				    .watches_protection = req->watch_protection,
				    .asks_first =
					req->can_confirm &&
					strcmp(cluster_setting(v->c, "confirm_effects"), "on") == 0,
				    .effects = MESSAGE_NEW(effects)};
	t->command = steal_ptr(req->command);
	ctl->tried = t;
	try_command(t, v);
}
