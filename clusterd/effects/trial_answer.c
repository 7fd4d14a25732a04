/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/effects/trial_answer.h"

#include "clusterd/grants/granted.h"
#include "clusterd/requests/command_plan.h"
#include "proto/message.h"
#include "resource/controller/admission.h"
#include "resource/effects/comparison.h"
#include "resource/forecast/survive.h"

static void (*const comparers[])(struct comparison *cmp) = {
#define X(NAME, name, words) [TOPIC_##NAME] = compare_##name,
    EFFECT_TOPICS(X)
#undef X
};

static void add_warning(Hv__TryResponse *answer, const char *text)
{
	if (text && *text && !texts_have(answer->warnings, answer->n_warnings, text))
		MESSAGE_APPEND(answer, warnings, hv_xstrdup(text));
}

static Hv__Event event_of(const Hv__ForecastTrial *q, Hv__Command *cmd)
{
	Hv__Event ev = HV__EVENT__INIT;

	ev.proposer = q->proposer;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	return ev;
}

/* Each of several commands is prepared on the state that the former ones have left. */
static bool prepare(const Hv__ForecastTrial *q, const struct cluster *c, Hv__Command *cmd,
		    Hv__TryResponse *answer)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	const Hv__Event ev = event_of(q, cmd);
	const char *why = NULL;
	enum hv_rc rc;

	granted_seal_again(cmd);
	rc = (*cmd->grantee ? granted_prepare : command_prepare)(c, cmd, &plan);

	if (rc != HV_OK) {
		trial_add_obstacle(answer, rc, plan.text, plan.hint, plan.wording);
		return false;
	}
	if (!event_valid(&ev, &why)) {
		trial_add_obstacle(answer, HV_BAD_INPUT, why, NULL, NULL);
		return false;
	}
	add_warning(answer, plan.warning);
	return true;
}

static void judge_survive(const Hv__Event *ev, const struct image *state, Hv__TryResponse *answer)
{
	struct survive_verdict verdict = survive_judge(state, ev, NULL, NULL);

	if (verdict.rc != HV_OK)
		trial_add_obstacle(answer, verdict.rc, verdict.text, verdict.hint, NULL);
	else
		add_warning(answer, verdict.text);
	survive_verdict_done(&verdict);
}

static void try_one(struct trial *t, const Hv__ForecastTrial *q, const Hv__TrialCommand *item,
		    Hv__TryResponse *answer)
{
	const struct cluster *c = t->with.r.c;
	const Hv__TryObstacle *refusal = item->refusal;
	const Hv__Event ev = event_of(q, item->command);
	struct image *judged = NULL;

	if (refusal)
		trial_add_obstacle(answer, refusal->rc, refusal->text, refusal->hint,
				   refusal->wording);
	add_warning(answer, item->warning);
	if (refusal || (!item->prepared && !prepare(q, c, item->command, answer))) {
		trial_unprepared(t, item->command, answer);
		return;
	}
	if (q->with_survive && admission_applies(c, item->command))
		judged = brain_encode(c);
	if (trial_command(t, item->command, q->proposer, answer) && judged)
		judge_survive(&ev, judged, answer);
	image_unref(judged);
}

static Hv__Effects *effects_of(struct trial *t, const Hv__ForecastTrial *q)
{
	struct comparison cmp;
	uint32_t topics = 0;

	for (size_t i = 0; i < t->n_accepted; i++)
		topics |= effect_row_of(t->accepted[i]->body_case).topics & q->topics;
	if (!topics)
		return MESSAGE_NEW(effects);
	trial_settle(t);
	comparison_begin(&cmp, t);
	cmp.question = q;
	for (size_t i = 0; i < N_TOPICS; i++)
		if (topics >> i & 1)
			comparers[i](&cmp);
	return comparison_end(&cmp);
}

Hv__TryResponse *trial_answer(Hv__ForecastTrial *q, const struct image *state)
{
	Hv__TryResponse *answer = MESSAGE_NEW(try_response);
	struct trial t;

	trial_begin(&t, state, q->now_us, q->obstacles, q->findings);
	for (size_t i = 0; i < q->n_commands; i++) {
		if (i && q->commands[i]->in_turn)
			trial_go_on(&t);
		try_one(&t, q, q->commands[i], answer);
	}
	answer->changed = t.changed;
	answer->effects = effects_of(&t, q);
	trial_done(&t);
	return answer;
}
