/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * forecast_process.h - the child process in which one forecast runs.
 *
 * Every host forecasts the same states, so a bug that only a forecast meets would end all daemons at
 * once, and again after each restart. In a child it costs the forecast and nothing else.
 *
 * The child executes /proc/self/exe, which is this very binary even after an upgrade has replaced the
 * file. A fork alone would inherit the locks of clusterd's threads, and the memory that clusterd shares
 * with corosync and SQLite. The job, the answer and the child's error output are files in memory, so
 * neither process ever waits for the other to read. The child begins when a pipe is closed.
 */
#ifndef HV_CLUSTERD_REQUESTS_FORECAST_PROCESS_H
#define HV_CLUSTERD_REQUESTS_FORECAST_PROCESS_H

#include "base/child.h"
#include "proto/forecast.pb-c.h"

#include <sys/types.h>

struct forecast_process {
	struct child *child; /* child_fd() is readable when the process has ended */
	int out;
	int in, go; /* only until it has its job */
};

/*
 * The first call of every program that starts forecasts. In a forecast's process it answers the job,
 * and does not return. `answer` is forecast_answer() outside of tests.
 */
void forecast_process_enter(char **argv, Hv__ForecastAnswer *(*answer)(const Hv__ForecastJob *job));

/*
 * Starts a process that waits for its job. 0, or errno. Only in the main thread, because the child dies
 * with the thread that has started it.
 */
int forecast_process_prepare(struct forecast_process *ret);
/* Frees a process that has no job. A zeroed one is fine. */
void forecast_process_dismiss(struct forecast_process *p);
/* `p` is zeroed or prepared. 0, or errno; then it is zeroed. */
int forecast_process_start(const Hv__ForecastJob *job, struct forecast_process *p);
/*
 * Frees the process, and kills one that runs. NULL: there is no answer, and *ret_failure says why.
 * The caller frees either.
 */
Hv__ForecastAnswer *forecast_process_reap(struct forecast_process *p, char **ret_failure);

#endif
