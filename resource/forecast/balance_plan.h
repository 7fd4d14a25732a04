/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * balance_plan.h - the moves that would balance the cluster now, each with its reason and gain.
 *
 * PURE, and slow: never in the main loop. With `survive` set, the forecast has cleared each step.
 */
#ifndef HV_RESOURCE_FORECAST_BALANCE_PLAN_H
#define HV_RESOURCE_FORECAST_BALANCE_PLAN_H

#include "proto/control.pb-c.h"
#include "proto/image.h"

enum balance_purpose {
	BALANCE_SHOW,
	BALANCE_ASKED,	   /* only the first step is cleared */
	BALANCE_AUTOMATIC, /* the same; hosts and VMs that have just come up are left alone */
};

struct balance_question {
	enum balance_purpose purpose;
	uint64_t now_us;       /* an idle cluster's own clock stands still */
	bool (*go_on)(void *); /* may be NULL; false ends the plan early */
	void *arg;
};

/* `state` is brain_encode(). The caller frees the message. */
Hv__BalancePlan *balance_plan_make(const struct image *state, const struct balance_question *q);
/* A step is moves that begin together, since only the last pays. Returns the index behind it. */
size_t balance_plan_step_end(const Hv__BalancePlan *plan, size_t first);
/* The plan's first step, which borrows from it. `op` 0: the cluster balances by itself. */
Hv__BalanceStep balance_plan_first_step(const Hv__BalancePlan *plan, uint64_t op);

#endif
