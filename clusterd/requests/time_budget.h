/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * time_budget.h - keeps scripts from becoming slow: optional work may take a burst, and then a
 * twentieth of the time. A budget is the moment at which the time that was used is paid off.
 */
#ifndef HV_CLUSTERD_REQUESTS_TIME_BUDGET_H
#define HV_CLUSTERD_REQUESTS_TIME_BUDGET_H

#include "base/clock.h"
#include "proto/ids.h"

#define BUDGET_BURST_US (3 * HV_US_PER_S)
#define BUDGET_SHARE 20

static inline bool budget_affords(uint64_t paid_us)
{
	return paid_us < mono_us() + BUDGET_BURST_US * BUDGET_SHARE;
}

static inline void budget_charge(uint64_t *paid_us, uint64_t since_us)
{
	uint64_t now_us = mono_us();

	*paid_us = (*paid_us > now_us ? *paid_us : now_us) + (now_us - since_us) * BUDGET_SHARE;
}

#endif
