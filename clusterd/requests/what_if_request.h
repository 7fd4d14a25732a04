/* SPDX-License-Identifier: GPL-2.0-or-later */
/* what_if_request.h - a client's question to the forecast: before, in and after the forecast's process. */
#ifndef HV_CLUSTERD_REQUESTS_WHAT_IF_REQUEST_H
#define HV_CLUSTERD_REQUESTS_WHAT_IF_REQUEST_H

#include "clusterd/views/views.h"
#include "proto/forecast.pb-c.h"

/* Takes the command out of `req`. A refusal has its texts in `r`. The caller frees the question. */
enum hv_rc what_if_request_new(const struct view *v, Hv__WhatIfRequest *req, Hv__ControlResponse *r,
			       Hv__ForecastWhatIf **ret);
/* In the forecast's process. The response has its `rc`; the caller frees it. */
Hv__ControlResponse *what_if_request_run(const Hv__ForecastWhatIf *q, const struct image *state);
/* Adds the note that only clusterd's view can give. */
void what_if_request_finish(const struct view *v, Hv__WhatIfResponse *answer);

#endif
