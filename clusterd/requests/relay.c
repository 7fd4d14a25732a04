/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/relay.h"

#include "base/relay_spawn.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define REAP_NS 100000000ULL

struct relay {
	qb_loop_t *loop;
	pid_t pid; /* 0: the slot is free */
};

/* A slot outlives relay_free() until its process is reaped. */
static struct relay relays[RELAY_MAX];
static char program[PATH_MAX];

void relay_set_program(const char *hypervisord)
{
	const char *slash = strrchr(hypervisord, '/');

	snprintf(program, sizeof(program), "%.*squery-relay",
		 slash ? (int)(slash + 1 - hypervisord) : 0, hypervisord);
}

struct relay *relay_start(qb_loop_t *loop, const Hv__QueryPlan *plan, int *ret_fd)
{
	struct relay *r = NULL;

	for (size_t i = 0; !r && i < RELAY_MAX; i++)
		if (!relays[i].pid)
			r = &relays[i];
	errno = EAGAIN;
	if (!r)
		return NULL;
	*r = (struct relay){.loop = loop};
	errno = relay_spawn(program, plan, &r->pid, ret_fd);
	if (errno)
		return NULL;
	return r;
}

static void reap(void *user)
{
	struct relay *r = user;
	qb_loop_timer_handle timer;

	if (waitpid(r->pid, NULL, WNOHANG) == 0)
		qb_loop_timer_add(r->loop, QB_LOOP_LOW, REAP_NS, r, reap, &timer);
	else
		r->pid = 0;
}

void relay_free(struct relay *r)
{
	if (!r)
		return;
	hv_assert(r->pid > 0);
	kill(r->pid, SIGKILL);
	reap(r);
}
