/* SPDX-License-Identifier: GPL-2.0-or-later */
/* forecast_child.h - lets a test program be the process of its own forecasts, with a fault if asked. */
#ifndef HV_TESTS_UNIT_FORECAST_CHILD_H
#define HV_TESTS_UNIT_FORECAST_CHILD_H

#include "base/base.h"
#include "clusterd/requests/forecast_answer.h"
#include "clusterd/requests/forecast_process.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#define FORECAST_FAULT "TEST_FORECAST_FAULT"

/* For processes that begin from now on: "segv", "assert", "loop", "memory", "stop", "garbage" or "". */
static inline void forecasts_meet(const char *fault)
{
	setenv(FORECAST_FAULT, fault, 1);
}

static inline bool forecast_meets(const char *fault)
{
	const char *asked = getenv(FORECAST_FAULT);

	return asked && strcmp(asked, fault) == 0;
}

static Hv__ForecastAnswer *faulty_answer(const Hv__ForecastJob *job)
{
	signal(SIGSEGV, SIG_DFL); /* not the sanitizer's handler */
	if (forecast_meets("segv"))
		raise(SIGSEGV);
	if (forecast_meets("stop"))
		raise(SIGSTOP);
	hv_assert(!forecast_meets("assert"));
	while (forecast_meets("loop"))
		usleep(1000);
	/* The pages are never touched, so a missing limit costs the machine nothing. */
	for (int i = 0; i < 64 && forecast_meets("memory"); i++)
		hv_xcalloc(1, 64 << 20);
	if (forecast_meets("garbage"))
		_exit(write(STDOUT_FILENO, "\377\377", 2) != 2);
	return forecast_answer(job);
}

/* Criterion owns main(). glibc gives its arguments to constructors, too. */
__attribute__((constructor)) static void enter_forecast(int argc, char **argv)
{
	forecast_process_enter(argv, faulty_answer);
}

#endif
