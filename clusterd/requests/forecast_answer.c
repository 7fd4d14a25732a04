/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/forecast_answer.h"

#include "base/clock.h"
#include "clusterd/effects/trial_answer.h"
#include "clusterd/requests/forecast_state.h"
#include "clusterd/requests/what_if_request.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "resource/forecast/balance_plan.h"
#include "resource/forecast/drill_forecast.h"
#include "resource/forecast/protection.h"
#include "resource/forecast/roll_forecast.h"
#include "resource/forecast/setback.h"
#include "resource/forecast/survive.h"

static bool in_time(void *question)
{
	const Hv__ForecastQuestion *q = question;

	return !q->until_us || mono_us() < q->until_us;
}

static Hv__ForecastVm *add_vm(Hv__ForecastAnswer *a, const char *name, hv_node_id node,
			      const char *why, const char *remedy)
{
	Hv__ForecastVm *vm = MESSAGE_NEW(forecast_vm);

	vm->name = view_str(name);
	vm->node = node;
	vm->why = view_str(why);
	vm->remedy = view_str(remedy);
	MESSAGE_APPEND(a, vms, vm);
	return vm;
}

static void answer_protection(const struct image *state, Hv__ForecastAnswer *a)
{
	struct protection *p = protection_of(state, NULL, NULL);

	for (size_t i = 0; i < p->n_vms; i++) {
		const struct unprotected_vm *u = &p->vms[i];
		Hv__ForecastVm *vm = add_vm(a, u->name, u->node, u->why, u->remedy);

		vm->lost = u->lost;
		vm->lacks_room = u->lacks_room;
	}
	a->survive = view_str(p->survive_breach);
	for (size_t i = 0; i < p->n_zones; i++)
		MESSAGE_APPEND(a, zones, message_copy(&p->zones[i]->base));
	a->marks = steal_ptr(p->marks);
	a->n_marks = p->n_marks;
	protection_free(p);
}

struct protection *forecast_answer_protection(const Hv__ForecastAnswer *a)
{
	struct protection *p = hv_xcalloc(1, sizeof(*p));

	p->vms = hv_xcalloc(a->n_vms, sizeof(*p->vms));
	for (; p->n_vms < a->n_vms; p->n_vms++) {
		const Hv__ForecastVm *vm = a->vms[p->n_vms];

		p->vms[p->n_vms] =
		    (struct unprotected_vm){.name = hv_xstrdup(vm->name),
					    .node = vm->node,
					    .lost = vm->lost,
					    .why = hv_xstrdup(vm->why),
					    .remedy = *vm->remedy ? hv_xstrdup(vm->remedy) : NULL,
					    .lacks_room = vm->lacks_room};
	}
	p->survive_breach = *a->survive ? hv_xstrdup(a->survive) : NULL;
	for (size_t i = 0; i < a->n_zones; i++)
		MESSAGE_APPEND(p, zones, message_copy(&a->zones[i]->base));
	p->marks = hv_xmemdup(a->marks, a->n_marks * sizeof(*a->marks));
	p->n_marks = a->n_marks;
	return p;
}

static void answer_setback(const struct image *state, const Hv__ForecastState *former,
			   Hv__ForecastAnswer *a)
{
	struct image *before = forecast_state_image(former);
	struct setback s = setback_between(before, state, &(struct effort){0});

	for (size_t i = 0; i < s.vms->vms.count; i++) {
		const struct exposed_vm *x = s.vms->vms.items[i];

		add_vm(a, x->name, x->node, x->why, x->remedy);
	}
	a->survive = view_str(s.survive);
	setback_done(&s);
	image_unref(before);
}

static void answer_survive(const struct image *state, Hv__ForecastQuestion *q,
			   Hv__ForecastAnswer *a)
{
	Hv__Event ev = HV__EVENT__INIT;
	struct survive_verdict verdict;

	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = q->survive;
	verdict = survive_judge(state, &ev, in_time, q);
	a->rc = verdict.rc;
	a->text = view_str(verdict.text);
	a->hint = view_str(verdict.hint);
	survive_verdict_done(&verdict);
}

static void answer_balance(const struct image *state, Hv__ForecastQuestion *q,
			   Hv__ForecastAnswer *a)
{
	a->response = MESSAGE_NEW(control_response);
	a->response->body_case = HV__CONTROL_RESPONSE__BODY_BALANCE;
	a->response->balance = balance_plan_make(
	    state, &(struct balance_question){q->balance->purpose, q->balance->now_us, in_time, q});
}

Hv__ForecastAnswer *forecast_answer(const Hv__ForecastJob *job)
{
	_cleanup_message_ Hv__ForecastQuestion *q =
	    message_unpack(&hv__forecast_question__descriptor, job->question);
	struct image *state = forecast_state_image(job->state);
	Hv__ForecastAnswer *a = MESSAGE_NEW(forecast_answer);

	switch (q->body_case) {
	case HV__FORECAST_QUESTION__BODY_PROTECTION:
		answer_protection(state, a);
		break;
	case HV__FORECAST_QUESTION__BODY_SETBACK:
		answer_setback(state, job->before, a);
		break;
	case HV__FORECAST_QUESTION__BODY_SURVIVE:
		answer_survive(state, q, a);
		break;
	case HV__FORECAST_QUESTION__BODY_WHAT_IF:
		a->response = what_if_request_run(q->what_if, state);
		break;
	case HV__FORECAST_QUESTION__BODY_BALANCE:
		answer_balance(state, q, a);
		break;
	case HV__FORECAST_QUESTION__BODY_TRIAL:
		a->trial = trial_answer(q->trial, state);
		break;
	case HV__FORECAST_QUESTION__BODY_ROLL:
		if (q->roll->drill)
			a->rc = drill_forecast(state, q->roll->obstacles, q->roll->detect_us,
					       &a->text, &a->drill);
		else
			a->rc = roll_forecast(state, q->roll->obstacles, q->roll->node,
					      q->roll->restart_vms, &a->text);
		break;
	case HV__FORECAST_QUESTION__BODY__NOT_SET:
	case _HV__FORECAST_QUESTION__BODY__CASE_IS_INT_SIZE:
		hv_panic(__FILE__, __LINE__, "a forecast without a question");
	}
	image_unref(state);
	return a;
}
