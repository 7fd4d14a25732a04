/* SPDX-License-Identifier: GPL-2.0-or-later */
/* thread.h - starts a thread that nobody joins. */
#ifndef HV_PROTO_THREAD_H
#define HV_PROTO_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>

/* Signals are left to the main thread. */
static inline bool thread_start_detached(void *(*run)(void *), void *arg)
{
	sigset_t all, old;
	pthread_t thread;
	bool started;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	started = pthread_create(&thread, NULL, run, arg) == 0;
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (started)
		pthread_detach(thread);
	return started;
}

#endif
