/* SPDX-License-Identifier: GPL-2.0-or-later */
/* thread.h - starts a thread that nobody joins. */
#ifndef HV_BASE_THREAD_H
#define HV_BASE_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>

#define THREAD_STACK_SIZE (512 * 1024) /* libvirt's client needs some tens of KiB, libxml2 less */

/* Starts a detached thread with a small stack. It gets no signals, which are the main loop's. */
static inline bool thread_start(void *(*run)(void *), void *data)
{
	pthread_attr_t attr;
	sigset_t all, old;
	pthread_t thread;
	int err;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, THREAD_STACK_SIZE);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	err = pthread_create(&thread, &attr, run, data);
	pthread_attr_destroy(&attr);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	return err == 0;
}

#endif
