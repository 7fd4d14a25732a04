/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disk witness in a Ceph pool: the process becomes rbd-volume, and keeps its socket and its lock. */
#include "storage/witness.h"

#include "base/child.h"
#include "base/file.h"
#include "proto/message.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_program.h"

void witness_on_rbd(const struct witness_place *p)
{
	_cleanup_message_ Hv__RbdImage *object = rbd_pools_find(p->place);
	_cleanup_free_ char *program = child_program(RBD_PROGRAM);
	_cleanup_close_ int fd = -1;

	if (!object)
		fail(HV_TRY_AGAIN, "hypervisord has not yet passed on the key of %s", p->place);
	message_set(&object->name, p->name);
	object->timeout_s = RBD_CALL_S;
	fd = rbd_request_file(object);
	if (fd >= 0 && dup2(fd, STDIN_FILENO) >= 0)
		execl(program, program, "witness", (char *)NULL);
	fail_errno("run", program);
}
