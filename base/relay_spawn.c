/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/relay_spawn.h"

#include "base/child.h"
#include "proto/message.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

int relay_spawn(const char *program, const Hv__QueryPlan *plan, struct child **ret, int *ret_fd)
{
	const char *const argv[] = {program, NULL};
	ProtobufCBinaryData packed = message_pack(&plan->base);
	_cleanup_free_ uint8_t *input = packed.data;
	_cleanup_child_ struct child *c = NULL;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return errno;
	c = child_start(&(struct child_spec){
	    .argv = argv, .input = input, .input_len = packed.len, .fd3 = ends[1]});
	close(ends[1]);
	if (child_start_error(c)) {
		close(ends[0]);
		return child_start_error(c);
	}
	*ret = steal_ptr(c);
	*ret_fd = ends[0];
	return 0;
}
