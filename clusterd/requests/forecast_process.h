/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * forecast_process.h - the child process in which a forecast runs.
 *
 * Every host forecasts the same states, so a bug that only a forecast meets would end all daemons at
 * once, and again after each restart. In a child it costs the forecast and nothing else.
 *
 * The child executes /proc/self/exe, which is this very binary even after an upgrade has replaced the
 * file. A fork alone would inherit the locks of clusterd's threads, and the memory that clusterd shares
 * with corosync and SQLite. The job, the answer and the child's error output are files in memory, so
 * neither process ever waits for the other to read.
 *
 * Loading the program takes longer than a small forecast, so a process may stay for the next job. Then a
 * byte on a socket announces each answer and each further job.
 */
#ifndef HV_CLUSTERD_REQUESTS_FORECAST_PROCESS_H
#define HV_CLUSTERD_REQUESTS_FORECAST_PROCESS_H

#include "base/child.h"
#include "proto/forecast.pb-c.h"

#include <sys/types.h>

struct forecast_process {
	struct child *child; /* child_fd() is readable when the process has ended */
	int out;
	int in, line; /* -1: the process ends after its job */
	unsigned jobs;
};

/*
 * The first call of every program that starts forecasts. In a forecast's process it answers the job,
 * and does not return. `answer` is forecast_answer() outside of tests.
 */
void forecast_process_enter(char **argv, Hv__ForecastAnswer *(*answer)(const Hv__ForecastJob *job));

/*
 * `p` is zeroed, or has stayed. 0, or errno; then it is zeroed. Only in the main thread, because the child
 * dies with the thread that has started it.
 */
int forecast_process_start(const Hv__ForecastJob *job, struct forecast_process *p);
/* When `line` is readable. The caller frees the answer, and the process stays. NULL: it is ending. */
Hv__ForecastAnswer *forecast_process_take_answer(struct forecast_process *p);
/* Frees a process, whatever it does. A zeroed one is fine. */
void forecast_process_dismiss(struct forecast_process *p);
/*
 * Frees the process, and kills one that runs. NULL: there is no answer, and *ret_failure says why.
 * The caller frees either.
 */
Hv__ForecastAnswer *forecast_process_reap(struct forecast_process *p, char **ret_failure);

#endif
