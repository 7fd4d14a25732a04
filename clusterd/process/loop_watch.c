/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/process/loop_watch.h"

#include "base/clock.h"
#include "clusterd/process/logging.h"

#include <dlfcn.h>
#include <sys/epoll.h>

/* The rest of a turn is for the step under way, and for what cannot wait. */
#define SPENT_US (LOOP_TURN_MAX_US / 5)
#define WORTH_A_WARNING_US (250 * HV_US_PER_MS)

typedef int (*epoll_wait_fn)(int fd, struct epoll_event *events, int max, int timeout_ms);

static struct loop_turns turns;
static _Thread_local bool watched;
/* Start of the turn in progress. */
static uint64_t began_us, began_cpu_us;

/* The processor's clock costs a system call, and stands still until the next turn. */
static void turn_ends(void)
{
	uint64_t took = mono_us() - began_us;
	uint64_t cpu = clock_us(CLOCK_THREAD_CPUTIME_ID) - began_cpu_us;

	began_cpu_us += cpu;
	if (took > turns.longest_us)
		turns.longest_us = took;
	if (cpu > turns.longest_cpu_us)
		turns.longest_cpu_us = cpu;
	turns.too_long += took > LOOP_TURN_MAX_US;
	if (took >= WORTH_A_WARNING_US)
		log_warning("the main loop was blocked for %llu ms, of which %llu ms of processor "
			    "time: this host answered no messages meanwhile",
			    (unsigned long long)(took / HV_US_PER_MS),
			    (unsigned long long)(cpu / HV_US_PER_MS));
}

void loop_watch_start(void)
{
	watched = true;
	began_us = mono_us();
	began_cpu_us = clock_us(CLOCK_THREAD_CPUTIME_ID);
}

const struct loop_turns *loop_watch_turns(void)
{
	return &turns;
}

bool loop_watch_is_spent(void)
{
	return watched && mono_us() - began_us > SPENT_US &&
	       clock_us(CLOCK_THREAD_CPUTIME_ID) - began_cpu_us > SPENT_US;
}

__attribute__((visibility("default"))) int epoll_wait(int fd, struct epoll_event *events, int max,
						      int timeout_ms)
{
	static epoll_wait_fn libc_wait;
	int n;

	if (!libc_wait)
		libc_wait = (epoll_wait_fn)dlsym(RTLD_NEXT, "epoll_wait");
	if (!watched)
		return libc_wait(fd, events, max, timeout_ms);
	turn_ends();
	n = libc_wait(fd, events, max, timeout_ms);
	began_us = mono_us(); /* a successful clock_gettime() leaves errno alone */
	return n;
}
