/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/relay_spawn.h"

#include "base/child.h"
#include "proto/message.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

/* The plan goes into a memory file, because a pipe could fill up. */
static int spawn(const char *program, const Hv__QueryPlan *plan, int client_fd, pid_t *ret_pid)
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

int relay_spawn(const char *program, const Hv__QueryPlan *plan, pid_t *ret_pid, int *ret_fd)
{
	int ends[2], error;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return errno;
	error = spawn(program, plan, ends[1], ret_pid);
	close(ends[1]);
	if (error)
		close(ends[0]);
	else
		*ret_fd = ends[0];
	return error;
}
