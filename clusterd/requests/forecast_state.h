/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * forecast_state.h - the state as it is sent to the process of a forecast.
 *
 * Domain XML and the downtime ledger are most of a state's bytes, and no decision reads them. So they
 * are sent by name only, as in the history that `hvcluster replay` reads.
 */
#ifndef HV_CLUSTERD_REQUESTS_FORECAST_STATE_H
#define HV_CLUSTERD_REQUESTS_FORECAST_STATE_H

#include "proto/forecast.pb-c.h"
#include "resource/brain.h"

struct forecast_state {
	unsigned refs;
	uint64_t index, digest;
	struct image *image;
	Hv__ForecastState message; /* borrows from `image` */
};

/* The caller owns one reference. */
struct forecast_state *forecast_state_new(const struct cluster *c);
/* The same for a part of it. Its index is 0. */
struct forecast_state *forecast_state_of_excerpt(const struct cluster *c, const struct excerpt *e);
/* The whole with all contents. */
struct forecast_state *forecast_state_with_xml(const struct cluster *c);
/* NULL is fine for both. */
struct forecast_state *forecast_state_ref(struct forecast_state *s);
void forecast_state_unref(struct forecast_state *s);

/* In the forecast's process: the image for resource/forecast/. One reference, the caller's. */
struct image *forecast_state_image(const Hv__ForecastState *message);

#endif
