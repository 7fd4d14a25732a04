/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * forecaster.h - runs forecasts (resource/forecast/), each in a child process (forecast_process.h).
 *
 * Each lane runs one job at a time, in the order of arrival. So a user's question does not wait for a
 * run in the background, and viewers' questions cannot hold up a command. A failed job is logged, and
 * never repeated here.
 *
 * To answer a client with a forecast, use control_later() of control_priv.h.
 */
#ifndef HV_CLUSTERD_REQUESTS_FORECASTER_H
#define HV_CLUSTERD_REQUESTS_FORECASTER_H

#include "clusterd/requests/forecast_state.h"
#include "proto/wording.h"

#include <qb/qbloop.h>

#define FORECAST_QUEUE_MAX 96 /* jobs of a lane: more than root can have clients */
#define FORECAST_FAILED_HINT SHELL_CMD("journalctl -u clusterd")

enum forecast_lane {
	FORECAST_COMMAND,
	FORECAST_EFFECTS,
	FORECAST_QUESTION,
	FORECAST_DRY_RUN,
	FORECAST_BACKGROUND,
	FORECAST_LANES
};

struct forecaster;
struct forecast_job;

struct forecast_order {
	enum forecast_lane lane;
	const Hv__ForecastQuestion *question; /* is copied */
	struct forecast_state *before;	      /* for `setback`; the job takes its own reference */
	/*
	 * Never called before forecaster_start() has returned, and not after a cancel. The job is gone
	 * by then. Either `answer` or `failure` ("the forecast has failed: ...") is NULL. Both are
	 * freed afterwards; parts of the answer may be taken out.
	 */
	void (*done)(void *user, Hv__ForecastAnswer *answer, const char *failure);
	void *user;
	bool with_xml; /* the job prepares commands */
	const struct excerpt
	    *excerpt; /* of the state, which is all that the job gets; NULL: the whole */
};

struct forecaster *forecaster_new(qb_loop_t *loop);
/* Cancels all jobs. */
void forecaster_free(struct forecaster *f);

/* The job is about `c` as it is now. NULL: the lane is full. */
struct forecast_job *forecaster_start(struct forecaster *f, const struct cluster *c,
				      const struct forecast_order *order);
/* Kills the job's process. The job must not be used afterwards. NULL is fine. */
void forecast_cancel(struct forecast_job *job);

#endif
