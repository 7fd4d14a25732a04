/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/relay.h"

#include "proto/child.h"
#include "proto/message.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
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

/* Returns 0 or errno. The plan goes into a memory file, because a pipe could fill up. */
static int spawn(const Hv__QueryPlan *plan, int client_fd, pid_t *ret_pid)
{
	const char *const argv[] = {program, NULL};
	int error = ENOMEM, in = memfd_create("query", MFD_CLOEXEC);
	ProtobufCBinaryData packed;

	if (in < 0)
		return errno;
	packed = message_pack(&plan->base);
	if (write(in, packed.data, packed.len) == (ssize_t)packed.len)
		error =
		    child_start(argv, &(struct child_files){.in = in, .fd3 = client_fd}, ret_pid);
	free(packed.data);
	close(in);
	return error;
}

struct relay *relay_start(qb_loop_t *loop, const Hv__QueryPlan *plan, int *ret_fd)
{
	struct relay *r = NULL;
	int ends[2], error;

	for (size_t i = 0; !r && i < RELAY_MAX; i++)
		if (!relays[i].pid)
			r = &relays[i];
	errno = EAGAIN;
	if (!r || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return NULL;
	*r = (struct relay){.loop = loop};
	error = spawn(plan, ends[1], &r->pid);
	close(ends[1]);
	if (error) {
		close(ends[0]);
		errno = error;
		return NULL;
	}
	*ret_fd = ends[0];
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
