/* SPDX-License-Identifier: GPL-2.0-or-later */
/* roll_forecast.h - does the forecast allow a roll to drain this host? PURE, and slow (what_if.h). */
#ifndef HV_RESOURCE_FORECAST_ROLL_FORECAST_H
#define HV_RESOURCE_FORECAST_ROLL_FORECAST_H

#include "proto/control.pb-c.h"
#include "resource/brain.h"

/*
 * HV_OK: every VM leaves, none stays down, and none is restarted unless `restart_vms` allows it.
 * Tied VMs may stay if the roll of `state` allows that, and if they would start again (roll_tied.h).
 * *ret_text says what would happen, or which VM is in the way; the caller frees it.
 */
enum hv_rc roll_forecast(const struct image *state, const Hv__MoveObstacles *obstacles,
			 const char *node, bool restart_vms, char **ret_text);
/* The drain alone, not judged. */
struct what_if *roll_forecast_drain(const struct image *state, const Hv__MoveObstacles *obstacles,
				    const char *node);

#endif
