/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trial_answer.h - a trial in the forecast's process: its obstacles, and all of its effects. */
#ifndef HV_CLUSTERD_EFFECTS_TRIAL_ANSWER_H
#define HV_CLUSTERD_EFFECTS_TRIAL_ANSWER_H

#include "proto/forecast.pb-c.h"
#include "resource/brain.h"

/* Prepares those of the question's commands that are not prepared yet. The caller frees. */
Hv__TryResponse *trial_answer(Hv__ForecastTrial *q, const struct image *state);

#endif
