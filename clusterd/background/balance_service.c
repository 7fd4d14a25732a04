/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/balance_service.h"

#include "base/clock.h"
#include "clusterd/clusterd_priv.h"
#include "clusterd/requests/forecaster.h"

#define PLAN_LIMIT_MS 120000

static void on_planned(void *user, Hv__ForecastAnswer *answer, const char *failure _unused_)
{
	struct clusterd *d = user;
	Hv__ControlResponse *r = answer ? answer->response : NULL;

	balancer_planned(&d->balancer, r ? steal_ptr(r->balance) : NULL);
	driver_wake(d->driver);
}

static void plan(void *user, const struct cluster *c, const struct balance_question *asked)
{
	struct clusterd *d = user;
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	Hv__ForecastBalance balance = HV__FORECAST_BALANCE__INIT;
	const struct forecast_order order = {
	    .lane = asked->purpose == BALANCE_ASKED ? FORECAST_QUESTION : FORECAST_BACKGROUND,
	    .question = &q,
	    .done = on_planned,
	    .user = d};

	balance.purpose = asked->purpose;
	balance.now_us = asked->now_us;
	q.limit_ms = PLAN_LIMIT_MS;
	q.body_case = HV__FORECAST_QUESTION__BODY_BALANCE;
	q.balance = &balance;
	if (!forecaster_start(control_forecaster(d->control), c, &order))
		balancer_planned(&d->balancer, NULL);
}

void balance_service_take(struct clusterd *d, const Hv__HvLoad *load)
{
	if (d->driver)
		load_mirror_take(&d->load, driver_cluster(d->driver), driver_self(d->driver), load,
				 mono_us());
}

uint64_t balance_service_reconcile(struct clusterd *d)
{
	const struct load_mirror_ops load_ops = {clusterd_intake_ops.propose,
						 clusterd_intake_ops.pending};
	const struct balancer_ops ops = {load_ops.propose, load_ops.pending, plan};
	const struct cluster *c = driver_cluster(d->driver);
	uint64_t now_us = driver_now_us(d->driver), due_us;

	load_mirror_reconcile(&d->load, c, driver_self(d->driver), &load_ops, d);
	if (driver_status(d->driver)->coordinator != driver_self(d->driver))
		return 0;
	due_us = balancer_reconcile(&d->balancer, c, now_us, &ops, d);
	return due_us ? mono_us() + (due_us - now_us) : 0;
}
