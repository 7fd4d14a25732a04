/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `hvcluster balance`: the plan, made outside the main loop. */
#include "clusterd/requests/control_priv.h"

#include "base/clock.h"
#include "resource/forecast/balance_plan.h"

/* The client waits 10 s. */
#define PATIENCE_US (6 * HV_US_PER_S)
#define LIMIT_MS 9000

void do_balance(struct control *ctl, uint64_t client, const struct view *v,
		Hv__ControlRequest *req _unused_)
{
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	Hv__ForecastBalance balance = HV__FORECAST_BALANCE__INIT;

	balance.purpose = BALANCE_SHOW;
	balance.now_us = v->now_us;
	q.limit_ms = LIMIT_MS;
	q.until_us = mono_us() + PATIENCE_US;
	q.body_case = HV__FORECAST_QUESTION__BODY_BALANCE;
	q.balance = &balance;
	control_later(ctl, client, v, &q);
}
