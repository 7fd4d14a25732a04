/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/relay.h"

#include "base/relay_spawn.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct relay {
	struct child *child; /* NULL: the slot is free */
};

static struct relay relays[RELAY_MAX];
static char program[PATH_MAX];

void relay_set_program(const char *hypervisord)
{
	const char *slash = strrchr(hypervisord, '/');

	snprintf(program, sizeof(program), "%.*squery-relay",
		 slash ? (int)(slash + 1 - hypervisord) : 0, hypervisord);
}

struct relay *relay_start(const Hv__QueryPlan *plan, int *ret_fd)
{
	struct relay *r = NULL;

	for (size_t i = 0; !r && i < RELAY_MAX; i++)
		if (!relays[i].child)
			r = &relays[i];
	errno = EAGAIN;
	if (!r)
		return NULL;
	errno = relay_spawn(program, plan, &r->child, ret_fd);
	if (errno)
		return NULL;
	return r;
}

void relay_free(struct relay *r)
{
	if (r)
		child_free(steal_ptr(r->child));
}
