/* SPDX-License-Identifier: GPL-2.0-or-later */
/* drill_forecast.h - does the forecast allow the drill of `state`? PURE, and slow (what_if.h). */
#ifndef HV_RESOURCE_FORECAST_DRILL_FORECAST_H
#define HV_RESOURCE_FORECAST_DRILL_FORECAST_H

#include "proto/control.pb-c.h"
#include "resource/brain.h"

/*
 * Before the drain: every VM leaves live, and the other hosts still have room for the drill's VMs.
 * Before the strike: no VM stays down after the host's loss; then *ret gets the times. The
 * caller has checked the votes, and frees both results.
 */
enum hv_rc drill_forecast(const struct image *state, const Hv__MoveObstacles *obstacles,
			  uint64_t detect_us, char **ret_text, Hv__DrillForecast **ret);

#endif
